// Joins states that take several steps to decode.
import { CrdtError } from "@coppice/crdt";
import { formatGroupId } from "@coppice/storage";
import { isMemoryShort } from "../../error.ts";
import type { Group } from "../directory/group.ts";
import type { GroupEngine } from "../group/engine.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import type { Peer } from "../peers/peer.ts";
import type { Steps } from "../steps.ts";
import type { State } from "../wire/messages.ts";

/** Messages of one group that wait for its state to be joined. Further ones are dropped, as if they were lost. */
const POSTPONED_MAX = 1024;

type Join = (peer: Peer, group: Group, state: State, decoded: unknown) => void;

export class LargeStates {
  readonly #core: CoreEnvironment;
  readonly #joinNow: Join;
  /** Groups of which a state is being decoded, with what waits for that. */
  readonly #joining = new Map<Group, (() => void)[]>();

  constructor(core: CoreEnvironment, joinNow: Join) {
    this.#core = core;
    this.#joinNow = joinNow;
  }

  /** Takes a state for a loaded group; false when it is to be joined at once. */
  receive(peer: Peer, group: Group, state: State): boolean {
    const { engine } = group;
    if (engine === undefined || engine.vector.includes(state.vector)) return false;
    const decoding = engine.decodeInSteps(state.body);
    if (decoding === undefined) {
      if (state.whole || !this.#joining.has(group)) return false;
      // The answer to a repeated request leaves out the values of the state that is being decoded.
      this.postpone(group, () => this.#join(peer, group, engine, state, undefined));
      return true;
    }
    // One at a time: the next comparison finds what only this one has.
    if (this.#joining.has(group)) return true;
    this.#joining.set(group, []);
    peer.requests.decoding++;
    this.#core.steps.add(this.#decode(peer, group, engine, state, decoding));
    return true;
  }

  *#decode(peer: Peer, group: Group, engine: GroupEngine, state: State, decoding: Steps<unknown>): Steps {
    const postponed = this.#joining.get(group) ?? [];
    try {
      const decoded = yield* this.#core.watched(group, decoding);
      yield;
      this.#join(peer, group, engine, state, decoded);
    } catch (error) {
      this.#refuse(peer, group, error);
    } finally {
      this.#joining.delete(group);
      peer.requests.decoding--;
    }
    for (const then of postponed) then();
  }

  #join(peer: Peer, group: Group, engine: GroupEngine, state: State, decoded: unknown): void {
    try {
      // It may have been deleted meanwhile.
      if (group.engine === engine) this.#joinNow(peer, group, state, decoded);
    } catch (error) {
      this.#refuse(peer, group, error);
    }
  }

  #refuse(peer: Peer, group: Group, error: unknown): void {
    // It was reported, and a later comparison requests the state again.
    if (isMemoryShort(error)) return;
    if (!(error instanceof CrdtError)) throw error;
    const message = `group ${formatGroupId(group.id)}: a state cannot be joined: ${error.message}`;
    this.#core.notice("MALFORMED_FRAME", message, { peer: peer.id, group: group.id });
  }

  isJoining(group: Group): boolean {
    return this.#joining.has(group);
  }

  /** Calls back once the group's state is joined. Until then its vector would make it ask for the same state again. */
  postpone(group: Group, then: () => void): void {
    const postponed = this.#joining.get(group);
    if (postponed !== undefined && postponed.length < POSTPONED_MAX) postponed.push(then);
  }
}
