import { bytesToHex, sha256 } from "../../basics/bytes.ts";
import type { PeerId } from "../../transport.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import { equalDigest } from "../group/digest.ts";
import type { Group } from "../directory/group.ts";
import { encodeAnyMessage } from "../wire/member-codec.ts";
import type { Check } from "../wire/messages.ts";
import type { Peer } from "../peers/peer.ts";

/**
 * The result of a comparison with a peer: `equal`; `other-events`, which is normal during writes; or `divergent`, which
 * means different content for the same events and indicates a bug.
 */
export type Verdict = "equal" | "other-events" | "divergent" | "unreadable";

type Content = Pick<Check, "epoch" | "digest" | "hash">;

interface Question {
  readonly group: Group;
  /** As of the question, because the group may be unloaded before an answer comes. */
  readonly asked: Content;
  readonly left: Set<PeerId>;
  readonly verdicts: Map<PeerId, Verdict>;
  readonly done: (verdicts: ReadonlyMap<PeerId, Verdict>) => void;
}

/** Compares a group's events and content with every interested peer, and names who differs. */
export class Verification {
  readonly #core: CoreEnvironment;
  readonly #questions = new Map<number, Question>();
  #lastId = 0;

  constructor(core: CoreEnvironment) {
    this.#core = core;
  }

  /** Asks every interested peer; calls back once all have answered. Returns how to stop, which calls back at once. */
  ask(group: Group, done: Question["done"]): () => void {
    const peers = this.#core.peers.of(group);
    const id = ++this.#lastId;
    const asked = peers.length === 0 ? NOTHING : contentOf(group);
    const question = { group, asked, left: new Set(peers.map((peer) => peer.id)), verdicts: new Map(), done };
    this.#questions.set(id, question);
    for (const peer of peers) peer.post(encodeAnyMessage({ ...NOTHING, key: group.key, id }));
    if (peers.length === 0) this.#end(id);
    return () => this.#end(id);
  }

  onCheck(peer: Peer, check: Check): void {
    if (!check.isReply) return this.#answer(peer, check);
    const question = this.#questions.get(check.id);
    if (question === undefined || !question.left.delete(peer.id)) return;
    question.verdicts.set(peer.id, verdict(question, check));
    if (question.left.size === 0) this.#end(check.id);
  }

  #answer(peer: Peer, { key, id }: Check): void {
    const group = this.#core.groups.get(key);
    if (group === undefined) return peer.post(encodeAnyMessage({ ...NOTHING, key, id, isReply: true }));
    this.#core.load(group, () => {
      this.#core.respond(group, () => {
        const reply: Check = { kind: "check", key, id, isReply: true, ...contentOf(group) };
        return () => peer.reply(encodeAnyMessage(reply), key);
      });
    });
  }

  #end(id: number): void {
    const question = this.#questions.get(id);
    this.#questions.delete(id);
    question?.done(question.verdicts);
  }
}

const NOTHING: Check = { kind: "check", key: "", epoch: 0, id: 0, isReply: false, digest: [0, 0], hash: "" };

/** SHA-256 of the canonical content; empty when this node has no code to read it. */
function hash(group: Group): string {
  const { engine } = group;
  return engine === undefined || engine.hasUnknownType ? "" : bytesToHex(sha256(engine.canonical()));
}

function contentOf(group: Group): Content {
  return { epoch: group.epoch, digest: [...group.digest()], hash: hash(group) };
}

function verdict({ group, asked }: Question, check: Check): Verdict {
  const hasSameEvents = ({ epoch, digest }: Content): boolean =>
    epoch === check.epoch && equalDigest(digest, check.digest);
  const isCurrent =
    group.engine !== undefined && hasSameEvents({ epoch: group.epoch, digest: group.digest(), hash: "" });
  const ours = isCurrent && (asked.hash !== check.hash || !hasSameEvents(asked)) ? contentOf(group) : asked;
  if (!hasSameEvents(ours)) return "other-events";
  if (ours.hash === "" || check.hash === "") return "unreadable";
  return ours.hash === check.hash ? "equal" : "divergent";
}
