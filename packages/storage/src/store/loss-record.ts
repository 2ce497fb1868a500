// Remembers the losses that no group's record can: a damaged file of the engine, or a group of which nothing is left.
import type { StorageBackend } from "../backend.ts";
import { formatGroupId } from "../group-id.ts";
import type { Damage } from "./storage-types.ts";

/** {@link Losses} as JSON. It is a secret because those are kept outside the engine's files. */
const FILE = "losses";
const LISTED_MAX = 1000;
const NONE: Losses = { reasons: [], groups: [] };

export interface Losses {
  /** Empty if nothing was lost. */
  readonly reasons: readonly string[];
  /** The formatted ids of the lost groups, as far as they are known. */
  readonly groups: readonly string[];
  /** The other members at the time of the first loss. Absent until a node has seen the record. */
  readonly witnesses?: readonly string[] | undefined;
}

/** @internal For the other packages of this project. */
export class LossRecord {
  readonly #backend: StorageBackend;
  readonly #beforeClear: (() => Promise<void>) | undefined;
  #losses: Losses = NONE;
  #stored: Losses = NONE;
  #writing: Promise<unknown> = Promise.resolve();

  constructor(backend: StorageBackend, beforeClear?: () => Promise<void>) {
    this.#backend = backend;
    this.#beforeClear = beforeClear;
  }

  /** Groups that move take the losses of their backend along. */
  static async copy(source: StorageBackend, destination: StorageBackend): Promise<void> {
    const [from, to] = [new LossRecord(source), new LossRecord(destination)];
    await Promise.all([from.open(), to.open()]);
    const [moved, own] = [from.#losses, to.#losses];
    if (moved.reasons.length === 0) return;
    await to.#store({
      reasons: union(own.reasons, moved.reasons),
      groups: union(own.groups, moved.groups),
      witnesses: own.witnesses ?? moved.witnesses,
    });
  }

  get losses(): Losses {
    return this.#losses;
  }

  async open(): Promise<void> {
    const bytes = await this.#backend.readSecret(FILE).catch((error: Error) => {
      // A store has to work on a backend that keeps no secrets, too. But a failed read must not pass for "nothing is lost".
      if ((error.cause as { syscall?: string } | undefined)?.syscall !== undefined) throw error;
      return undefined;
    });
    this.#losses = this.#stored = bytes === undefined ? NONE : decode(bytes);
  }

  /** Resolves as {@link flush} does. */
  add(found: readonly Pick<Damage, "id" | "reason">[]): Promise<boolean> {
    const former = this.#losses;
    const reasons = union(
      former.reasons,
      found.map(({ reason }) => reason),
    );
    const groups = union(
      former.groups,
      found.flatMap(({ id }) => (id === undefined ? [] : formatGroupId(id))),
    );
    if (reasons.length > former.reasons.length || groups.length > former.groups.length)
      this.#losses = { ...former, reasons, groups };
    return this.flush();
  }

  setWitnesses(witnesses: readonly string[]): void {
    this.#losses = { ...this.#losses, witnesses };
  }

  /** Resolves to whether the record is stored. The next call tries again. */
  flush(): Promise<boolean> {
    return this.#inTurn(() => this.#store(this.#losses)).then(
      () => true,
      () => false,
    );
  }

  /** If it rejects, the losses stay. */
  async clear(): Promise<void> {
    await this.#beforeClear?.();
    const cleared = this.#losses;
    await this.#inTurn(async () => {
      await this.#store(NONE);
      if (this.#losses.reasons === cleared.reasons) this.#losses = NONE;
    });
  }

  #inTurn(task: () => Promise<void>): Promise<void> {
    return (this.#writing = this.#writing.then(task, task));
  }

  async #store(losses: Losses): Promise<void> {
    if (losses === this.#stored) return;
    await this.#backend.writeSecret(FILE, new TextEncoder().encode(JSON.stringify(losses)));
    this.#stored = losses;
  }
}

function union(former: readonly string[], added: readonly string[]): string[] {
  return [...new Set([...former, ...added])].slice(0, LISTED_MAX);
}

function decode(bytes: Uint8Array): Losses {
  try {
    const { reasons, groups, witnesses } = JSON.parse(new TextDecoder().decode(bytes)) as Losses;
    return { reasons: reasons.map(String), groups: groups.map(String), witnesses: witnesses?.map(String) };
  } catch {
    return { reasons: ["the record of earlier losses is damaged"], groups: [] };
  }
}
