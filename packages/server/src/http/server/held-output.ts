// Keeps what a server of a fleet sends on a stream or socket until it knows that the reader's right has not been revoked.
import type { Grant } from "../../auth/grant.ts";

export interface HeldOutputEnvironment {
  /** See `Fleet.applyRevocations`. */
  applyRevocations(): Promise<boolean>;
}

interface Held {
  readonly bytes: number;
  readonly send: () => void;
}

/** The output of one connection, in order. */
export class HeldOutput {
  bytes = 0;
  readonly #environment: HeldOutputEnvironment;
  readonly #grant: Grant;
  readonly #abandon: () => void;
  #held: Held[] = [];
  #isWaiting = false;
  #end: (() => void) | undefined;

  /** `abandon` must end the connection, because some of its output was dropped. */
  constructor(environment: HeldOutputEnvironment, grant: Grant, abandon: () => void) {
    this.#environment = environment;
    this.#grant = grant;
    this.#abandon = abandon;
  }

  add(bytes: number, send: () => void): void {
    if (this.#end !== undefined) return;
    this.bytes += bytes;
    this.#held.push({ bytes, send });
    if (!this.#isWaiting) void this.#release();
  }

  /** Calls `end` after what is held, or at once if that will not be sent. Only the first call counts. */
  end(end: () => void): void {
    this.#end ??= end;
    if (!this.#isWaiting || !this.#grant.isValid) this.#end();
  }

  async #release(): Promise<void> {
    this.#isWaiting = true;
    // Messages of one turn share a poll.
    await Promise.resolve();
    while (this.#held.length > 0) {
      const batch = this.#held.splice(0);
      if (!(await this.#environment.applyRevocations())) this.#end ??= this.#abandon;
      else if (this.#grant.isValid) {
        for (const { bytes, send } of batch) {
          this.bytes -= bytes;
          send();
        }
        continue;
      }
      this.#held = [];
    }
    this.#isWaiting = false;
    this.#end?.();
  }
}
