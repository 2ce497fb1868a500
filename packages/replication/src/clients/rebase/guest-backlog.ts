// Keeps the storage of a client without a transport near the size of its data, however often it saves the same keys.
import { rebaserOf } from "@coppice/crdt";
import type { Group } from "../../core/directory/group.ts";
import { RunCollector, eventsOf, eventsOfAll } from "../../core/events/run-parts.ts";
import type { Run } from "../../core/events/run.ts";
import { type ProvisionalEngine, asProvisional } from "./provisional-engine.ts";
import type { WriteNotes } from "./write-notes.ts";

/** A shorter backlog keeps every value for the checks of a later server. So does a shorter write, such as a change of status. */
const BACKLOG_BYTES_MIN = 256 * 1024;
const WRITE_BYTES_MIN = 256;

/**
 * Replaces the intermediate values of a long backlog by events that change nothing, which the next snapshot stores. The events
 * keep their ids. That is safe only for those of this process, which no other node can have.
 */
export class GuestBacklog {
  readonly #notes: WriteNotes;
  /** The size of each backlog after its last pass. The next is due at twice that, so the passes take linear time together. */
  readonly #bytes = new WeakMap<ProvisionalEngine, number>();

  constructor(notes: WriteNotes) {
    this.#notes = notes;
  }

  changed(group: Group): void {
    const engine = asProvisional(group.engine);
    if (engine?.issued === undefined) return;
    const { unacknowledged, issued } = engine;
    if (unacknowledged.bytes < Math.max(BACKLOG_BYTES_MIN, 2 * (this.#bytes.get(engine) ?? 0))) return;
    const isOwn = (run: Run): boolean => run.actor === issued.actor;
    const noOps = rebaserOf(engine.type)?.intermediates?.(
      eventsOfAll(unacknowledged.runs.filter(isOwn)),
      (event) => event.delta.length < WRITE_BYTES_MIN || this.#notes.of(group, event) !== undefined,
    );
    if (noOps !== undefined) unacknowledged.rewrite((run) => (isOwn(run) ? withDeltas(run, noOps) : run));
    this.#bytes.set(engine, unacknowledged.bytes);
  }
}

function withDeltas(run: Run, deltas: ReadonlyMap<number, Uint8Array>): Run {
  const events = [...eventsOf(run)];
  if (!events.some(({ seq }) => deltas.has(seq))) return run;
  const collector = new RunCollector(Number.POSITIVE_INFINITY);
  for (const event of events) collector.add({ ...event, delta: deltas.get(event.seq) ?? event.delta });
  return Object.assign(collector.take()[0] as Run, { follows: run.follows });
}
