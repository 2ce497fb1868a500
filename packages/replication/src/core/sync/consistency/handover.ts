// Has a peer confirm that it holds what this node holds of some groups.
import { backoffMs } from "@coppice/storage/basics";
import type { Group } from "../../directory/group.ts";
import type { CoreEnvironment } from "../../peers/core-environment.ts";
import type { Peer } from "../../peers/peer.ts";
import type { Ack, Vector } from "../../wire/messages.ts";
import type { AntiEntropy } from "../anti-entropy.ts";
import type { Point } from "./catch-up.ts";
import { DomainSyncs } from "./domain-syncs.ts";

/** Most groups about which a peer is asked at a time. */
const OPEN_MAX = 1024;
/** The first and the longest pause before a peer that lacked something is asked again. */
const PAUSE_MS = [50, 2000] as const;
/** Questions count as lost if the peer has answered none for so long. */
const SILENCE_MS = 2000;
const NONE: ReadonlySet<string> = new Set();

interface Question {
  readonly group: Group;
  /** What the group held when it was first asked about. Later writes do not move it, so a busy group is confirmed too. */
  readonly point: Point;
  repeats: number;
  /** Undefined while an answer is due. */
  repeatAt: number | undefined;
}

/**
 * The question is an ordinary request, which a peer answers with the version vector that it has committed. A peer that
 * lacks something also sees that from the question, and fetches it. Neither side loads a group that is equal.
 * The response also brings what this node lacks. So a question waits for the end of any other request for its group.
 *
 * A commit may be only in the peer's page cache. So a peer that does not sync all its commits is then asked to sync; see `DomainSyncs`.
 */
export class Handover {
  readonly #core: CoreEnvironment;
  readonly #antiEntropy: AntiEntropy;
  readonly #keys: readonly string[];
  readonly #open = new Map<string, Question>();
  /** Undefined if the peer's version vectors are enough. */
  readonly #syncs: DomainSyncs | undefined;
  /** How many of the keys were taken up. */
  #taken = 0;
  #heardAt: number;

  /** @param asksForSync false if the peer's confirmations mean stable storage, or it syncs by itself */
  constructor(core: CoreEnvironment, antiEntropy: AntiEntropy, keys: readonly string[], asksForSync: boolean) {
    this.#syncs = asksForSync ? new DomainSyncs(core) : undefined;
    this.#core = core;
    this.#antiEntropy = antiEntropy;
    this.#keys = keys;
    this.#heardAt = core.now();
  }

  /** How many groups the peer has not confirmed. */
  get left(): number {
    return this.#keys.length - this.#taken + this.#open.size;
  }

  /** A domain that the peer has confirmed, and has yet to sync. */
  get unsynced(): string | undefined {
    return this.#syncs?.awaited;
  }

  /** See `DomainSyncs.volatile`. */
  get volatile(): ReadonlySet<string> {
    return this.#syncs?.volatile ?? NONE;
  }

  /** The group that has waited longest. */
  get oldest(): Group | undefined {
    const [question] = this.#open.values();
    return question?.group;
  }

  /** Sends the questions that are due. Call it regularly with the peer's current link. */
  advance(peer: Peer): void {
    // Questions would compete with the content that the peer is fetching.
    if (peer.isBlocked) return;
    const now = this.#core.now();
    const isSilent = now - this.#heardAt >= SILENCE_MS;
    if (isSilent) this.#heardAt = now;
    for (const question of this.#open.values()) {
      if (question.repeatAt === undefined ? isSilent : question.repeatAt <= now) this.#ask(peer, question);
    }
    this.#takeNext(peer);
    if (this.left === 0) this.#syncs?.advance(peer);
  }

  /** Stops waiting for a group that was asked about. */
  skip(key: string): void {
    this.#open.delete(key);
  }

  onAck(ack: Ack): void {
    this.#syncs?.onAck(ack);
  }

  onVector(peer: Peer, { group: { key, epoch }, vector }: Vector): void {
    const question = this.#open.get(key);
    if (question === undefined) return;
    const { point } = question;
    this.#heardAt = this.#core.now();
    // A later epoch has replaced whatever this node held.
    if (epoch > point.epoch || (epoch === point.epoch && vector.includes(point.vector))) {
      this.#open.delete(key);
      this.#takeNext(peer);
    } else question.repeatAt ??= this.#heardAt + backoffMs(question.repeats++, ...PAUSE_MS, 1);
  }

  #takeNext(peer: Peer): void {
    for (; this.#taken < this.#keys.length && this.#open.size < OPEN_MAX; this.#taken++) {
      const group = this.#core.groups.get(this.#keys[this.#taken] as string);
      // Its latest events are unknown until it is loaded.
      if (group?.hasJournalTail === true) return this.#core.load(group, () => {});
      // A member that selects lets go of a group only after a peer has confirmed its writes.
      if (group === undefined || !this.#core.selection.replicates(group.key)) continue;
      const point = { epoch: group.epoch, vector: group.vector.clone() };
      const question: Question = { group, point, repeats: 0, repeatAt: undefined };
      this.#open.set(group.key, question);
      this.#syncs?.add(group);
      this.#ask(peer, question);
    }
  }

  #ask(peer: Peer, question: Question): void {
    const { requests } = this.#antiEntropy;
    const mustWait = requests.isExpected(question.group.key, peer);
    question.repeatAt = mustWait ? this.#core.now() : undefined;
    if (!mustWait) requests.ask(peer, question.group);
  }
}
