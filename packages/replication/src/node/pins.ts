import { type GroupId, type BaseGroupStorage, StorageError, formatGroupId, groupKeyPrefixes } from "@coppice/storage";
import { decodeJson, encodeJson } from "../basics/bytes.ts";
import { isPrefix, selectionOf } from "../core/directory/selections.ts";
import type { Group } from "../core/directory/group.ts";
import { ReplicationError } from "../error.ts";
import { invalid } from "../basics/option-checks.ts";
import { writeSecret } from "../basics/secrets.ts";
import { whileOpen } from "../basics/waiting.ts";
import type { Driver } from "./driver.ts";

/** The small files that list selections, as JSON: those that are replicated, and those whose copies only stay. */
type ListName = "pins" | "kept";

/** What was pinned or kept in earlier runs. */
export async function readPins(storage: BaseGroupStorage, name: ListName = "pins"): Promise<readonly string[]> {
  const bytes = await storage.readSecret(name);
  if (bytes === undefined) return [];
  try {
    const pins: unknown = decodeJson(bytes);
    if (Array.isArray(pins) && pins.every((pin) => typeof pin === "string")) {
      for (const pin of pins) isPrefix(pin);
      return pins;
    }
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof StorageError)) throw error;
  }
  throw new StorageError(
    "CORRUPT",
    `the list of pinned groups cannot be read: remove the file ${name}, and pin them again`,
  );
}

/** What a node that replicates single groups holds beside those that are open. */
export class Pins {
  readonly #driver: Driver;
  readonly #pins: Set<string>;
  /** Read when it is first needed. */
  #kept: Promise<Set<string>> | undefined;
  /** The last change of a stored list: they are written one after the other. */
  readonly #written: Record<ListName, Promise<void>> = { pins: Promise.resolve(), kept: Promise.resolve() };
  /** Groups whose local copies are being removed, by key. */
  readonly #forgetting = new Map<string, Promise<void>>();

  constructor(driver: Driver, pins: readonly string[]) {
    this.#driver = driver;
    this.#pins = new Set(pins);
  }

  async pin(id: GroupId): Promise<void> {
    this.#check("pin");
    const selection = selectionOf(id);
    this.#driver.core.selection.pin(selection);
    await this.#add("pins", this.#pins, selection);
  }

  /** A pin that selects nothing, and so costs a client's server nothing. */
  async keep(id: GroupId): Promise<void> {
    await this.#add("kept", await this.kept(), selectionOf(id));
  }

  async unkeep(id: GroupId): Promise<void> {
    const kept = await this.kept();
    if (kept.delete(selectionOf(id))) await this.#write("kept", kept);
  }

  kept(): Promise<Set<string>> {
    return (this.#kept ??= readPins(this.#driver.storage, "kept").then(
      (kept) => new Set(kept),
      (error: unknown) => {
        this.#kept = undefined;
        throw error;
      },
    ));
  }

  get pinned(): ReadonlySet<string> {
    return this.#pins;
  }

  async #add(name: ListName, list: Set<string>, selection: string): Promise<void> {
    // An earlier call may have failed to store it.
    if (list.has(selection)) return await this.#written[name].catch(() => this.#write(name, list));
    await this.#write(name, list.add(selection));
  }

  async unpin(id: GroupId): Promise<void> {
    this.#check("unpin");
    const selection = selectionOf(id);
    const { core } = this.#driver;
    core.selection.unpin(selection, core.groups.get(selection));
    if (this.#pins.delete(selection)) await this.#write("pins", this.#pins);
  }

  /** Throws `INVALID_OPTIONS` unless a pin or the option `replicate` covers an id. */
  checkPinned(id: GroupId): void {
    this.#check("whenPinned");
    const selection = selectionOf(id);
    if ([...this.#pins, ...(this.#driver.options.replicate ?? [])].some((pin) => selection.startsWith(pin))) return;
    throw invalid(`${formatGroupId(id)} is not pinned: call pin before whenPinned`);
  }

  #check(method: string): void {
    if (this.#driver.core.selection.isPartial) return;
    throw invalid(`${method} is for nodes with the option replicate: this one holds all groups of its domains`);
  }

  #write(name: ListName, list: ReadonlySet<string>): Promise<void> {
    const write = (): Promise<void> => writeSecret(this.#driver.storage, name, encodeJson([...list]));
    return (this.#written[name] = this.#written[name].then(write, write));
  }

  /** Throws as `forget` does, for a group that is loaded, or deleted. */
  checkForgettable(group: Group, kept: ReadonlySet<string>): void {
    this.#check("forget");
    const { core } = this.#driver;
    const name = formatGroupId(group.id);
    if (core.hasUnsent(group)) {
      const message = `group ${name} has writes of this node that no peer is known to have: forget it once a peer has them`;
      throw new ReplicationError("NOT_REPLICATED", message);
    }
    if (group.handles > 0) throw invalid(`group ${name} is open: close it before it is forgotten`);
    this.#driver.serverLink?.sweep();
    if (core.selection.replicates(group.key) || groupKeyPrefixes(group.key).some((prefix) => kept.has(prefix)))
      throw invalid(`group ${name} is pinned, or below a pinned id: unpin it first`);
  }

  /** Removes a local copy without any check. */
  async remove(group: Group): Promise<void> {
    const { core } = this.#driver;
    this.#driver.checkOpen();
    const committed = new Promise<void>((resolve, reject) => {
      core.forget(group, resolve);
      core.pipeline.whenRemoved(group.key, resolve, reject);
    });
    const forgotten = whileOpen(committed, this.#driver.onStop);
    // After a failure, the removal is part of each further commit, and precedes any new content of the group.
    const removal = forgotten.catch(() => {});
    this.#forgetting.set(group.key, removal);
    await removal;
    if (this.#forgetting.get(group.key) === removal) this.#forgetting.delete(group.key);
    await forgotten;
  }

  /** Resolves once a removal of the group that is under way is stored, or its commit has failed. */
  removal(key: string): Promise<void> | undefined {
    return this.#forgetting.get(key);
  }
}
