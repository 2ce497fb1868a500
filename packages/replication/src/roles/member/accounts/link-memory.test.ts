import { expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../../core/limits.ts";
import { Client } from "../../../clients/serving/client.ts";
import { Account } from "./account.ts";
import { room } from "../../../node/heap/room.ts";
import { LinkMemory } from "./link-memory.ts";

/** Two fit into an account's part, and three do not. */
const BYTES = room.shareBytes / 2.5;
const [bob, ann] = [new Account("bob"), new Account("ann")];

function link(peer: string): Client {
  const ignore = (): void => {};
  const calls = { identify: ignore, decide: ignore, answered: ignore, queued: ignore, defers: () => false };
  return new Client({ peer, incarnation: "", addresses: [] }, { limits: DEFAULT_LIMITS, heartbeatMs: 1000, ...calls });
}

test("the link that exceeds its account's part does not fit, until another has ended", () => {
  const memory = new LinkMemory(() => true);
  const fits = (account: Account, peer: string): boolean =>
    memory.fits(account, Object.assign(link(peer), { listed: { length: BYTES / 1024 } }), []);
  expect([fits(bob, "a"), fits(bob, "b"), fits(bob, "c"), fits(ann, "d")]).toEqual([true, true, false, true]);
  expect(fits(bob, "a")).toBe(true);
  for (const peer of ["b", "c"]) memory.forget(peer);
  expect(fits(bob, "c")).toBe(true);
});

test("a large download waits for those of the same account", () => {
  const memory = new LinkMemory(() => true);
  const [a, b, c] = [link("a"), link("b"), link("c")];
  const begin = (account: Account, client: Client): boolean =>
    (client.responses.isEncoding = memory.mayDownload(account, client, BYTES));
  expect([begin(bob, a), begin(bob, b), begin(bob, c), begin(ann, link("d"))]).toEqual([true, true, false, true]);
  expect(memory.mayDownload(bob, c, 1000)).toBe(true);
  a.responses.isEncoding = false;
  expect(begin(bob, c)).toBe(true);
});
