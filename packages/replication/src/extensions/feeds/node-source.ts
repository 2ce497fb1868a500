// Keeps the records of feeds as notes of their groups, named kind + the feed's name in hexadecimal + `.` + tag.
import {
  type GroupNote,
  type GroupStorage,
  type StorageBackend,
  domainOf,
  decodeGroupKey,
  encodeGroupId,
} from "@coppice/storage";
import { nextTurn } from "@coppice/storage/basics";
import { bytesToHex, encodeJson, utf8ToBytes } from "../../basics/bytes.ts";
import type { Driver } from "../../node/driver.ts";
import type { FeedSink } from "../../node/feed.ts";
import type { Authors } from "./authors.ts";
import { type Era, type FeedRecord, type RecordKind, STATE, USERS, decodeBody, newTag } from "./records.ts";
import type { FeedSource, SourceEvents, UserRecord } from "./source.ts";
import { versionOf } from "./versions.ts";

const SLICE_GROUPS = 2000;
const MARK = { head: 0, holds: (): boolean => true };

/** A store has one backend, and a router one for each domain. */
type Backends = GroupStorage & {
  readonly backend?: StorageBackend;
  readonly configured?: readonly string[];
  adapter?(domain: string): StorageBackend;
};

export class NodeSource implements FeedSource {
  readonly batchMs: number = 150;
  readonly isExclusive: boolean = true;
  readonly generation: number = 0;
  readonly #driver: Driver;
  /** A copy of the stored notes of users, by feed and group, and then by tag. It saves a scan for each delivery. */
  readonly #users = new Map<string, Map<string, UserRecord>>();
  readonly #eras = new Map<string, string>();
  readonly #hexNames = new Map<string, string>();
  #domainHomes: readonly string[] = [];

  constructor(driver: Driver) {
    this.#driver = driver;
  }

  /** Adds the notes of users to each commit, and reports changes. */
  attach(authors: Authors, events: SourceEvents): void {
    const { table, extensions, pipeline } = this.#driver.core;
    table.changeListeners.add((key) => events.changed(key));
    extensions.push({
      // An unknown group that was deleted, or has been empty since, is no change to the core. The sink may have it from a former disk.
      added: (group) => {
        if (group.epoch > 1) events.changed(group.key);
      },
      committing: (commit) => {
        const records = authors.recordsOf(pipeline.ticket(false), () => Infinity);
        if (records.length === 0) return;
        for (const record of records) commit.notes.push(this.#noteOf(record));
        commit.afterwards.push(() => {
          this.#copy(records);
          for (const { key } of records) events.changed(key);
        });
      },
    });
  }

  /** Finds out whether the backends of each feed are those that the last start used, or copies. Only a directory can tell. */
  async findEras(storage: Backends, sinks: readonly FeedSink[]): Promise<void> {
    const backendOf = (key: string): StorageBackend | undefined =>
      storage.backend ?? storage.adapter?.(domainOf(decodeGroupKey(key)));
    const last = new Map((await this.list<Era>("", STATE)).map(({ key, body }) => [key, body]));
    // A feed of all groups depends on the backend of each domain.
    const isWide = sinks.some(({ selection }) => selection === "");
    const domains = isWide ? (storage.configured ?? []).filter((domain) => domain !== "").toSorted() : [];
    this.#domainHomes = domains.map((domain) => encodeGroupId([domain, "feeds"]));
    const keys = [...new Set([...sinks.map(({ home }) => home), ...this.#domainHomes, ...last.keys()])];
    for (const backend of new Set(keys.map(backendOf))) {
      const marks = await backend?.inventory?.renewMark?.();
      if (marks === undefined) continue;
      for (const key of keys.filter((each) => backendOf(each) === backend)) {
        const era = last.get(key);
        const body: Era = {
          name: era !== undefined && era.mark === marks.former ? era.name : newTag(),
          mark: marks.own,
        };
        await this.write([{ feed: "", kind: STATE, key, tag: "", body }]);
        this.#eras.set(key, body.name);
      }
    }
    await this.sync();
  }

  eraOf({ home, selection }: FeedSink): string | undefined {
    const homes = selection === "" ? [home, ...this.#domainHomes] : [home];
    return homes.flatMap((key) => this.#eras.get(key) ?? []).join() || undefined;
  }

  /** The lock of the storage excludes other consumers. */
  async claim(): Promise<boolean> {
    return true;
  }

  async release(): Promise<void> {}

  async list<Body>(feed: string, kind: RecordKind): Promise<FeedRecord<Body>[]> {
    const prefix = this.#prefixOf(feed, kind);
    const records = (await this.#driver.listNotes(kind))
      .filter(({ name }) => name.startsWith(prefix))
      .map(({ id, name, bytes }) => {
        return { feed, kind, key: encodeGroupId(id), tag: name.slice(prefix.length), body: decodeBody(bytes) as Body };
      });
    this.#copy(records);
    return records;
  }

  async users(feed: string, keys: readonly string[]): Promise<UserRecord[]> {
    return keys.flatMap((key) => [...(this.#users.get(`${feed} ${key}`)?.values() ?? [])]);
  }

  async write(records: readonly FeedRecord[]): Promise<void> {
    await this.#driver.storage.commit({ notes: records.map((record) => this.#noteOf(record)) });
    this.#copy(records);
  }

  async scan(...[selection, delivered, found]: Parameters<FeedSource["scan"]>): Promise<void> {
    const { groups } = this.#driver.core;
    for (const [index, key] of [...groups.keys()].filter((each) => each.startsWith(selection)).entries()) {
      const group = groups.view(key);
      found(key, group?.hasJournalTail === false && versionOf(group) === delivered.get(key)?.version);
      if (index % SLICE_GROUPS === SLICE_GROUPS - 1) await nextTurn();
    }
  }

  async isEmpty(selection: string): Promise<boolean> {
    for (const key of this.#driver.core.groups.keys()) if (key.startsWith(selection)) return false;
    return true;
  }

  find<Result>(_key: string, _signal: AbortSignal, use: () => Promise<Result>): Promise<Result> {
    return use();
  }

  mark(): ReturnType<FeedSource["mark"]> {
    return MARK;
  }

  async sync(): Promise<void> {
    await this.#driver.storage.sync();
  }

  #copy(records: readonly FeedRecord[]): void {
    for (const record of records) {
      if (record.kind !== USERS) continue;
      const place = `${record.feed} ${record.key}`;
      const tags = this.#users.get(place) ?? new Map<string, UserRecord>();
      if (record.body !== undefined) this.#users.set(place, tags.set(record.tag, record as UserRecord));
      else if (tags.delete(record.tag) && tags.size === 0) this.#users.delete(place);
    }
  }

  #prefixOf(feed: string, kind: RecordKind): string {
    if (!this.#hexNames.has(feed)) this.#hexNames.set(feed, bytesToHex(utf8ToBytes(feed)));
    return `${kind}${this.#hexNames.get(feed)}.`;
  }

  #noteOf({ feed, kind, key, tag, body }: FeedRecord): GroupNote {
    const bytes = body === undefined ? undefined : encodeJson(body);
    return { id: decodeGroupKey(key), name: this.#prefixOf(feed, kind) + tag, bytes };
  }
}
