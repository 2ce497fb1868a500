// Asks a peer why it refuses this node. Only the answer tells a removal from a wrong setting.
import type { PeerId } from "../../../transport.ts";
import type { AdmittingTransport } from "../admission-types.ts";
import { type Greeting, decodeGreeting, encodeGreeting } from "./greeting.ts";
import type { AdmissionRoll } from "./roll.ts";

/** A greeting follows only every so many refusals, because a removed node is refused for good. */
const REFUSALS_PER_GREETING = 4;

export class Refusals {
  readonly #transport: AdmittingTransport;
  readonly #roll: AdmissionRoll;
  readonly #signal: AbortSignal;
  readonly #counts = new Map<PeerId, number>();

  constructor(transport: AdmittingTransport, roll: AdmissionRoll, signal: AbortSignal) {
    this.#transport = transport;
    this.#roll = roll;
    this.#signal = signal;
  }

  /** Counts a refusal, and returns whether it is time to ask. */
  add(peer: PeerId): boolean {
    const count = this.#counts.get(peer) ?? 0;
    this.#counts.set(peer, count + 1);
    return count % REFUSALS_PER_GREETING === 0;
  }

  forget(peer: PeerId): void {
    this.#counts.delete(peer);
  }

  /** The greeting also shows the vouchers of a device. Rejects with `NOT_ADMITTED` if the peer gives no reason, or `DIAL_FAILED`. */
  async ask(peer: PeerId, addresses: readonly string[]): Promise<Greeting | undefined> {
    const invitation = { addresses, invite: new Uint8Array(0), isAnswered: true };
    const greeting = encodeGreeting(this.#roll, peer, { asksWhy: true });
    const answer = await this.#transport.greet?.(invitation, greeting, this.#signal);
    return answer && decodeGreeting(answer);
  }
}
