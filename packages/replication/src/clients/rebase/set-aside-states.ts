// Stores the states that are set aside, each with the list of its writes.
import type { AnyCrdtType } from "@coppice/crdt";
import type { GroupSnapshot } from "@coppice/storage";
import type { Run } from "../../core/events/run.ts";
import { Corrections } from "./corrections.ts";
import { makePatch } from "./state-patches.ts";
import type { Rebase } from "./rebase.ts";
import { type StoredWrite, roundNote } from "./set-aside-writes.ts";
import { HeldWrites } from "../common/write-ids.ts";
import type { CommitPipeline } from "../../core/lifecycle/commit-pipeline.ts";

type State = GroupSnapshot & { readonly serial?: number };

/** A smaller state is always stored whole. */
const PATCHED_BYTES_MIN = 4096;

export class SetAsideStates {
  /** By group key: the last state that a rebase has set aside, while later rounds of its backlog may add writes to it. */
  readonly #shared = new Map<string, Omit<State, "body">>();
  /** By group key: the last state that a rebase has stored whole, while its group is loaded. */
  readonly #bases = new Map<string, State>();
  /** By group key. */
  readonly corrections: Map<string, Corrections> = new Map();
  readonly pipeline: CommitPipeline;
  readonly #ownsStorage: () => boolean;
  #removals = 0;
  #lastRemoval: Promise<unknown> = Promise.resolve();

  /** @param ownsStorage false in a tab, which does not see the removals of other tabs */
  constructor(pipeline: CommitPipeline, ownsStorage: () => boolean) {
    this.#ownsStorage = ownsStorage;
    this.pipeline = pipeline;
  }

  keep(state: State, writes: readonly StoredWrite[]): void {
    // This may give the state another serial.
    this.pipeline.supersede(state);
    if (writes.length > 0) this.pipeline.note(roundNote(state, state.serial, writes));
  }

  /** Keeps the state that a rebase replaces, unless a stored state has all the writes that it drops. */
  keepRound(
    { key, type }: { readonly key: string; readonly type: AnyCrdtType },
    former: GroupSnapshot,
    writes: readonly StoredWrite[],
    rebase: Rebase | undefined,
    serial: number,
  ): void {
    const shared = this.#shared.get(key);
    const held = shared?.epoch === former.epoch && rebase?.lacksEarlier === false && new HeldWrites(shared.vector);
    const isShared = held && rebase.aside.every(({ event }) => held.find(event));
    if (isShared) this.pipeline.note(roundNote(shared, serial, writes));
    const state = isShared ? shared : this.#keepState(key, { ...former, serial }, writes, rebase);
    if (rebase?.aside.length !== writes.length) return;
    const corrections = this.corrections.get(key) ?? new Corrections(type);
    const corrected = roundNote(
      state,
      serial,
      writes.map((write) => ({ ...write, isCorrected: true })),
    );
    this.corrections.set(key, corrections);
    corrections.follow(serial, rebase, this.pipeline.note.bind(this.pipeline, corrected));
  }

  #keepState(
    key: string,
    whole: State,
    writes: readonly StoredWrite[],
    rebase: Rebase | undefined,
  ): Omit<State, "body"> {
    const mayPatch =
      this.#ownsStorage() && this.#removals === 0 && rebase !== undefined && whole.body.length >= PATCHED_BYTES_MIN;
    const base = mayPatch ? this.#bases.get(key) : undefined;
    const patch = base?.epoch === whole.epoch ? makePatch(base.serial ?? 0, base.body, whole) : undefined;
    const state = patch && patch.body.length < whole.body.length / 2 ? { ...whole, ...patch } : whole;
    this.keep(state, writes);
    if (mayPatch && state === whole) this.#bases.set(key, whole);
    const { body: _, ...name } = state;
    if (rebase !== undefined && rebase.runs.length > 0) this.#shared.set(key, name);
    return name;
  }

  /** The server has an own run. */
  confirmed(key: string, run: Run): void {
    this.corrections.get(key)?.confirmed(run);
  }

  /** Runs the removal of a state. Removals run in turn, and nothing builds on a state that they may take. */
  removing<Result>(key: string, remove: () => Promise<Result>): Promise<Result> {
    this.#shared.delete(key);
    this.#bases.delete(key);
    this.#removals++;
    const result = this.#lastRemoval.then(remove).finally(() => this.#removals--);
    this.#lastRemoval = result.catch(() => {});
    return result;
  }

  sweep(isSettled: (key: string) => boolean, isLoaded: (key: string) => boolean): void {
    for (const key of this.#shared.keys()) if (isSettled(key)) this.#shared.delete(key);
    for (const key of this.#bases.keys()) if (!isLoaded(key)) this.#bases.delete(key);
    for (const [key, { rounds }] of this.corrections) if (rounds.size === 0) this.corrections.delete(key);
  }
}
