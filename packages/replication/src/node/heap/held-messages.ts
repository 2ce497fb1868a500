// Lets the events and states of a member wait for memory. Its later messages wait behind them, as on a slow link.
import { decodeGroupKey } from "@coppice/storage";
import type { LoadAdmission } from "../../core/lifecycle/load-admission.ts";
import type { Peer } from "../../core/peers/peer.ts";
import type { MessageHolder } from "../../core/sync/peer-protocol.ts";
import type { Message } from "../../core/wire/messages.ts";
import type { Driver } from "../driver.ts";
import { EXPANSION, room } from "./room.ts";
import { yjsMemory } from "./yjs-memory.ts";

/** After this, a message is dropped as if it were lost, and a later comparison requests its content again. */
const WAIT_MS = 3000;
/** For so long after that, others that do not fit are dropped without waiting, so that the link carries what does fit. */
const FULL_MS = 30_000;

/** The messages of one link in their order, each with the function that handles it. */
type Line = Map<Message, () => void>;

export class HeldMessages implements MessageHolder {
  readonly #driver: Driver;
  readonly #admission: LoadAdmission;
  readonly #lines = new Map<Peer, Line>();
  #droppedAt = -Infinity;

  constructor(driver: Driver, admission: LoadAdmission) {
    this.#driver = driver;
    this.#admission = admission;
  }

  mustWait(peer: Peer, message: Message): boolean {
    return this.#lines.has(peer) || !this.#fits(message);
  }

  hold(peer: Peer, message: Message, handle: () => void): void {
    // A malformed key must throw here, where it ends the link.
    if ("group" in message) decodeGroupKey(message.group.key);
    const line: Line = this.#lines.get(peer) ?? new Map();
    this.#lines.set(peer, line.set(message, handle));
    // Each time, because the core resumes the links that it has paused itself.
    this.#driver.transport().pause(peer.link);
    if (line.size === 1) queueMicrotask(() => this.#advance(peer, line));
  }

  #fits(message: Message): boolean {
    const bytes = contentBytes(message);
    return bytes === 0 || this.#admission.admitsNow(bytes, leastBytes(message));
  }

  #isLinked(peer: Peer): boolean {
    return !this.#driver.isStopped && this.#driver.core.peers.get(peer.id) === peer;
  }

  #advance(peer: Peer, line: Line): void {
    for (const [message, handle] of line) {
      if (!this.#isLinked(peer)) break;
      if (!this.#fits(message) && "group" in message) return this.#wait(peer, line, message, message.group.key);
      line.delete(message);
      handle();
    }
    this.#lines.delete(peer);
    if (!this.#isLinked(peer)) return;
    this.#driver.transport().resume(peer.link);
    this.#driver.core.flush();
  }

  #wait(peer: Peer, line: Line, message: Message, key: string): void {
    const next = (): void => {
      line.delete(message);
      this.#advance(peer, line);
    };
    this.#admission.admit({
      id: decodeGroupKey(key),
      bytes: contentBytes(message),
      leastBytes: leastBytes(message),
      waitMs: performance.now() - this.#droppedAt < FULL_MS ? 0 : WAIT_MS,
      isWanted: () => {
        // The open requests have not timed out: their responses are behind this message.
        this.#driver.core.arriving(peer.link);
        return this.#isLinked(peer);
      },
      run: () => {
        if (this.#isLinked(peer)) line.get(message)?.();
        next();
      },
      refuse: () => {
        if (performance.now() - this.#droppedAt >= FULL_MS) this.#droppedAt = performance.now();
        next();
      },
    });
  }
}

/** Yjs joins a state in one step. The estimate includes copies that the join does not keep, and the state follows a version byte. */
function leastBytes(message: Message): number {
  if (message.kind !== "state" || !["yjs", "yjs-history"].includes(message.group.type)) return 0;
  return room.isAmple(EXPANSION * message.body.length) ? 0 : (2 / 3) * yjsMemory(message.body.subarray(1));
}

function contentBytes(message: Message): number {
  if (message.kind === "events") return message.run.length;
  return message.kind === "state" ? message.body.length : 0;
}
