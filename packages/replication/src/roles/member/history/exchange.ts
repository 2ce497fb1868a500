// Questions about history between members, as JSON in the message `history`. No question or answer has the content of a group.
import { decodeJson, encodeJson } from "../../../basics/bytes.ts";
import { waitFor } from "../../../basics/waiting.ts";
import type { Peer } from "../../../core/peers/peer.ts";
import { encodeAnyMessage } from "../../../core/wire/member-codec.ts";
import type { HistoryMessage } from "../../../core/wire/messages.ts";
import type { Driver } from "../../../node/driver.ts";

const ANSWER_MS = 5000;
/** More questions at a time go unanswered. */
const ANSWERING_MAX = 256;

/** A kind of question. Its name is a part of the protocol. */
export interface Topic<Question, Answer> {
  readonly name: string;
  answer(question: Question, peer: Peer): Answer | undefined | Promise<Answer | undefined>;
}

/** One call of a program. A peer that has let it wait once is not asked again. */
export interface Call {
  readonly signal: AbortSignal | undefined;
  readonly silent: Set<Peer>;
}

export class Exchange {
  readonly #driver: Driver;
  readonly #topics = new Map<string, Topic<never, unknown>>();
  readonly #waiting = new Map<number, { readonly peer: Peer; done(answer: unknown): void }>();
  /** The peers that have sent such a message. Release 0.6.0 and browsers send none, and ignore it. */
  readonly #takingPart = new WeakSet<Peer>();
  #lastId = 0;
  #answering = 0;

  constructor(driver: Driver) {
    this.#driver = driver;
    driver.subscriptions.peers.add((event, id) => {
      for (const { peer, done } of event === "leave" ? this.#waiting.values() : []) if (peer.id === id) done(undefined);
    });
  }

  serve<Question, Answer>(topic: Topic<Question, Answer>): Topic<Question, Answer> {
    this.#topics.set(topic.name, topic);
    return topic;
  }

  get peers(): Peer[] {
    return [...this.#driver.core.peers.values()].filter((peer) => this.#takingPart.has(peer));
  }

  onMessage(peer: Peer, { id, isReply, body }: HistoryMessage): void {
    this.#takingPart.add(peer);
    // Not in the middle of the frame that has brought it. What cannot be read or answered counts as no answer.
    const read = Promise.resolve().then(() => decodeJson(body));
    if (!isReply) return void this.#answer(peer, id, read);
    const waiting = this.#waiting.get(id);
    if (waiting?.peer === peer) void read.then(waiting.done, () => waiting.done(undefined));
  }

  async #answer(peer: Peer, id: number, read: Promise<unknown>): Promise<void> {
    let answer: unknown;
    try {
      const isBusy = ++this.#answering > ANSWERING_MAX;
      const [name, question] = (await read) as [string, never];
      answer = isBusy ? undefined : await this.#topics.get(name)?.answer(question, peer);
    } catch {
      answer = undefined;
    } finally {
      this.#answering--;
    }
    this.#send(peer, { id, isReply: true, body: encodeJson(answer ?? null) });
  }

  /** Resolves to undefined without an answer. Rejects with `CLOSED`, or the signal's reason. */
  async ask<Question, Answer>(
    peer: Peer,
    topic: Topic<Question, Answer>,
    question: Question,
    call: Call,
    timeoutMs: number = ANSWER_MS,
  ): Promise<Answer | undefined> {
    if (call.silent.has(peer)) return undefined;
    const id = ++this.#lastId;
    let answer: unknown;
    const begin = (done: () => void): (() => void) => {
      this.#waiting.set(id, { peer, done: (given) => ((answer = given), done()) });
      // The core may be running, and must not be flushed from within.
      queueMicrotask(() => this.#send(peer, { id, isReply: false, body: encodeJson([topic.name, question]) }));
      return () => void this.#waiting.delete(id);
    };
    await waitFor({ environment: this.#driver, timeoutMs, signal: call.signal, begin });
    if (answer === undefined) call.silent.add(peer);
    return (answer ?? undefined) as Answer | undefined;
  }

  /** The answers of the members that replicate a group. */
  async askAll<Question extends { readonly key: string }, Answer>(
    topic: Topic<Question, Answer>,
    question: Question,
    call: Call,
  ): Promise<(readonly [Peer, Answer])[]> {
    const group = this.#driver.core.groups.view(question.key);
    const peers = this.peers.filter((peer) => group !== undefined && peer.replicates(group));
    const answers = await Promise.all(peers.map((peer) => this.ask(peer, topic, question, call)));
    return peers.flatMap((peer, at) => (answers[at] === undefined ? [] : [[peer, answers[at]] as const]));
  }

  #send(peer: Peer, message: Omit<HistoryMessage, "kind">): void {
    const { core, isStopped } = this.#driver;
    if (isStopped || core.peers.get(peer.id) !== peer) return;
    peer.post(encodeAnyMessage({ kind: "history", ...message }));
    core.flush();
  }
}
