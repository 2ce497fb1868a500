// Reads every stored record and reports damage.
import { checkOptions } from "../check-options.ts";
import { type LogRange, PAGE_BYTES, type StorageBackend } from "../backend.ts";
import { orDamaged, throwIfAborted } from "../error.ts";
import { decodeGroupKey, formatGroupId } from "../group-id.ts";
import { corruption } from "../store/group-reader.ts";
import { decodeApart, decodeRecord, type GroupRecord, slotOf } from "../store/formats/group-record.ts";
import { scanSlots, type SlotValues } from "../store/record-slots.ts";
import { type InventoryText, readInventory } from "../store/inventory.ts";
import { decodeEntry } from "../store/formats/journal-entry.ts";
import { decodeNode } from "../store/formats/node-record.ts";
import { type PackedBody, unpackBody } from "../store/formats/packed-body.ts";
import { storedParts, unpackPart } from "../store/parts/snapshot-parts.ts";
import { hasLosses, reasonOf, UNSOUGHT } from "../store/corrupt-files.ts";
import {
  APART_SPACE,
  apartKey,
  EARLIER_SPACE,
  END_SPACE,
  journalLog,
  LOOSE_SPACE,
  NODE_KEYS,
  PART_SPACE,
  PIECE_SPACE,
  parsePartsKey,
  partsName,
  parseApartKey,
  parseJournalLog,
  QUARANTINE_SPACE,
  RECEIPT_SPACE,
  RECORD_SPACE,
  recordKey,
  type Slot,
  SLOTS,
  NOTE_SPACE,
  SUMMARY_SPACE,
  SUPERSEDED_SPACE,
  SWEEP_SPACE,
  TAILS_KEY,
} from "../store/formats/store-keys.ts";
import { decodeSuperseded } from "../store/formats/set-aside.ts";
import { nextTurn } from "../waiting.ts";
import { importMarks } from "../store/import-marks.ts";

/** Something that a check found. */
export interface Finding {
  /** The formatted group id; undefined for a record that belongs to no group. */
  readonly group: string | undefined;
  /**
   * "catalogue" (one of a group's two records, or the inventory), "snapshot" (a separate body, or a part of it),
   * "journal" and "node" mean that such a record is corrupt or missing. "engine": an engine file is corrupt or lost,
   * and writes may be missing. "superseded": a set-aside state is corrupt. "orphan": a record is unreferenced or has an
   * invalid key. "quarantined": an earlier repair moved it aside; this is not counted as damage.
   */
  readonly kind: "catalogue" | "snapshot" | "journal" | "node" | "engine" | "superseded" | "orphan" | "quarantined";
  /** The key in the backend, the log with a space and a sequence number, or a file. */
  readonly place: string;
  readonly epoch?: number;
  readonly generation?: number;
  /** Sequence number of the journal record, or of a journal's first one. */
  readonly seq?: number;
  /** The position of the journal record's first event, as far as the journal is intact. */
  readonly position?: number;
  readonly bytes: number;
  readonly reason: string;
}

export interface CheckProgress {
  readonly groups: number;
  readonly records: number;
  readonly bytes: number;
}

export interface CheckReport extends CheckProgress {
  /** Findings other than "quarantined". */
  readonly damaged: number;
  /** The first 10 000 of them. */
  readonly findings: readonly Finding[];
  /** True if a restore or import has not finished, and otherwise absent. */
  readonly hasUnfinishedImport?: boolean;
}

export interface CheckOptions {
  /** Called after each page of groups, and periodically within a large group. */
  readonly onProgress?: (progress: CheckProgress) => void;
  /** Aborts the call, which then rejects with `ABORTED`. */
  readonly signal?: AbortSignal;
}

