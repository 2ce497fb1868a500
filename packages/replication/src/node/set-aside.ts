// Keeps the list of a node's superseded states in memory, for the save state.
import { type BaseGroupStorage, type SupersededState, encodeGroupId } from "@coppice/storage";
import type { Groups } from "../core/directory/group-directory.ts";
import { awaitsKey, isCopy } from "./replica/copy-serials.ts";

type StateName = Pick<SupersededState, "id" | "epoch" | "serial">;

export class SetAside {
  readonly #storage: BaseGroupStorage;
  /** By name. */
  readonly #states = new Map<string, StateName & { readonly key: string }>();
  #loading: Promise<void> | undefined;

  constructor(storage: BaseGroupStorage) {
    this.#storage = storage;
  }

  /** A group's key once for each of its states. */
  get keys(): string[] {
    return Array.from(this.#states.values(), ({ key }) => key);
  }

  /** The same without the states that only await a key. */
  conflicts(groups: Groups): string[] {
    const states = [...this.#states.values()];
    return states.flatMap((state) => (awaitsKey(groups, state, () => states) ? [] : state.key));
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
    for await (const page of this.#storage.listSuperseded()) for (const state of page) this.add(state);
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
