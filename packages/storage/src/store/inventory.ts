/**
 * The inventory: which groups there are, beside the engine's own files. It names groups of which nothing else is left after
 * those were damaged. It is a text with a line for each epoch of a group, the last of which counts:
 *
 *     crc key epoch time type
 *
 * CRC-32 of what follows the first space (8 hexadecimal digits), group key, epoch, highest timestamp, and the type's name as
 * `encodeURIComponent` makes it. After a clean stop the last line is `crc = groups`, how many groups it names. The epoch 0 takes back
 * the earlier lines of a group whose local copy was removed; version 1 had no such lines.
 *
 * It only ever names groups that are on stable storage: one that a power cut took was never promised, and is not missing.
 */
import type { HybridTime } from "@coppice/crdt";
import type { SideText, StorageBackend } from "../backend.ts";
import { crcOfText } from "../platform/crc.ts";
import type { BegunEpoch } from "./commit-planner.ts";
import { emptyRecord, epochHash, GroupRecord, recordSeed } from "./formats/group-record.ts";
import { type SlotsPage, wholeRecords } from "./record-slots.ts";

/** What is known of a group of which nothing else may be left. */
export interface InventoryEntry {
  readonly key: string;
  readonly epoch: number;
  readonly time: HybridTime;
  readonly type: string;
}

/** What the text of an inventory says. */
export interface InventoryText {
  /** The newest entry of each group, by group key. */
  readonly entries: ReadonlyMap<string, InventoryEntry>;
  /** Lines that say nothing any more. */
  readonly damaged: number;
  /** Whether it surely names all groups there were. */
  readonly isWhole: boolean;
}

/** From this many new groups on, they are synced to be listed. */
const WAITING_MAX = 10_000;
const TOTAL = "=";
const REMOVED = { epoch: 0, time: 0, type: "" };
const TAIL_LENGTH = 64;

export class Inventory {
  readonly #text: SideText | undefined;
  #waiting: InventoryEntry[] = [];
  /** How many entries were ever taken from those that wait. */
  #taken = 0;
  /** How many groups the text names with those that wait; undefined while that is not known. */
  #groups: number | undefined;
  /** Whether the last line tells how many there are. */
  #hasTotal = false;
  #isEmpty = false;
  /** A crash or a failed write may have left half a line at the end. */
  #isTorn = false;
  /** The lines of failed writes. One of them may take back the name of a removed group. */
  #unwritten = "";
  /** One after the other: to mend the text is to replace it. */
  #writing: Promise<unknown> = Promise.resolve();
  /** What the text says, once that was asked for. */
  #entries: Promise<ReadonlyMap<string, InventoryEntry>> | undefined;
  /** The groups of the latest removal, and of all during a comparison, which may see a group's name or its records but not both. */
  readonly #removed = new Set<string>();
  #isComparing = false;

  constructor(text: SideText | undefined) {
    this.#text = text;
  }

