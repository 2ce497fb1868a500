import { RESUMABLE_ID_MIN, RESUMED_MAX, type Reassembly } from "../../wire/frames.ts";
import { encodeMessage } from "../../wire/message-codec.ts";

/** Fragments that no sender has continued after this time on one link are dropped. */
const KEPT_MS = 10 * 60_000;

interface Sender {
  reassembly: Reassembly;
  post(message: Uint8Array): void;
}

/**
 * The received fragments of messages whose link broke. The receiver names them on the next link; see `KeptMessages` and
 * `ResumableRuns` for the senders.
 */
export class PartialMessages {
  /** By message id, oldest first. */
  readonly parts: Map<number, Reassembly> = new Map();
  #until = 0;

  linkDown({ reassembly }: Sender): void {
    if (reassembly.fragments > 0 && reassembly.id >= RESUMABLE_ID_MIN) this.parts.set(reassembly.id, reassembly);
    for (const oldest of this.parts.keys()) if (this.parts.size > RESUMED_MAX) this.parts.delete(oldest);
    this.#until = Number.POSITIVE_INFINITY;
  }

  /** Call before the sender has a reason to send one of the messages again. */
  linkUp(sender: Sender, now: number): void {
    for (const [id, { fragments }] of this.parts) sender.post(encodeMessage({ kind: "resume", id, fragments }));
    this.#until = now + KEPT_MS;
  }

  /** Call before a fragment is added. */
  onFragment(sender: Sender, id: number): void {
    sender.reassembly = this.parts.get(id) ?? sender.reassembly;
    this.parts.delete(id);
  }

  tick(now: number): void {
    if (now > this.#until) this.parts.clear();
  }
}
