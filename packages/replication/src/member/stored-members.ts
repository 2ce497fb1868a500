// What a member remembers of its cluster across restarts, in five of its small files. All are JSON.
import type { NodeRecord } from "@coppice/storage";
import { decodeJson, encodeJson } from "../bytes.ts";
import type { Collection } from "../core/sync/collection.ts";
import type { FormerLineage } from "../core/sync/lineage.ts";
import type { OutsideCause } from "../core/sync/outside-deletions.ts";
import { STANDING_STATES } from "../core/wire/messages.ts";
import type { Driver } from "../node/driver.ts";
import { type SecretName, writeSecret } from "../secrets.ts";
import { FirstCopy } from "./first-copy.ts";
import { announcedPeers } from "./known-peers.ts";
import type { StandingsFile, StoredStandings } from "./standings.ts";

/** A list of peer ids. */
const MEMBERS_FILE = "known-members";
/** The list `vouched`, and `starts`: that count of the node record while the last process ran. */
const LINEAGE_FILE = "lineage";
/** `groups`: how many an unfinished first copy expects, or 0. */
const FIRST_COPY_FILE = "first-copy";
/** `cause`: present while the node has deletions from outside the membership; see `outside-deletions.ts`. */
const OUTSIDE_FILE = "outside";
/** `StoredStandings`. */
const STANDINGS_FILE = "standings";

export interface StoredMembers {
  readonly standings: StandingsFile;
  /** Call it once, after the stored groups are listed. */
  firstCopy(): FirstCopy;
  readonly outsideCause: OutsideCause | undefined;
  readonly saveOutside: (cause: OutsideCause | undefined) => void;
  /** Waits for the writes under way. */
  flush(): Promise<void>;
}

/** Restores the known members and the lineage, which turns automatic collection on, and stores each change. */
export async function keepKnownMembers(
  driver: Driver,
  { known, lineage }: Collection,
  former: NodeRecord | undefined,
): Promise<StoredMembers> {
  const [members, processes] = [new JsonFile(driver, MEMBERS_FILE), new JsonFile(driver, LINEAGE_FILE)];
  // The releases have stored only addresses.
  const ids = await members.read((stored) => strings(stored ?? announcedPeers(former?.peers ?? [])));
  // Without the list nothing is collected, and without the lineage less. Neither loses anything.
  if (ids !== undefined) known.restore(ids, (all) => members.write(all));
  const earlier = await processes.read((stored) => formerLineage(stored, former));
  const starts = (former?.starts ?? 0) + 1;
  lineage.isOnlyCopy = driver.options.collectClientRows === true;
  lineage.restore(driver.incarnation, earlier ?? NO_LINEAGE, (vouched) => processes.write({ vouched, starts }));
  // The file must be as new as the node record, or a crash would also end the vouching for the process before this one.
  await processes.flush();
  const copy = new JsonFile(driver, FIRST_COPY_FILE);
  const expected = await copy.read((stored) => Number((stored as { groups?: unknown } | undefined)?.groups));
  const outside = new JsonFile(driver, OUTSIDE_FILE);
  const standings = new JsonFile(driver, STANDINGS_FILE);
  return {
    standings: { stored: await standings.read(storedStandings), save: (value) => standings.save(value) },
    outsideCause: await outside.read((stored) => (stored as { cause?: OutsideCause } | undefined)?.cause),
    saveOutside: (cause) => outside.write({ cause }),
    firstCopy() {
      const wasNeverLinked = members.wasAbsent && known.ids.size === 0;
      // Groups that no recorded process has stored come from an import or an early release, so other members may have them.
      const hasForeignGroups = processes.wasAbsent && driver.core.groups.size > 0;
      if (wasNeverLinked && hasForeignGroups) members.write([]);
      const stored = { isNewMember: wasNeverLinked && !hasForeignGroups, expected: expected || 0 };
      return new FirstCopy(driver.core, known, stored, (groups) => copy.write({ groups }));
    },
    flush: async () =>
      void (await Promise.all([members, processes, copy, outside, standings].map((file) => file.flush()))),
  };
}

const NO_LINEAGE: FormerLineage = { vouched: [], isClosed: false };

function formerLineage(stored: unknown, record: NodeRecord | undefined): FormerLineage {
  if (stored === undefined) return NO_LINEAGE;
  const { starts, vouched } = stored as Record<string, unknown>;
  // The groups are older than this file if they were put back from a copy, or lost.
  if (!((record?.starts ?? 0) >= Number(starts))) return NO_LINEAGE;
  return { vouched: strings(vouched), isClosed: record?.clean === true && record.starts === starts };
}

function storedStandings(stored: unknown): StoredStandings | undefined {
  if (stored === undefined) return undefined;
  const { standings, forgotten } = stored as StoredStandings;
  for (const { peer, serial, state, isEphemeral, processes } of standings) {
    strings([peer, ...processes]);
    const isValid = Number.isSafeInteger(serial) && serial >= 0 && typeof isEphemeral === "boolean";
    if (!isValid || !STANDING_STATES.includes(state)) throw new TypeError("not a list of standings");
  }
  return { standings, forgotten: strings(forgotten) };
}

function strings(list: unknown): string[] {
  if (Array.isArray(list) && list.every((item) => typeof item === "string")) return list;
  throw new TypeError("not a list of strings");
}

/** Writes the latest value, one write at a time. A failure raises a notice, and the next write or flush tries again. */
class JsonFile {
  readonly #driver: Driver;
  readonly #name: SecretName;
  #writing = Promise.resolve();
  #unsaved: unknown;
  #hasFailed = false;
  /** Whether `read` has found no file. */
  wasAbsent = false;

  constructor(driver: Driver, name: SecretName) {
    this.#driver = driver;
    this.#name = name;
  }

  /** `parse` gets undefined for a missing file. The result is undefined after a failure. */
  async read<Value>(parse: (stored: unknown) => Value): Promise<Value | undefined> {
    try {
      const bytes = await this.#driver.storage.readSecret(this.#name);
      this.wasAbsent = bytes === undefined;
      return parse(bytes && decodeJson(bytes));
    } catch (error) {
      this.#failed(error);
      return undefined;
    }
  }

  write(value: unknown): void {
    this.#unsaved = value;
    void this.flush();
  }

  /** Resolves to whether the value, or a later one, was stored. */
  async save(value: unknown): Promise<boolean> {
    this.#unsaved = value;
    await this.flush();
    return !this.#hasFailed;
  }

  flush(): Promise<void> {
    return (this.#writing = this.#writing.then(() => this.#save()));
  }

  async #save(): Promise<void> {
    const value = this.#unsaved;
    if (value === undefined) return;
    this.#unsaved = undefined;
    try {
      await writeSecret(this.#driver.storage, this.#name, encodeJson(value));
      this.#hasFailed = false;
    } catch (error) {
      this.#hasFailed = true;
      this.#unsaved ??= value;
      this.#failed(error);
    }
  }

  #failed(error: unknown): void {
    this.#driver.notice("STORAGE_FAILED", `the file ${this.#name}: ${String(error)}`);
  }
}