/** Where a check looks elsewhere. */
const SPACES: readonly string[] = [
  RECORD_SPACE,
  APART_SPACE,
  PART_SPACE,
  LOOSE_SPACE,
  SWEEP_SPACE,
  SUPERSEDED_SPACE,
  QUARANTINE_SPACE,
  RECEIPT_SPACE,
  END_SPACE,
  EARLIER_SPACE,
  NOTE_SPACE,
  SUMMARY_SPACE,
  PIECE_SPACE,
];
const SINGLE_KEYS: readonly string[] = [...NODE_KEYS, TAILS_KEY];
const INVENTORY = "groups";
const MOVED_EARLIER = "moved aside by an earlier repair or start";
const FIRST_CHARACTER = 0x21;
const LAST_CHARACTER = 0x7e;

/** Findings kept in a report; more are only counted. */
const FINDINGS_MAX = 10_000;

/**
 * Reads all records of an open backend and changes none. Any store on it should be closed or idle. Rejects with
 * `CORRUPT` if the engine cannot read its own files.
 */
export async function checkStorage(backend: StorageBackend, options: CheckOptions = {}): Promise<CheckReport> {
  checkOptions("checkStorage", options, ["onProgress", "signal"]);
  const report = reportOf(await findAll(backend, options));
  return (await importMarks(backend).list()).length > 0 ? { ...report, hasUnfinishedImport: true } : report;
}

/** The same with every finding, however many there are. */
export async function findAll(backend: StorageBackend, options: CheckOptions): Promise<CheckReport> {
  return await new Check(backend, options).run();
}

/** A report with as many findings as one should have. */
export function reportOf(report: CheckReport): CheckReport {
  return { ...report, findings: report.findings.slice(0, FINDINGS_MAX) };
}

interface Known {
  readonly epoch: number;
  /** Slots of which the body lies apart. */
  readonly apart: readonly Slot[];
}

class Check {
  readonly #backend: StorageBackend;
  readonly #options: CheckOptions;
  /** For everything that reads pages. */
  readonly #reading: { readonly signal?: AbortSignal };
  readonly #findings: Finding[] = [];
  /** Groups that have a whole record. */
  readonly #known = new Map<string, Known>();
  readonly #damagedGroups = new Set<string>();
  /** Looking for the journal of each group, most of which have none, would cost more than all else. */
  readonly #logs = new Map<string, LogRange>();
  /** Keys of the parts that whole records refer to. */
  readonly #usedParts = new Set<string>();
  #damaged = 0;
  #groups = 0;
  #records = 0;
  #bytes = 0;
  #turnAtBytes = PAGE_BYTES;

  constructor(backend: StorageBackend, options: CheckOptions) {
    this.#backend = backend;
    this.#options = options;
    this.#reading = { ...(options.signal && { signal: options.signal }) };
  }

