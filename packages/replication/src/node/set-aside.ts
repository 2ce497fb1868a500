// Keeps the list of a node's superseded states in memory, for the save state.
import { type BaseGroupStorage, type GroupNote, type SetAsideState, encodeGroupId } from "@coppice/storage";
import { decodeJson } from "../basics/bytes.ts";
import { type StoredWrite, roundPrefix } from "../clients/rebase/set-aside-writes.ts";
import type { Groups } from "../core/directory/group-directory.ts";
import { awaitsKey, isCopy } from "./replica/copy-serials.ts";

type StateName = Pick<SetAsideState, "id" | "epoch" | "serial">;

export class SetAside {
  readonly #storage: BaseGroupStorage;
  /** By name. */
  readonly #states = new Map<string, StateName & { readonly key: string }>();
  /** By the key and the `roundPrefix` of a state: for each of its rounds, whether all writes in it are corrected. */
  readonly #rounds = new Map<string, Map<string, boolean>>();
  #loading: Promise<void> | undefined;

  constructor(storage: BaseGroupStorage) {
    this.#storage = storage;
  }

  /** A group's key once for each of its states. */
  get keys(): string[] {
    return Array.from(this.#states.values(), ({ key }) => key);
  }

  /** The same without the states that only await a key, and those whose writes are all corrected. */
  conflicts(groups: Groups): string[] {
    const states = [...this.#states.values()];
    const isCorrected = (state: (typeof states)[number]): boolean =>
      [...(this.#rounds.get(state.key + roundPrefix(state))?.values() ?? [false])].every(Boolean);
    return states.flatMap((state) => (isCorrected(state) || awaitsKey(groups, state, () => states) ? [] : state.key));
  }

  /** Follows the notes that list the writes of a state; see `set-aside-writes.ts`. */
  noted({ id, name, bytes }: GroupNote): void {
    const [prefix] = /^a\d+\.\d+\./.exec(name) ?? [];
    if (prefix === undefined) return;
    const state = encodeGroupId(id) + prefix;
    const rounds = this.#rounds.get(state) ?? new Map<string, boolean>();
    const writes = bytes && (decodeJson(bytes) as StoredWrite[]);
    if (writes === undefined) rounds.delete(name);
    else rounds.set(name, writes.length > 0 && writes.every((write) => write.isCorrected));
    if (rounds.size === 0) this.#rounds.delete(state);
    else this.#rounds.set(state, rounds);
  }

  /** The keys of the groups with a readable copy of an epoch that has ended. */
  endedCopies(groups: Groups): string[] {
    return [...this.#states.values()].flatMap((state) => (isCopy(state) && !awaitsKey(groups, state) ? state.key : []));
  }

  /** Adds the stored states; idempotent. */
  load(): Promise<void> {
    return (this.#loading ??= this.#read());
  }

  async #read(): Promise<void> {
    for await (const page of this.#storage.listSetAside()) for (const state of page) this.add(state);
    if (this.#states.size === 0) return;
    for await (const page of this.#storage.listNotes?.({ prefix: "a" }) ?? [])
      for (const note of page) this.noted(note);
  }

  /** Adds a state that is about to be stored. A client can be in one epoch twice, and the second state must not replace the first. */
  addNew(state: StateName): void {
    for (let serial = 1; this.#states.has(nameOf(state)) && (state.serial ?? 0) < serial; serial++)
      Object.assign(state, { serial });
    this.add(state);
  }

  add(state: StateName): void {
    const { id, epoch, serial } = state;
    this.#states.set(nameOf(state), { id, epoch, ...(serial !== undefined && { serial }), key: encodeGroupId(id) });
  }

  async remove(id: StateName["id"], epoch: number, serial: number | undefined): Promise<void> {
    await this.#loading?.catch(() => {});
    this.#states.delete(nameOf({ id, epoch, ...(serial !== undefined && { serial }) }));
  }
}

function nameOf({ id, epoch, serial }: StateName): string {
  return [encodeGroupId(id), epoch, serial].join();
}
