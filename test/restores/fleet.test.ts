// @module-tag deep
import { fleetGroups } from "@coppice/storage/fleet";
import { digestOf, exportGroups, gCounter, importGroups } from "coppice";
import { expect, test } from "vitest";
import { Stage } from "../acknowledgements/roles.ts";
import { SOON, renewal } from "./restored.ts";

test("a server that loads a restored group does not reuse the id of a dropped event", { tags: "deep" }, async () => {
  const stage = new Stage();
  const node = await stage.start({ fleet: stage.fleet.journal(), idleGraceMs: 50 });
  const increment = async () => {
    using counter = await node.open("n", gCounter);
    await counter.mutate((n) => n.increment());
    return Object.values(counter.status.vector);
  };
  const journal = stage.fleet.journal();
  await journal.open();
  const [groups, chunks] = [fleetGroups(journal, digestOf), [] as Uint8Array[]];
  await increment();
  for await (const chunk of exportGroups(groups)) chunks.push(chunk);
  await increment();
  await importGroups(
    groups,
    (async function* () {
      yield* chunks;
    })(),
    renewal(),
  );
  await expect.poll(() => node.group("n"), SOON).toBeUndefined();
  expect(await increment()).toEqual([1, 1]);
});
