// Lets acknowledgements leave while the other output of a client waits for a recheck: they show nothing of a group.
import { packFrames } from "../../core/wire/frames.ts";
import { kindOf } from "../../core/wire/message-codec.ts";
import type { AckBypass } from "../../clients/serving/client.ts";

export class EarlyAcks implements AckBypass {
  readonly #isHeld: () => boolean;
  /** The groups with a queued response or refusal. After a later acknowledgement, the client would take it for newer. */
  readonly #answered = new Set<string>();
  readonly #acks: Uint8Array[] = [];

  constructor(isHeld: () => boolean) {
    this.#isHeld = isHeld;
  }

  takes(reply: Uint8Array, key: string): boolean {
    if (kindOf(reply) !== "ack") this.#answered.add(key);
    if (this.#answered.has(key) || !this.#isHeld()) return false;
    this.#acks.push(reply);
    return true;
  }

  answered(key: string): void {
    this.#answered.add(key);
  }

  takeFrames(): readonly Uint8Array[] {
    // None is long enough for fragments.
    return this.#acks.length === 0 ? [] : packFrames(this.#acks.splice(0), () => 0);
  }

  flushed(): void {
    if (this.#answered.size > 0) this.#answered.clear();
  }
}
