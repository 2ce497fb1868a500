import { lwwMap } from "@coppice/crdt";
import { expect, test } from "vitest";
import { checkValue } from "../access/checks.ts";
import { TURN_MS } from "./checked-turns.ts";
import { FleetLab } from "./fleet.test-support.ts";

const STORED = { ack: { replicas: 1 } } as const;

test("a write whose server has lost the lock is checked again", async () => {
  await using lab = new FleetLab();
  const seats = lwwMap();
  const checks = [
    checkValue(["seats"], seats, ({ after }) => (Object.keys(after ?? {}).length > 1 ? "sold out" : undefined)),
  ];
  const options = { types: [seats], access: { identify: (id: string) => ({ id, rules: { write: [[]] } }), checks } };
  let [hasBegun, proceed] = [false, (): void => {}];
  const delay = new Promise<void>((resolve) => (proceed = resolve));
  const slow = await lab.fleetServer("slow", options, (journal) => ({
    async append(append) {
      if ((append.parts?.length ?? 0) > 0) {
        hasBegun = true;
        await delay;
      }
      return await journal.append(append);
    },
  }));
  await lab.fleetServer("quick", options);
  const ann = await (await lab.client("ann", {}, ["slow"])).open(["seats"], seats);
  const bob = await (await lab.client("bob", {}, ["quick"])).open(["seats"], seats);
  const verdict = ann.mutate((map) => map.set("ann", 1), STORED).then(() => "accepted", String);
  await expect.poll(() => hasBegun, { interval: 2 }).toBe(true);
  lab.aheadMs = TURN_MS + 1;
  await bob.mutate((map) => map.set("bob", 1), STORED);
  proceed();
  expect(await verdict).toContain("sold out");
  expect((await slow.open(["seats"], seats)).value()).toEqual({ bob: 1 });
});
