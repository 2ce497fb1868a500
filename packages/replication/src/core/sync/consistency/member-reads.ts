import { VersionVector } from "@coppice/crdt";
import type { PeerId } from "../../../transport.ts";
import type { CatchUp, Point } from "./catch-up.ts";
import type { CoreEnvironment } from "../../peers/core-environment.ts";
import type { Topic } from "../../peers/relay.ts";
import { encodeMessage } from "../../wire/message-codec.ts";
import type { PointMessage } from "../../wire/messages.ts";
import type { Peer } from "../../peers/peer.ts";
import type { Quorum } from "../../peers/quorum.ts";

/** Which peers a read hears before it is answered. Without `among`, transient ones count only with `due`. */
export interface ReadLevel extends Quorum {
  /**
   * Peers that must be heard in any case: linked or not, and even if they do not count or do not replicate the group. With this
   * list, so must the other linked peers, unless they leave before they answer.
   */
  readonly due?: readonly PeerId[] | undefined;
  /** Whether the answers suffice, and nothing is fetched. */
  readonly onlyAsks?: true;
}

/** A read that waits; `cancel` stops waiting, `answered` names the peers heard so far. */
export interface ReadHandle {
  answered(): readonly PeerId[];
  /** What each of those has of the group. */
  readonly points: ReadonlyMap<PeerId, Point>;
  /** The due peers that have not answered, or whose events have not arrived. */
  readonly awaited: ReadonlySet<PeerId>;
  cancel(): void;
}

interface Question extends ReadLevel {
  readonly group: Topic;
  readonly answered: Map<PeerId, Point>;
  /** Counts down for each that has answered and knows nothing more than is known here. */
  replicas: number;
  /** The peers that `due` demands, and that have yet to be heard. */
  readonly awaited: Set<PeerId>;
  readonly stops: (() => void)[];
  readonly done: () => void;
}

/**
 * Read barriers: asks each member for its frontier, and catches up with as many members as the read wants. Answers
 * carry the number of their question, and others do not count: a vector that was sent before the read began may be
 * older than a write that was acknowledged before it.
 */
export class MemberReads {
  readonly #core: CoreEnvironment;
  readonly #catchUp: CatchUp;
  readonly #questions = new Map<number, Question>();

  constructor(core: CoreEnvironment, catchUp: CatchUp) {
    this.#core = core;
    this.#catchUp = catchUp;
  }

  /** Calls `done` once everything is here that `replicas` of the peers had when they were asked. */
  ask(group: Topic, level: ReadLevel, done: () => void): ReadHandle {
    const [answered, awaited] = [new Map<PeerId, Point>(), new Set<PeerId>()];
    let id = 0;
    const begin = (quorum: Quorum): void => {
      this.#end(id);
      id = this.#catchUp.nextQuestion();
      answered.clear();
      for (const peer of level.due ? [...level.due, ...this.#core.peers.members.keys()] : []) awaited.add(peer);
      if (quorum.replicas + awaited.size === 0) return done();
      const stops = quorum.voters ? [quorum.voters.follow(begin)] : [];
      const question: Question = { ...level, ...quorum, group, answered, awaited, stops, done };
      this.#questions.set(id, question);
      for (const peer of this.#core.peers.members.values()) this.#post(peer, id, question);
    };
    begin(level);
    return { answered: () => [...answered.keys()], points: answered, awaited, cancel: () => this.#end(id) };
  }

  /** A new peer is linked: it is asked the open questions. */
  greet(peer: Peer): void {
    for (const [id, question] of this.#questions) this.#post(peer, id, question);
  }

  /** Repeats the question to peers that have not answered: it or the answer may have been lost. Excuses those that may leave. */
  tick(): void {
    const { members } = this.#core.peers;
    for (const peer of members.values()) this.greet(peer);
    for (const [id, question] of this.#questions) {
      for (const peer of question.awaited)
        if (!members.has(peer) && !question.answered.has(peer) && !question.due?.includes(peer))
          this.#settle(peer, id, question);
    }
  }

  #post(peer: Peer, id: number, { group, among, answered, awaited }: Question): void {
    const isAsked = awaited.has(peer.id) || (peer.replicates(group) && among?.has(peer.id) !== false);
    if (!isAsked || answered.has(peer.id)) return;
    peer.post(encodeMessage({ ...NO_POINT, key: group.key, id }));
  }

  /** An answer; `Confirmations` gives it. */
  onPoint(peer: Peer, message: PointMessage): void {
    this.#catchUp.onPoint(message);
    const question = this.#questions.get(message.id);
    if (question === undefined || question.group.key !== message.key) return;
    if (question.answered.has(peer.id)) return;
    if (question.due && !peer.replicates(question.group)) {
      // If its hello was lost, it is asked again.
      if (peer.hello) this.#settle(peer.id, message.id, question);
      return;
    }
    if (question.voters && question.among?.has(peer.id) && question.voters.stamp !== message.stamp) return;
    question.answered.set(peer.id, message);
    const done = (): void => {
      if (question.among?.has(peer.id) ?? (question.due || !peer.isTransient)) question.replicas--;
      this.#settle(peer.id, message.id, question);
    };
    if (question.onlyAsks) done();
    else question.stops.push(this.#catchUp.reach(question.group, message, done, peer.id));
  }

  #settle(peer: PeerId, id: number, question: Question): void {
    question.awaited.delete(peer);
    if (question.awaited.size > 0 || question.replicas > 0 || !this.#questions.has(id)) return;
    this.#end(id);
    question.done();
  }

  #end(id: number): void {
    const question = this.#questions.get(id);
    this.#questions.delete(id);
    for (const stop of question?.stops ?? []) stop();
  }
}

export const NO_POINT: PointMessage = {
  kind: "point",
  key: "",
  epoch: 0,
  id: 0,
  isReply: false,
  vector: new VersionVector(),
};