  async run(): Promise<CheckReport> {
    await this.#backend.checkEngine(this.#reading);
    const inventory = await readInventory(this.#backend.inventory);
    this.#engineFiles(inventory);
    for await (const page of this.#backend.listLogs(this.#reading)) {
      for (const range of page) this.#logs.set(range.log, range);
    }
    await this.#groupRecords();
    await this.#orphanBodies();
    await this.#orphanParts();
    this.#orphanJournals();
    this.#lostGroups(inventory);
    await this.#node();
    await this.#superseded();
    await this.#quarantine();
    await this.#foreignKeys();
    return { ...this.#progress(), damaged: this.#damaged, findings: this.#findings };
  }

  #progress(): CheckProgress {
    return { groups: this.#groups, records: this.#records, bytes: this.#bytes };
  }

  /** Between two reads: not all of them wait, so that nobody else had a turn, and no signal fired. */
  async #turn(): Promise<void> {
    throwIfAborted(this.#options.signal);
    if (this.#bytes < this.#turnAtBytes) return;
    this.#turnAtBytes = this.#bytes + PAGE_BYTES;
    this.#options.onProgress?.(this.#progress());
    await nextTurn();
  }

  #add(finding: Finding): void {
    if (finding.kind !== "quarantined") this.#damaged++;
    this.#findings.push(finding);
  }

  /** Decodes a record, counts it, and adds a finding when it is damaged. */
  #read<Result>(bytes: Uint8Array, about: Omit<Finding, "reason" | "bytes">, decode: () => Result): Result | undefined {
    this.#records++;
    this.#bytes += bytes.length;
    try {
      return decode();
    } catch (error) {
      this.#add({ ...about, bytes: bytes.length, reason: corruption(error) });
      return undefined;
    }
  }

  #engineFiles({ damaged, isWhole }: InventoryText): void {
    for (const file of this.#backend.rottenFiles) {
      const [{ place, bytes }, reason] = [file, reasonOf(file)];
      const kind = reason === undefined ? "quarantined" : "engine";
      this.#add({ group: undefined, kind, place, bytes, reason: reason ?? MOVED_EARLIER });
    }
    if (hasLosses(this.#backend)) {
      const groups = isWhole ? "" : "; no inventory names all groups, so some may be gone without a trace";
      const [place, reason] = [this.#backend.name, UNSOUGHT + groups];
      this.#add({ group: undefined, kind: "engine", place, bytes: 0, reason });
    }
    if (damaged > 0) {
      const reason = `${damaged} of its lines are damaged, so it may not name all groups`;
      this.#add({ group: undefined, kind: "catalogue", place: INVENTORY, bytes: 0, reason });
    }
  }

  async #groupRecords(): Promise<void> {
    const { signal, onProgress } = this.#options;
    for await (const { groups, strays } of scanSlots(this.#backend, "", signal)) {
      for (const { key: place, value } of strays) {
        const reason = "it belongs to no group";
        this.#add({ group: undefined, kind: "catalogue", place, bytes: value.length, reason });
      }
      for (const slots of groups) await this.#group(slots);
      onProgress?.(this.#progress());
    }
  }

  async #group({ key, values }: SlotValues): Promise<void> {
    await this.#turn();
    const group = nameOf(key);
    this.#groups++;
    const records: GroupRecord[] = [];
    for (const slot of SLOTS) {
      const value = values[slot];
      const about = { group, kind: "catalogue", place: recordKey(key, slot) } as const;
      const record = value && this.#read(value, about, () => decodeRecord(value, key, slot));
      if (record !== undefined) records.push(record);
      else if (value === undefined) this.#add({ ...about, bytes: 0, reason: "the record is missing" });
    }
    const [newest] = records.toSorted((a, b) => b.epoch - a.epoch || b.generation - a.generation);
    if (newest === undefined || group === undefined) {
      this.#damagedGroups.add(key);
      return;
    }
    const { epoch } = newest;
    const current = records.filter((record) => record.epoch === epoch);
    const apart = current.filter(({ isApart }) => isApart).map(({ generation }) => slotOf(generation));
    // A damaged record may have been the one that a body belongs to.
    this.#known.set(key, { epoch, apart: records.length < 2 ? SLOTS : apart });
    for (const record of current) await this.#snapshot(key, group, record);
    await this.#journal(newest, group, Math.min(...current.map(({ seq }) => seq)));
  }

  async #snapshot(key: string, group: string, record: GroupRecord): Promise<void> {
    const { epoch, generation } = record;
    const slot = slotOf(generation);
    if (!record.isApart) {
      await this.#body(record.body(), { group, kind: "catalogue", place: recordKey(key, slot) }, record.bytes.length);
      return;
    }
    const about = { group, kind: "snapshot", place: apartKey(key, epoch, slot), epoch, generation } as const;
    await this.#parts(record, about);
    const bytes = await this.#backend.get(about.place);
    if (bytes === undefined) {
      this.#add({ ...about, bytes: 0, reason: "the record is missing" });
      return;
    }
    const apart = this.#read(bytes, about, () => decodeApart(bytes, key, { epoch, slot }));
    if (apart === undefined) return;
    if (apart.generation === generation) await this.#body(apart.body(), about, bytes.length);
    else this.#add({ ...about, bytes: bytes.length, reason: `it is of generation ${apart.generation}` });
  }

  async #parts(record: GroupRecord, about: Omit<Finding, "reason" | "bytes">): Promise<void> {
    if (record.parts === undefined) return;
    for await (const batch of storedParts(this.#backend, record, record.parts)) {
      for (const part of batch) {
        const bytes = part.value?.length ?? 0;
        this.#usedParts.add(part.key);
        this.#records++;
        this.#bytes += bytes;
        await unpackPart(part, record.parts).catch((error: unknown) => {
          this.#add({ ...about, place: part.key, bytes, reason: corruption(error) });
        });
      }
      await this.#turn();
    }
  }

  async #body(body: PackedBody | undefined, about: Omit<Finding, "reason" | "bytes">, bytes: number): Promise<void> {
    try {
      if (body !== undefined) await unpackBody(body);
    } catch (error) {
      this.#add({ ...about, bytes, reason: corruption(error) });
    }
  }

