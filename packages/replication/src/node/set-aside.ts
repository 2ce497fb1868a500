// Keeps the list of a node's superseded states in memory, for the save state.
import { type BaseGroupStorage, type SupersededState, encodeGroupId } from "@coppice/storage";

type StateName = Pick<SupersededState, "id" | "epoch" | "serial">;

export class SetAside {
  readonly #storage: BaseGroupStorage;
  /** The group key of each state, by its name. */
  readonly #states = new Map<string, string>();
  #loading: Promise<void> | undefined;

  constructor(storage: BaseGroupStorage) {
    this.#storage = storage;
  }

  /** A group's key once for each of its states. */
  get keys(): string[] {
    return [...this.#states.values()];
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
    this.#states.set(nameOf(state), encodeGroupId(state.id));
  }

  async remove(id: StateName["id"], epoch: number, serial: number | undefined): Promise<void> {
    await this.#loading?.catch(() => {});
    this.#states.delete(nameOf({ id, epoch, ...(serial !== undefined && { serial }) }));
  }
}

function nameOf({ id, epoch, serial }: StateName): string {
  return [encodeGroupId(id), epoch, serial].join();
}
