// Divides a run for checks that must see each event applied before they judge the next.
import { Writer } from "@coppice/crdt";
import { writeDependencies } from "../../core/events/run-builder.ts";
import { bytesInRun, prefixOf } from "../../core/events/run-parts.ts";
import { Run, RunWalk } from "../../core/events/run.ts";
import type { FreshRun } from "../../core/group/changes.ts";
import type { GroupEngine } from "../../core/group/engine.ts";

/** The runs of single events share buffers of this size, because a buffer for each is slow to allocate. */
const BUFFER_BYTES = 8 * 1024;

/** Gives the same runs as `divideRun(run, 0)`. */
export function* singleEvents(run: Run): Generator<Run> {
  const rows = new Map(run.dependencies.map(({ index, list }) => [index, list]));
  let writer = new Writer(0);
  for (const walk = new RunWalk(run, 0, run.count); walk.next();) {
    const { actor, seq, time, bytes, start, end } = walk;
    const list = rows.get(seq - run.firstSeq);
    const most = bytesInRun(end - start, list?.length ?? 0);
    if (writer.length + most > writer.capacity) writer = new Writer(Math.max(most, BUFFER_BYTES));
    const from = writer.length;
    writer.actor(actor);
    writer.uint(seq);
    writer.uint(1);
    const times = writer.length - from;
    writer.uint(time);
    const dependencies = list === undefined ? [] : [{ index: 0, list }];
    writeDependencies(writer, dependencies);
    const lengths = writer.length - from;
    writer.uint(end - start);
    const deltas = writer.length - from;
    writer.raw(bytes.subarray(start, end));
    yield new Run(writer.peek(from), actor, seq, 1, dependencies, { times, lengths, deltas });
  }
}

/**
 * Lets the journal and the readers get one run for its applied events, unless a subscriber has written between them. Ends the
 * holding of the recent runs.
 */
export function rejoin(engine: GroupEngine, singles: readonly Run[], run: Run): void {
  const { recent } = engine;
  // This seals the last writes of subscribers, which must follow the held runs.
  let fresh = engine.takeFresh();
  let held = recent.held ?? [];
  recent.held = undefined;
  const from = fresh.length - singles.length;
  if (singles.length > 0 && singles.every((single, index) => fresh[from + index]?.run === single)) {
    const joined = prefixOf(run, run.firstSeq + singles.length - 1) as Run;
    fresh = [...fresh.slice(0, from), { ...(fresh[from] as FreshRun), run: joined }];
    held = [...held.slice(0, -singles.length), joined];
  }
  engine.putBack(fresh);
  // A subscriber may have merged a state, which raises the floor.
  for (const each of held) if (!recent.floor.covers(each.actor, each.lastSeq)) recent.add(each);
  engine.trimRecent();
}
