// Replicas of one group without a node, and random edits of every built-in type.
import {
  type AnyCrdtType,
  CLOCK_STEPS_PER_MS,
  CrdtError,
  type Dot,
  VersionVector,
  cappedCounter,
  createActor,
  dwFlag,
  gCounter,
  hybridTime,
  list,
  lwwMap,
  mvRegister,
  orLog,
  orMap,
  orSet,
  pnCounter,
  rowMap,
  rwSet,
  struct,
  tree,
  type MutatorOf,
} from "@coppice/crdt";
import type { Random } from "@coppice/crdt/testing";
import { emptyMeta } from "../../core/directory/group.ts";
import { RunBuilders } from "../../core/events/run-builder.ts";
import { Run } from "../../core/events/run.ts";
import { DEFAULT_LIMITS } from "../../core/limits.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import { writeNumber } from "../common/write-ids.ts";
import { ProvisionalEngine } from "./provisional-engine.ts";
import type { RebaseRequest } from "./rebase-request.ts";
import type { WriteNote } from "./write-note.ts";

export const START = 1_800_000_000_000;
export const HOUR = 3_600_000;
/** Corrects every write of a clock that is an hour ahead. */
export const HOUR_BACK = { from: hybridTime(START + HOUR), by: HOUR * CLOCK_STEPS_PER_MS };

/** One true clock, which moves with every reading, so that no two events have the same time. */
export class Copies {
  /** Of the writes of all copies. */
  readonly notes: Map<number, WriteNote> = new Map();
  readonly #type: AnyCrdtType;
  #now = START;
  #actors = 0;

  constructor(type: AnyCrdtType) {
    this.#type = type;
  }

  /** A copy on the node of this number, with the state of `from`. */
  copy(node: number, from?: GroupEngine, { aheadMs = 0, bytesMax = Infinity } = {}): ProvisionalEngine {
    const actorOf = (serial: number) =>
      createActor(new Uint8Array(8).fill(node), Uint8Array.of(0, 0, serial >> 8, serial, 0, 0, serial >> 8, serial));
    const actor = actorOf(++this.#actors);
    const environment = {
      limits: DEFAULT_LIMITS,
      builders: new RunBuilders(),
      unacknowledgedMax: () => Infinity,
      now: () => (this.#now += 10) + aheadMs,
      actor: (fresh: boolean) => (fresh ? actorOf(++this.#actors) : actor),
      sentBytesMax: () => bytesMax,
      isReadOnly: () => false,
      noted: (_key: string, event: Dot, note: WriteNote) => void this.notes.set(writeNumber(event), note),
      resent() {},
      wrote() {},
      altered() {},
      checkMembership() {},
      dirty() {},
      notice() {},
    };
    const copy = new ProvisionalEngine(
      environment,
      environment,
      "k",
      emptyMeta("k", "k", this.#type.name, 1),
      this.#type,
    );
    if (from !== undefined) join(copy, from);
    return copy;
  }
}

export function join(into: GroupEngine, from: GroupEngine): void {
  const state = from.stateFor(new VersionVector());
  if (state !== undefined) into.joinState(state);
}

export function deliver(into: GroupEngine, runs: readonly Run[]): void {
  for (const { bytes } of runs) into.receive(Run.decode(bytes), "peer", false);
}

/** Rebases a client's runs on the server's state, and delivers the result. */
export function rebase(client: ProvisionalEngine, engine: GroupEngine, more: Partial<RebaseRequest> = {}) {
  const base = engine.stateFor(new VersionVector());
  const result = client.rebase({
    base,
    runs: client.ownRuns(),
    mayWrite: true,
    isUnsent: () => true,
    isExcluded: () => false,
    ...more,
  });
  deliver(engine, result.runs);
  return result;
}

export const everything = struct({
  values: lwwMap<number>(),
  counters: orMap(pnCounter),
  total: gCounter,
  added: orSet<string>(),
  removed: rwSet<string>(),
  flag: dwFlag,
  both: mvRegister<number>(),
  logs: orMap(orLog<number>()),
  items: list(struct({ votes: gCounter })),
  nodes: tree<number>(),
  rows: rowMap({ visits: pnCounter }),
  seats: cappedCounter,
});

/** Makes random changes; one that the state does not allow is left out. */
export function edit(all: MutatorOf<typeof everything>, random: Random): void {
  const [key, other, number] = [random.pick(["a", "b", "c"]), random.pick(["a", "b", "c"]), 1 + random.below(9)];
  const [index, to] = [random.below(all.items.length), random.below(all.items.length)];
  const changes = [
    () => all.values.set(key, number),
    () => all.values.delete(key),
    () => all.values.clear(),
    () => all.counters.at(key).increment(number),
    () => all.counters.delete(key),
    () => all.counters.clear(),
    () => all.total.increment(number),
    () => all.added.add(key),
    () => all.added.delete(key),
    () => all.removed.add(key),
    () => all.removed.delete(key),
    () => (number > 4 ? all.flag.enable() : all.flag.disable()),
    () => all.both.set(number),
    () => all.logs.at(key).append(number),
    () => all.logs.delete(key),
    () => all.items.insert(index, { votes: number }),
    () => all.items.push({ votes: number }),
    () => all.items.move(index, to),
    () => all.items.delete(index),
    () => all.items.at(index).votes.increment(),
    () => all.nodes.create(key + number, number, undefined, all.nodes.children()[random.below(3)]),
    () => all.nodes.move(random.pick(all.nodes.children()), random.pick(all.nodes.children())),
    () => all.nodes.delete(random.pick(all.nodes.children())),
    () => all.rows.set(key, { ...all.rows.get(key), visits: 0, [other]: number }),
    () => all.rows.set(key, { [other]: number }),
    () => all.rows.at(key).visits.increment(number),
    () => all.rows.delete(key),
    () => all.seats.raiseLimit(number),
    () => all.seats.increment(),
  ];
  try {
    random.pick(changes)();
  } catch (error) {
    if (!(error instanceof RangeError || error instanceof CrdtError)) throw error;
  }
  if (random.chance(0.3)) edit(all, random);
}
