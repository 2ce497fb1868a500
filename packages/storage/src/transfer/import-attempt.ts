// Marks the storage while one import writes, and recognizes the unfinished imports that this one repeats.
import { type GroupId, encodeGroupPrefix } from "../group-id.ts";
import type { GroupStorage } from "../store/storage-types.ts";
import { type ImportMark, type ImportMarks, importMarks } from "../store/import-marks.ts";

export type MarkedTarget = Partial<Pick<GroupStorage, "loadGroups" | "readSecret" | "writeSecret" | "marks">>;

export class ImportAttempt {
  readonly #storage: MarkedTarget;
  readonly #marks: ImportMarks | undefined;
  readonly #selection: { readonly prefix?: GroupId };
  readonly #prefix: string;
  readonly #epoch: number;
  #former: readonly ImportMark[] = [];
  #first: string | undefined;
  /** The marks whose first group this import has read, and its own. */
  readonly #met = new Set<ImportMark>();
  #isMarked = false;

  /** @param epoch the lowest that this import may begin */
  constructor(storage: MarkedTarget, prefix: GroupId | undefined, epoch: number) {
    this.#storage = storage;
    this.#marks = (storage.marks ?? storage.writeSecret) && importMarks(storage as GroupStorage);
    this.#selection = prefix === undefined ? {} : { prefix };
    this.#prefix = prefix === undefined ? "" : encodeGroupPrefix(prefix);
    this.#epoch = epoch;
  }

  async open(): Promise<void> {
    this.#former = (await this.#marks?.list()) ?? [];
  }

  /** Call it for each group of the file, in order. */
  read(key: string): void {
    this.#first ??= key;
    for (const mark of this.#former) if (mark.first === key || mark.first === "") this.#met.add(mark);
  }

  /** The unfinished import that this one repeats for a group, if any. */
  repeatedFor(key: string): ImportMark | undefined {
    return [...this.#met].find(({ first, prefix }) => first <= key && key.startsWith(prefix));
  }

  /** Call it before each write. An import that is refused before its first write leaves no mark. */
  async mark(): Promise<void> {
    const [first, prefix] = [this.#first, this.#prefix];
    if (this.#isMarked || this.#marks === undefined || first === undefined) return;
    this.#isMarked = true;
    if (this.#former.some((mark) => mark.first === first && prefix.startsWith(mark.prefix))) return;
    const own = { first, prefix, wasEmpty: await this.#isEmpty(), epoch: this.#epoch };
    await this.#marks.put(own);
    this.#met.add(own);
  }

  /** Call it once the whole file is on stable storage. */
  async finish(): Promise<void> {
    for (const mark of this.#met) if (mark.prefix.startsWith(this.#prefix)) await this.#marks?.remove(mark);
  }

  async #isEmpty(): Promise<boolean> {
    if (this.#storage.loadGroups === undefined) return false;
    for await (const page of this.#storage.loadGroups({ ...this.#selection, deleted: true }))
      if (page.length > 0) return false;
    return true;
  }
}