  async open(): Promise<void> {
    this.#waiting = [];
    this.#unwritten = "";
    this.#entries = undefined;
    this.#removed.clear();
    const tail = (await this.#text?.tail(TAIL_LENGTH)) ?? "";
    this.#isEmpty = tail === "";
    this.#isTorn = tail !== "" && !tail.endsWith("\n");
    const [mark, groups] = fieldsOf(tail.trimEnd().split("\n").at(-1) ?? "") ?? [];
    this.#hasTotal = mark === TOTAL;
    this.#groups = this.#hasTotal ? Number(groups) : undefined;
  }

  /** Nothing is stored: unless it names groups, there never was any. */
  begin(): void {
    if (this.#isEmpty) this.#groups = 0;
  }

  /** What it says of a group. */
  async find(key: string): Promise<GroupRecord | undefined> {
    this.#entries ??= readInventory(this.#text).then(({ entries }) => entries);
    const entry = (await this.#entries).get(key);
    return entry && recordOfEntry(entry);
  }

  /** Takes note of epochs that were written, and are to be listed once they are on stable storage. */
  add(begun: readonly BegunEpoch[]): void {
    if (this.#text === undefined) return;
    for (const { group, isNew } of begun) {
      const { key, epoch, time, type } = group;
      this.#waiting.push({ key, epoch, time, type });
      if (isNew && this.#groups !== undefined) this.#groups++;
    }
  }

  /** Call before the records of these groups are removed, so that a crash in between leaves no name without a group. */
  async remove(keys: readonly string[], backend: StorageBackend): Promise<void> {
    if (this.#text === undefined) return;
    if (!this.#isComparing) this.#removed.clear();
    // Lines keep their order, so those that wait are written now.
    if (this.#waiting.length > 0) await backend.sync();
    for (const key of keys) {
      this.#removed.add(key);
      this.#waiting.push({ key, ...REMOVED });
    }
    if (this.#groups !== undefined) this.#groups -= keys.length;
    await this.synced();
  }

  /** Whether so many wait that they should be synced. */
  get isBehind(): boolean {
    return this.#waiting.length >= WAITING_MAX;
  }

  /** Where the entries end that were added so far: for {@link synced}. */
  get end(): number {
    return this.#taken + this.#waiting.length;
  }

  /** What was added before `end` is on stable storage. An inventory that cannot be written holds nothing up. */
  async synced(end: number = this.end): Promise<void> {
    const entries = this.#waiting.splice(0, end - this.#taken);
    if (entries.length === 0) return;
    this.#taken += entries.length;
    this.#hasTotal = false;
    this.#entries = undefined;
    await this.#append(entries.map(lineOf).join("")).catch(() => (this.#groups = undefined));
  }

  /** The same of everything, at a clean stop. */
  async close(): Promise<void> {
    await this.synced();
    await this.#append("").catch(() => undefined);
    if (this.#hasTotal || this.#groups === undefined) return;
    await this.#append(sealed(`${TOTAL} ${this.#groups}`)).catch(() => undefined);
  }

  async #append(lines: string): Promise<void> {
    if (lines + this.#unwritten === "") return;
    await this.#inTurn(async () => {
      const wasTorn = this.#isTorn;
      this.#unwritten += lines;
      this.#isTorn = true;
      if (wasTorn) await this.#text?.replace(wholeLines(await this.#text.read()) + this.#unwritten);
      else await this.#text?.append(this.#unwritten);
      [this.#isTorn, this.#unwritten] = [false, ""];
    });
  }

  async #inTurn(task: () => Promise<void>): Promise<void> {
    const turn = this.#writing.then(task);
    this.#writing = turn.catch(() => undefined);
    await turn;
  }

  /** Writes it anew without the lines that are damaged. */
  async #mend(): Promise<void> {
    await this.#inTurn(async () => {
      const { entries } = await readInventory(this.#text);
      await this.#text?.replace(inventoryText([...entries.values()]));
      this.#isTorn = false;
    });
  }

  /** Whether it may lack groups, or name some that are gone, when so many are stored. */
  differs(groups: number): boolean {
    return this.#text !== undefined && this.#groups !== groups;
  }

  /**
   * Whether it names just the groups of a listing, which saves reading them all again.
   *
   * @param sum of their {@link epochHash}, in 32 bits
   * @param end as it was at that listing
   */
  async confirm(groups: number, sum: number, end: number): Promise<boolean> {
    const { entries, damaged } = await readInventory(this.#text);
    let rest = sum;
    for (const { key, epoch } of entries.values()) rest = (rest - epochHash(recordSeed(key), epoch)) | 0;
    if (rest !== 0 || damaged > 0 || entries.size !== groups || this.end !== end) return false;
    this.#groups = groups;
    this.#hasTotal = false;
    return true;
  }

  /** Adds what it lacks of all stored groups, which are on stable storage; returns what it names that is not stored. */
  async compare(pages: AsyncIterable<SlotsPage>): Promise<readonly InventoryEntry[]> {
    this.#isComparing = true;
    try {
      return await this.#compare(pages);
    } finally {
      this.#isComparing = false;
    }
  }

  async #compare(pages: AsyncIterable<SlotsPage>): Promise<readonly InventoryEntry[]> {
    const { end } = this;
    const isKept = ({ key }: InventoryEntry): boolean => !this.#removed.has(key);
    const { entries: named, damaged } = await readInventory(this.#text);
    const entries = new Map(named);
    const lacking: InventoryEntry[] = [];
    let groups = entries.size;
    for await (const page of pages) {
      for (const slots of page.groups) {
        const known = entries.get(slots.key);
        entries.delete(slots.key);
        const newest = wholeRecords(slots)?.newest;
        if (newest === undefined || newest.epoch === known?.epoch) continue;
        const { key, epoch, time, type } = newest;
        lacking.push({ key, epoch, time, type });
        if (known === undefined) groups++;
      }
    }
    this.#hasTotal = false;
    this.#entries = undefined;
    await this.#append(lacking.filter(isKept).map(lineOf).join(""));
    if (damaged > 0) await this.#mend();
    // What was added meanwhile may have been counted or not.
    this.#groups = this.end === end && lacking.every(isKept) ? groups : undefined;
    return [...entries.values()].filter(isKept);
  }
}

/** The record of a group of which only the inventory tells: it needs its peers, unless it was deleted. */
function recordOfEntry({ key, epoch, time, type }: InventoryEntry): GroupRecord {
  const journal = { seq: 0, isDegraded: epoch % 2 === 1 };
  return new GroupRecord(key, emptyRecord(recordSeed(key), { epoch, time, type }, journal));
}

/** Reads all of an inventory. What is damaged in it names nothing. */
export async function readInventory(text: SideText | undefined): Promise<InventoryText> {
  const entries = new Map<string, InventoryEntry>();
  let [damaged, isWhole] = [0, false];
  const lines = wholeLines((await text?.read()) ?? "");
  for (const line of lines.split("\n").slice(0, -1)) {
    const [key, epoch, time, type = ""] = fieldsOf(line) ?? [];
    if (key === undefined) {
      damaged++;
    } else if (key === TOTAL) {
      isWhole = entries.size === Number(epoch);
    } else if (Number(epoch) === REMOVED.epoch) {
      entries.delete(key);
    } else if ((entries.get(key)?.epoch ?? 0) <= Number(epoch)) {
      entries.set(key, { key, epoch: Number(epoch), time: Number(time), type: decodeURIComponent(type) });
    }
  }
  return { entries, damaged, isWhole: isWhole && damaged === 0 };
}

/** All but the last line where a crash has cut that short. */
function wholeLines(text: string): string {
  return text.slice(0, text.lastIndexOf("\n") + 1);
}

/** Without a total, so the next start compares it with the stored groups. */
export function inventoryText(entries: readonly InventoryEntry[]): string {
  return entries.map(lineOf).join("");
}

function lineOf({ key, epoch, time, type }: InventoryEntry): string {
  return sealed(`${key} ${epoch} ${time} ${encodeURIComponent(type)}`);
}

function sealed(fields: string): string {
  return `${crcOfText(fields).toString(16).padStart(8, "0")} ${fields}\n`;
}

function fieldsOf(line: string): string[] | undefined {
  const fields = line.slice(9);
  return Number.parseInt(line.slice(0, 8), 16) === crcOfText(fields) ? fields.split(" ") : undefined;
}
