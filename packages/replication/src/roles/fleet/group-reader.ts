// Reads groups from the shared journal in statements of bounded size.
import type { Claims } from "./claims.ts";
import { type Decoded, decodeGroup } from "./decoded.ts";
import { type FleetEnvironment, endEra } from "./environment.ts";
import type { Followed } from "./followed.ts";
import { splitting } from "./splitting.ts";
import type { Tails } from "./tails.ts";

const READ_GROUPS = 256;
const READ_BYTES = 2 * 1024 * 1024;

export interface Reading {
  /** A commit reads groups from their beginning, whatever this server knows of them. */
  readonly by: "rounds" | "commits";
  /** Takes the place of `FleetEnvironment.pollForUsers`. */
  readonly poll?: (() => Promise<void>) | undefined;
  /** They came with polls whose revocations apply already, so they need no further poll. */
  readonly tails?: Tails | undefined;
  /** `decoded` is undefined for a group without a row. */
  take(followed: Followed, decoded: Decoded | undefined): void;
  fail(followed: Followed, cause: Error, tookMs: number): void;
}

export class GroupReader {
  readonly #environment: FleetEnvironment;
  readonly #claims: Claims;

  constructor(environment: FleetEnvironment, claims: Claims) {
    this.#environment = environment;
    this.#claims = claims;
  }

  /** A group is neither taken nor failed if it had no room in its statement, or has become suspect meanwhile. */
  async read(all: readonly Followed[], reading: Reading): Promise<void> {
    const { journal, health, eras } = this.#environment;
    const era = eras.count;
    for (let at = 0; at < all.length && era === eras.count; at += READ_GROUPS) {
      await splitting(all.slice(at, at + READ_GROUPS), {
        attempt: (batch) =>
          this.#read(
            reading.by === "commits" ? batch : batch.filter(({ isTrusted }) => isTrusted && era === eras.count),
            reading,
          ),
        probe: () => journal.read([], READ_BYTES).then(() => health.progress(reading.by)),
        giveUp: (...what) => reading.fail(...what),
      });
    }
  }

  async #read(batch: readonly Followed[], reading: Reading): Promise<void> {
    const { core, journal, counts, ended, health } = this.#environment;
    const isAnew = reading.by === "commits";
    const reads = batch.map((followed) => {
      const { key, read, head, revision, needsLoad, needsOlder: older } = followed;
      return { followed, key, head, revision, older, after: isAnew || needsLoad || older ? -1 : read };
    });
    const whole = new Set(reads.filter(({ after }) => after <= 0).map(({ key }) => key));
    const found = new Map<string, Decoded>();
    const waits: Promise<unknown>[] = [];
    let mustConfirm = false;
    const polled = reading.tails?.read(reads);
    if (polled === undefined) counts.reads++;
    const rows = polled ?? (await journal.read(reads, READ_BYTES));
    for (const row of rows) {
      const decoded = decodeGroup(row, whole.has(row.key));
      if (decoded instanceof Promise) waits.push(decoded.then((unpacked) => found.set(row.key, unpacked)));
      else found.set(row.key, decoded);
      // New events of a loaded group reach clients after the next commit, which confirms them. All else reaches them at once.
      const engine = core.groups.get(row.key)?.engine;
      const isAddition = engine?.epoch === row.epoch && engine.typeName === row.type && row.snapshot === undefined;
      mustConfirm ||= row.isUnconfirmed === true && (isAnew || !isAddition);
    }
    const hasNews = rows.some(({ entries, snapshot, epoch }) => entries.length > 0 || snapshot || epoch % 2 === 0);
    const poll = reading.poll ?? this.#environment.pollForUsers;
    try {
      await Promise.all([...waits, hasNews && polled === undefined && poll()]);
      // If another server has repeated a write of this one, the group would hold it twice.
      await Promise.all([
        mustConfirm && journal.confirm?.(),
        this.#claims.checkExpired((key) => reads.some((read) => read.key === key)),
      ]);
    } catch (cause) {
      throw new Error(`what was read is not confirmed: ${String(cause)}`, { cause });
    }
    ended.throwIfAborted();
    health.progress(reading.by);
    for (const { followed, head, revision } of reads) {
      const decoded = found.get(followed.key);
      if (followed.revision !== revision || decoded?.row.isDeferred === true) continue;
      if (!isAnew && (decoded?.row.head ?? 0) < head) throw endEra(this.#environment);
      reading.take(followed, decoded);
    }
    core.flush();
  }
}