  /** The journal must lead from the record `first` to the newest snapshot. An engine's repair can bring earlier records back. */
  async #journal({ key, epoch, seq: newest }: GroupRecord, group: string, first: number): Promise<void> {
    const log = journalLog(key, epoch);
    const aboutRecord = (seq: number) => ({ group, kind: "journal", place: `${log} ${seq}`, epoch, seq }) as const;
    let next = first;
    let position: number | undefined;
    for await (const page of this.#logs.has(log) ? this.#backend.readLog(log, 0, this.#reading) : []) {
      await this.#turn();
      for (const { seq, value } of page) {
        const about = aboutRecord(seq);
        const start = position === undefined ? {} : { position };
        if (seq > next)
          this.#add({ ...about, ...start, bytes: 0, reason: `records ${next} to ${seq - 1} are missing` });
        const entry = this.#read(value, { ...about, ...start }, () => decodeEntry(value, log, seq));
        if (entry !== undefined && seq === next && position !== undefined && entry.position !== position) {
          const reason = `it has position ${entry.position} instead of ${position}`;
          this.#add({ ...about, ...start, bytes: value.length, reason });
        }
        if (seq < first) continue;
        next = seq + 1;
        position = entry && entry.position + entry.count;
      }
    }
    if (next < newest)
      this.#add({ ...aboutRecord(newest), bytes: 0, reason: `records ${next} to ${newest - 1} are missing` });
  }

  /** Adds the group's records as missing when nothing else has told of it yet. */
  #withoutRecords(key: string, place: string): boolean {
    if (this.#known.has(key) || this.#damagedGroups.has(key)) return false;
    this.#damagedGroups.add(key);
    const reason = `there are no records of the group, but ${place}`;
    this.#add({ group: nameOf(key), kind: "catalogue", place: recordKey(key, 0), bytes: 0, reason });
    return true;
  }

  async #orphanBodies(): Promise<void> {
    for await (const page of this.#backend.scan({ prefix: APART_SPACE, values: false, ...this.#reading })) {
      for (const { key: place } of page) {
        const parts = orDamaged(() => parseApartKey(place));
        if (parts === undefined) {
          this.#add({ group: undefined, kind: "orphan", place, bytes: 0, reason: "orphaned body key" });
          continue;
        }
        const { group: key, epoch, slot } = parts;
        const known = this.#known.get(key);
        if (this.#withoutRecords(key, place) || known === undefined) continue;
        if (epoch === known.epoch && known.apart.includes(slot)) continue;
        const reason = `a body of epoch ${epoch}, which no record refers to`;
        this.#add({ group: nameOf(key), kind: "orphan", place, epoch, bytes: 0, reason });
      }
    }
  }

  async #orphanParts(): Promise<void> {
    for await (const page of this.#backend.scan({ prefix: PART_SPACE, values: false, ...this.#reading })) {
      for (const { key: place } of page) {
        if (this.#usedParts.has(place)) continue;
        const owner = orDamaged(() => parsePartsKey(place));
        // Loose parts are what a crash leaves, and no damage.
        if (owner && (await this.#backend.get(LOOSE_SPACE + partsName(owner.group, owner.epoch, owner.id)))) continue;
        const reason = "a part of a snapshot, which no intact record refers to";
        this.#add({ group: owner && nameOf(owner.group), kind: "orphan", place, bytes: 0, reason });
      }
    }
  }

  #orphanJournals(): void {
    for (const { log, first, last } of this.#logs.values()) {
      const parts = orDamaged(() => parseJournalLog(log));
      const place = `${log} ${first}`;
      if (parts === undefined) {
        const reason = "the log has no journal's name";
        this.#add({ group: undefined, kind: "orphan", place, seq: first, bytes: 0, reason });
        continue;
      }
      const { group: key, epoch } = parts;
      const known = this.#known.get(key);
      if (this.#withoutRecords(key, place) || known === undefined || known.epoch === epoch) continue;
      const reason = `the journal of epoch ${epoch}, records ${first} to ${last}`;
      this.#add({ group: nameOf(key), kind: "orphan", place, epoch, seq: first, bytes: 0, reason });
    }
  }

  /** Groups that are only named any more, and those of which an older epoch has come back. */
  #lostGroups({ entries }: InventoryText): void {
    for (const { key, epoch } of entries.values()) {
      const known = this.#known.get(key);
      if (this.#damagedGroups.has(key) || (known !== undefined && known.epoch >= epoch)) continue;
      const left = known === undefined ? "nothing is left of the group" : `only epoch ${known.epoch} is left`;
      const reason = `${left}: the inventory names it with epoch ${epoch}`;
      this.#add({ group: nameOf(key), kind: "catalogue", place: recordKey(key, 0), bytes: 0, reason });
    }
  }

  async #node(): Promise<void> {
    for (const place of NODE_KEYS) {
      const bytes = await this.#backend.get(place);
      if (bytes !== undefined)
        this.#read(bytes, { group: undefined, kind: "node", place }, () => decodeNode(bytes, place));
    }
  }

  async #superseded(): Promise<void> {
    for await (const page of this.#backend.scan({ prefix: SUPERSEDED_SPACE, ...this.#reading })) {
      for (const { key: place, value } of page) {
        const group = nameOf(place.slice(SUPERSEDED_SPACE.length, place.lastIndexOf("!") + 1));
        this.#read(value, { group, kind: "superseded", place }, () => decodeSuperseded(value, place));
      }
    }
  }

  /** Keys in no space of a store: one look for each character that they may begin with. */
  async #foreignKeys(): Promise<void> {
    for (let code = FIRST_CHARACTER; code <= LAST_CHARACTER; code++) {
      const prefix = String.fromCharCode(code);
      if (SPACES.includes(prefix)) continue;
      for await (const page of this.#backend.scan({ prefix, values: false, ...this.#reading })) {
        for (const { key: place } of page) {
          if (SINGLE_KEYS.includes(place)) continue;
          this.#add({ group: undefined, kind: "orphan", place, bytes: 0, reason: "unknown key" });
        }
      }
    }
  }

  async #quarantine(): Promise<void> {
    for await (const page of this.#backend.scan({ prefix: QUARANTINE_SPACE, ...this.#reading })) {
      for (const { key: place, value } of page) {
        const body = place.slice(1, place.lastIndexOf("!"));
        const group = nameOf(body.slice(0, body.lastIndexOf("!") + 1));
        this.#add({ group, kind: "quarantined", place, bytes: value.length, reason: MOVED_EARLIER });
      }
    }
  }
}

function nameOf(key: string): string | undefined {
  try {
    return formatGroupId(decodeGroupKey(key));
  } catch {
    return undefined;
  }
}
