// Records every write with its response, and judges a node's data by that. Each write appends a number of its own to a log.
import { isDeepStrictEqual } from "node:util";

export interface Write {
  readonly number: number;
  readonly group: string;
  readonly node: string;
  /** By `Date.now`, because a restore takes such a time. */
  readonly sentAt: number;
  answeredAt: number;
  /** `replicated` is acknowledged by a peer too. An `uncertain` write may or may not have been applied. */
  outcome: "acknowledged" | "replicated" | "uncertain" | "refused";
}

/** What a procedure does to the writes since the last comparison. No procedure may change an earlier one. */
export interface Loss {
  readonly mayLose?: (write: Write) => boolean;
  readonly mustLose?: (write: Write) => boolean;
}

/** The value of each group on one node. */
export type Contents = ReadonlyMap<string, unknown>;

export function isAcknowledged({ outcome }: Write): boolean {
  return outcome === "acknowledged" || outcome === "replicated";
}

export class Ledger {
  /** The values of the groups that the operator has written. */
  readonly typed = new Map<string, unknown>();
  readonly #groups = new Map<string, Write[]>();
  /** Whether a comparison has found the write. */
  readonly #settled = new Map<Write, boolean>();
  #count = 0;

  begin(node: string, group: string): Write {
    const number = this.#count++;
    const write: Write = { number, group, node, sentAt: Date.now(), answeredAt: Infinity, outcome: "uncertain" };
    this.#groups.set(group, [...(this.#groups.get(group) ?? []), write]);
    return write;
  }

  /** One line for each difference. */
  judge(contents: Contents, loss: Loss = {}): string[] {
    return [...new Set([...this.#groups.keys(), ...this.typed.keys(), ...contents.keys()])].flatMap((group) => {
      const [writes, value] = [this.#groups.get(group), contents.get(group)];
      const entries = value ?? [];
      if (writes !== undefined && Array.isArray(entries)) return this.#judgeLog(group, writes, entries, loss);
      return isDeepStrictEqual(value, this.typed.get(group)) ? [] : [`WRONG ${group}: ${JSON.stringify(value)}`];
    });
  }

  /** Ends all doubt: from now on, a write that is in `contents` must stay, and no other may appear. */
  settle(contents: Contents): void {
    for (const [group, writes] of this.#groups) {
      const entries = contents.get(group);
      for (const write of writes) this.#settled.set(write, Array.isArray(entries) && entries.includes(write.number));
    }
  }

  #judgeLog(group: string, writes: readonly Write[], entries: readonly unknown[], loss: Loss): string[] {
    const differences = entries
      .filter((entry) => !writes.some(({ number }) => number === entry))
      .map((entry) => `UNWRITTEN ${group}: ${JSON.stringify(entry)}`);
    for (const write of writes) {
      const count = entries.filter((entry) => entry === write.number).length;
      const isDue = this.#isDue(write, loss);
      if (count > 1) differences.push(`DOUBLED ${JSON.stringify(write)}`);
      if (count === 0 && isDue === true) differences.push(`LOST ${JSON.stringify(write)}`);
      if (count > 0 && isDue === false) differences.push(`UNWANTED ${JSON.stringify(write)}`);
    }
    return differences;
  }

  /** Whether the write must be present or absent; `undefined` if both are right. */
  #isDue(write: Write, { mayLose, mustLose }: Loss): boolean | undefined {
    if (this.#settled.has(write)) return this.#settled.get(write);
    if (write.outcome === "refused" || mustLose?.(write) === true) return false;
    return write.outcome === "uncertain" || mayLose?.(write) === true ? undefined : true;
  }
}
