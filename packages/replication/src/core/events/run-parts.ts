// Takes runs apart: into their events, and into shorter runs with the same events.
import type { Stamp } from "@coppice/crdt";
import { RunBuilder } from "./run-builder.ts";
import { type Dependency, type Run, RunWalk } from "./run.ts";

export interface RunEvent extends Stamp {
  readonly delta: Uint8Array;
  readonly dependencies: readonly Dependency[];
}

/** The most bytes that an event adds to a run, with the head of the run. */
export function bytesInRun(deltaBytes: number, dependencies: number): number {
  return deltaBytes + 48 + 21 * dependencies;
}

export function* eventsOf(run: Run): Generator<RunEvent> {
  const rows = new Map(run.dependencies.map(({ index, list }) => [index, list]));
  for (const walk = new RunWalk(run, 0, run.count); walk.next();) {
    const { actor, seq, time, bytes, start, end } = walk;
    yield { actor, seq, time, delta: bytes.subarray(start, end), dependencies: rows.get(seq - run.firstSeq) ?? [] };
  }
}

/** Collects events into runs. A run has at most `bytesMax`, unless it is a single event. */
export class RunCollector {
  readonly #bytesMax: number;
  readonly #builder = new RunBuilder();
  readonly #runs: Run[] = [];
  #last: Stamp | undefined;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  add(event: RunEvent): void {
    const bytes = bytesInRun(event.delta.length, event.dependencies.length);
    if (event.actor !== this.#last?.actor || this.#bytes + bytes > this.#bytesMax) this.#seal();
    this.#builder.deltas.raw(event.delta);
    this.#builder.add(event, event.dependencies);
    this.#last = event;
    this.#bytes += bytes;
  }

  #seal(): void {
    if (this.#builder.count > 0) this.#runs.push(this.#builder.take());
    this.#bytes = 0;
  }

  take(): Run[] {
    this.#seal();
    return this.#runs.splice(0);
  }
}

export function divideRun(run: Run, bytesMax: number): Run[] {
  const collector = new RunCollector(bytesMax);
  for (const event of eventsOf(run)) collector.add(event);
  return collector.take();
}

/** Divides a run wherever two consecutive events have different labels. */
export function splitRun(run: Run, labelOf: (event: RunEvent) => unknown): Run[] {
  const events = run.count > 1 ? [...eventsOf(run)] : [];
  const labels = events.map(labelOf);
  if (labels.every((label) => label === labels[0])) return [run];
  const collector = new RunCollector(Number.POSITIVE_INFINITY);
  return events.flatMap((event, index) => {
    collector.add(event);
    return event.seq < run.lastSeq && labels[index] === labels[index + 1] ? [] : collector.take();
  });
}

/** The events of a run up to `lastSeq` as a run of their own; undefined if there are none. */
export function prefixOf(run: Run, lastSeq: number): Run | undefined {
  if (lastSeq >= run.lastSeq) return run;
  const collector = new RunCollector(Number.POSITIVE_INFINITY);
  for (const event of eventsOf(run)) if (event.seq <= lastSeq) collector.add(event);
  return collector.take()[0];
}

export function eventsOfAll(runs: readonly Run[]): RunEvent[] {
  return runs.flatMap((run) => [...eventsOf(run)]);
}
