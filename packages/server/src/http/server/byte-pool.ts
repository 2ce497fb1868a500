// Bounds the bytes that the open requests of each user hold in memory.
import { rateLimited } from "./rate-limited.ts";

const RETRY_MS = 1000;

interface Use {
  bytes: number;
  /** In order of arrival; each returns whether it has got its bytes. */
  readonly waiting: Set<() => boolean>;
}

export class BytePool {
  readonly #bytesMax: () => number;
  readonly #uses = new Map<string, Use>();

  constructor(bytesMax: () => number) {
    this.#bytesMax = bytesMax;
  }

  /** Any amount fits while the user has nothing else than `ownBytes`, which the same request has taken before. */
  tryTake(user: string, bytes: number, ownBytes = 0): boolean {
    const use = this.#uses.get(user) ?? { bytes: 0, waiting: new Set() };
    if (use.bytes > ownBytes && use.bytes + bytes > this.#bytesMax()) return false;
    use.bytes += bytes;
    this.#uses.set(user, use);
    return true;
  }

  /** Waits for room. Rejects with `RATE_LIMITED`. */
  async take(user: string, bytes: number, waitMs: number): Promise<void> {
    if (this.tryTake(user, bytes)) return;
    const { waiting } = this.#uses.get(user) as Use;
    await new Promise<void>((resolve, reject) => {
      const timer = setTimeout(() => {
        waiting.delete(attempt);
        reject(tooMuchAtOnce());
      }, waitMs).unref();
      const attempt = (): boolean => {
        if (!this.tryTake(user, bytes)) return false;
        clearTimeout(timer);
        resolve();
        return true;
      };
      waiting.add(attempt);
    });
  }

  give(user: string, bytes: number): void {
    const use = this.#uses.get(user);
    if (use === undefined) return;
    use.bytes -= bytes;
    for (const attempt of use.waiting) {
      if (!attempt()) break;
      use.waiting.delete(attempt);
    }
    if (use.bytes === 0) this.#uses.delete(user);
  }
}

export function tooMuchAtOnce(): Error {
  return rateLimited("the open requests of this user hold too much memory", RETRY_MS);
}
