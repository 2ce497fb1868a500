// Bounds the bytes that the open requests of each owner hold in memory.
import { rateLimited } from "./rate-limited.ts";

const RETRY_MS = 1000;
/** The longest wait for room. The time that a request has to arrive includes it. */
export const QUEUE_MS_MAX = 30_000;

interface Use {
  bytes: number;
  /** In order of arrival; each returns whether it has got its bytes. */
  readonly waiting: Set<() => boolean>;
  /** How many have got their bytes after a wait. */
  served: number;
}

export class BytePool {
  readonly #bytesMax: () => number;
  readonly #uses = new Map<string, Use>();

  constructor(bytesMax: () => number) {
    this.#bytesMax = bytesMax;
  }

  /** Any amount fits while the owner has nothing else than `ownBytes`, which the same request has taken before. */
  fits(owner: string, bytes: number, ownBytes = 0): boolean {
    const held = this.#uses.get(owner)?.bytes ?? 0;
    return held <= ownBytes || held + bytes <= this.#bytesMax();
  }

  isFull(owner: string): boolean {
    return !this.fits(owner, 0);
  }

  tryTake(owner: string, bytes: number): boolean {
    if (!this.fits(owner, bytes)) return false;
    this.add(owner, bytes);
    return true;
  }

  /** Takes bytes whether they fit or not. */
  add(owner: string, bytes: number): void {
    const use = this.#uses.get(owner);
    if (use !== undefined) use.bytes += bytes;
    else if (bytes > 0) this.#uses.set(owner, { bytes, waiting: new Set(), served: 0 });
  }

  /** Waits for room. Rejects with `RATE_LIMITED` once the queue has stood still for `waitMs`, or after {@link QUEUE_MS_MAX}. */
  async take(owner: string, bytes: number, waitMs: number): Promise<void> {
    if (this.tryTake(owner, bytes)) return;
    const use = this.#uses.get(owner) as Use;
    await new Promise<void>((resolve, reject) => {
      let timer: NodeJS.Timeout;
      const wait = (served: number, leftMs: number): void => {
        timer = setTimeout(() => {
          if (use.served > served && leftMs >= waitMs) return wait(use.served, leftMs - waitMs);
          use.waiting.delete(attempt);
          reject(tooMuchAtOnce());
        }, waitMs).unref();
      };
      wait(use.served, QUEUE_MS_MAX - waitMs);
      const attempt = (): boolean => {
        if (!this.tryTake(owner, bytes)) return false;
        clearTimeout(timer);
        resolve();
        return true;
      };
      use.waiting.add(attempt);
    });
  }

  give(owner: string, bytes: number): void {
    const use = this.#uses.get(owner);
    if (use === undefined) return;
    use.bytes -= bytes;
    for (const attempt of use.waiting) {
      if (!attempt()) break;
      use.waiting.delete(attempt);
      use.served++;
    }
    if (use.bytes === 0) this.#uses.delete(owner);
  }
}

export function tooMuchAtOnce(): Error {
  return rateLimited(
    "the open requests of this user, or of all tokens, hold too much memory; send fewer at a time, and read their responses",
    RETRY_MS,
  );
}
