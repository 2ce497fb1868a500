import { parseActor } from "@coppice/crdt";
import { expect, test } from "vitest";
import { RunCollector, divideRun } from "../../core/events/run-parts.ts";
import type { Run } from "../../core/events/run.ts";
import { singleEvents } from "./single-events.ts";

test("gives the runs that divideRun gives, also across buffers", () => {
  const [actor, other] = [parseActor("1".repeat(32)), parseActor("2".repeat(32))];
  const collector = new RunCollector(Number.POSITIVE_INFINITY);
  for (let seq = 5; seq < 200; seq++) {
    const delta = new Uint8Array(seq === 100 ? 10_000 : seq).fill(seq);
    const dependencies = seq % 7 === 0 ? [{ actor: other, seq }] : [];
    collector.add({ actor, seq, time: 2 ** 50 + 3 * seq, delta, dependencies });
  }
  const run = collector.take()[0] as Run;
  expect([...singleEvents(run)]).toEqual(divideRun(run, 0));
});
