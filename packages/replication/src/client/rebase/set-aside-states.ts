// Stores the states that are set aside, each with the list of its writes.
import type { GroupSnapshot } from "@coppice/storage";
import type { Rebase } from "./rebase.ts";
import { type SetAsideWrite, roundNote } from "./set-aside-writes.ts";
import { HeldWrites } from "../common/write-ids.ts";
import type { CommitPipeline } from "../../core/lifecycle/commit-pipeline.ts";

type State = GroupSnapshot & { readonly serial?: number };

export class SetAsideStates {
  /** By group key: the last state that a rebase has set aside, while later rounds of its backlog may add writes to it. */
  readonly shared: Map<string, Omit<State, "body">> = new Map();
  readonly #pipeline: CommitPipeline;

  constructor(pipeline: CommitPipeline) {
    this.#pipeline = pipeline;
  }

  keep(state: State, writes: readonly SetAsideWrite[]): void {
    // This may give the state another serial.
    this.#pipeline.supersede(state);
    if (writes.length > 0) this.#pipeline.note(roundNote(state, state.serial, writes));
  }

  /** Keeps the state that a rebase replaces, unless a stored state has all the writes that it drops. */
  keepRound(
    key: string,
    former: GroupSnapshot,
    writes: readonly SetAsideWrite[],
    rebase: Rebase | undefined,
    serial: number,
  ): void {
    const shared = this.shared.get(key);
    if (shared?.epoch === former.epoch && rebase?.lacksEarlier === false) {
      const held = new HeldWrites(shared.vector);
      if (rebase.aside.every(({ event }) => held.find(event)))
        return this.#pipeline.note(roundNote(shared, serial, writes));
    }
    const state = { ...former, serial };
    this.keep(state, writes);
    const { body: _, ...name } = state;
    if (rebase !== undefined && rebase.runs.length > 0) this.shared.set(key, name);
  }
}
