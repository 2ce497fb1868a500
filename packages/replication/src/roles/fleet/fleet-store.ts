// The storage of a fleet's server, as its driver sees it.
import "@coppice/storage/dispose-symbols";
import {
  type GroupCommit,
  type GroupId,
  type GroupStorage,
  type NodeRecord,
  type SetAsideState,
  StorageError,
  encodeGroupId,
  type ImportMarks,
} from "@coppice/storage";
import {
  type KeptRecord,
  type SharedJournal,
  decodeSuperseded,
  supersededKey,
  SUPERSEDED_SPACE,
  fleetMarks,
} from "@coppice/storage/fleet";
import { SUPERSEDED } from "./committer.ts";

const PAGE_RECORDS = 100;

/** What the role does for the store. */
export interface StoreWriter {
  commit(commit: GroupCommit): Promise<void>;
  receipt(key: string, name: string): Promise<Uint8Array | undefined>;
  sync(): Promise<void>;
}

/** Lists no groups: they enter the directory when they are looked up. The node's record and secrets last as long as the process. */
export class FleetStore implements GroupStorage {
  /** The server replaces it by one that continues in later eras. */
  journal: SharedJournal;
  readonly losesSecrets = true;
  readonly #handle: SharedJournal;
  readonly #secrets = new Map<string, Uint8Array>();
  #record: NodeRecord | undefined;
  /** The fleet's id, once the store is open. */
  id = "";
  writer: StoreWriter = { commit: unavailable, receipt: unavailable, sync: unavailable };

  constructor(journal: SharedJournal) {
    this.journal = this.#handle = journal;
  }

  get marks(): ImportMarks {
    return fleetMarks(this.journal);
  }

  durability(): { readonly durable: boolean; readonly sync: boolean } {
    return { durable: true, sync: true };
  }

  async open(options?: { signal?: AbortSignal }): Promise<void> {
    this.id = (await this.journal.open(options)).id;
  }

  commit(commit: GroupCommit): Promise<void> {
    return this.writer.commit(commit);
  }

  readReceipt(id: GroupId, name: string): Promise<Uint8Array | undefined> {
    return this.writer.receipt(encodeGroupId(id), name);
  }

  sync(): Promise<void> {
    return this.writer.sync();
  }

  readonly load: () => Promise<never> = unavailable;
  readonly history: () => Promise<never> = unavailable;
  readonly row: () => Promise<never> = unavailable;

  async *listGroups(): AsyncGenerator<never> {}

  async *loadGroups(): AsyncGenerator<never> {}

  async *listJournalled(): AsyncGenerator<never> {}

  async *listSetAside({ id, signal }: { id?: GroupId; signal?: AbortSignal } = {}): AsyncGenerator<SetAsideState[]> {
    const prefix = id === undefined ? "" : SUPERSEDED_SPACE + encodeGroupId(id);
    for (let after: string | undefined = ""; after !== undefined;) {
      const page: readonly KeptRecord[] = await this.journal.listKept(SUPERSEDED, {
        prefix,
        after,
        limit: PAGE_RECORDS,
      });
      after = page[PAGE_RECORDS - 1]?.name;
      signal?.throwIfAborted();
      const states = page.flatMap(({ name, body }) => {
        try {
          return [decodeSuperseded(body, name)];
        } catch {
          // As in every store, a damaged state stays where it is.
          return [];
        }
      });
      if (states.length > 0) yield states;
    }
  }

  removeSetAside(id: GroupId, epoch: number, serial?: number): Promise<boolean> {
    return this.journal.removeKept(SUPERSEDED, supersededKey(encodeGroupId(id), epoch, serial));
  }

  async readNode(): Promise<NodeRecord | undefined> {
    return this.#record;
  }

  async writeNode(record: NodeRecord): Promise<void> {
    this.#record = record;
  }

  async readSecret(name: string): Promise<Uint8Array | undefined> {
    return this.#secrets.get(name);
  }

  async writeSecret(name: string, bytes: Uint8Array): Promise<void> {
    this.#secrets.set(name, bytes);
  }

  close(): Promise<void> {
    return this.#handle.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function unavailable(): Promise<never> {
  return Promise.reject(new StorageError("INVALID_OPTIONS", "a server of a fleet reads groups only through its node"));
}
