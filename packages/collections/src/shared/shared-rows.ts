import { join, locationOf, share, type Sharing, storageAt } from "#sharing";
import type { Value } from "@coppice/crdt";
import { type BaseNode, ReplicationError, createNode } from "@coppice/replication";
import { StorageError } from "@coppice/storage";
import type { StorageTarget } from "@coppice/storage/registry";
import { backoffMs } from "@coppice/storage/basics";
import { CollectionError } from "../error.ts";
import { LocalService } from "./local-service.ts";
import { LinkLost, type RowOperation, type RowService } from "./row-service.ts";

/** How long to try for data that another process has open without serving it. */
const LOCKED_MS = 10_000;
const RETRY_MS = 30;

/** Operations that may be carried out twice: who sends them again gets the same in the end. */
const REPEATABLE: ReadonlySet<RowOperation> = new Set(["get", "put", "save", "delete", "scan", "size", "sync"]);

const WRITING: ReadonlySet<RowOperation> = new Set(["put", "save", "swap", "delete"]);

/** Options for the storage of a map or a model. */
export interface StoreOptions {
  /**
   * With `log`, a write does not wait for the disk, and a power cut can undo it until `sync()`. It applies only while this handle has the
   * storage open itself, and not through another handle or process. Not for a node, which has its own. Default `sync`.
   */
  readonly durability?: "sync" | "log";
}

/** Where the rows are: in this process, which may serve others, or in one that does. */
interface Place {
  readonly service: RowService;
  readonly sharing: Sharing | undefined;
}

/** The calls that were made between two calls of `answered`. */
interface Batch {
  unanswered: number;
  onAnswered?: () => void;
}

export function closedError(): CollectionError {
  return new CollectionError("CLOSED", "this map or model is closed");
}

/** The rows of one storage, whichever process of this machine has it open at the time. */
export class SharedRows {
  readonly #target: string | StorageTarget;
  readonly #node: BaseNode | undefined;
  readonly #durability: "sync" | "log";
  #place: Promise<Place> | undefined;
  #closing: Promise<void> | undefined;
  #batch: Batch = { unanswered: 0 };
  #answered: Promise<void> = Promise.resolve();

  /** @param target a storage by its URI, directory or options, or a node that runs already */
  constructor(target: string | StorageTarget | BaseNode, { durability }: StoreOptions = {}) {
    if (durability !== undefined && durability !== "sync" && durability !== "log")
      throw invalid(`durability must be "sync" or "log", not ${JSON.stringify(durability)}`);
    if (durability !== undefined && isNode(target))
      throw invalid("a node has its own durability: set the option there");
    this.#durability = durability ?? "sync";
    this.#target = isNode(target) ? "" : target;
    this.#node = isNode(target) ? target : undefined;
  }

  /** Finds the rows. Rejects as `createNode` does, with `LOCKED` when the process that has them open does not serve them. */
  async open(): Promise<void> {
    await this.#current();
  }

  #current(): Promise<Place> {
    if (this.#place === undefined) {
      const place = this.#find();
      this.#place = place;
      place.catch(() => this.#forget(place));
    }
    return this.#place;
  }

  #forget(place: Promise<Place>): void {
    if (this.#place === place) this.#place = undefined;
  }

  async #find(): Promise<Place> {
    if (this.#node !== undefined) return { service: new LocalService(this.#node, false), sharing: undefined };
    const location = locationOf(this.#target);
    for (const end = performance.now() + LOCKED_MS; ; await pause()) {
      const other = await join(location);
      if (other !== undefined) return { service: other, sharing: undefined };
      try {
        return await this.#own(location);
      } catch (error) {
        const isLocked = error instanceof StorageError && error.code === "LOCKED";
        if (!isLocked || performance.now() > end) throw error;
      }
    }
  }

  /** Opens the storage in this process, for the others, too. */
  async #own(location: string): Promise<Place> {
    const node = await createNode({ storage: await storageAt(this.#target), durability: this.#durability });
    const service = new LocalService(node, true);
    try {
      return { service, sharing: await share(location, this.#durability === "sync" ? service : syncing(service)) };
    } catch (error) {
      await node.close();
      throw error;
    }
  }

  /** Carries out an operation, wherever the rows are. Rejects with `CLOSED`, `OUTCOME_UNKNOWN`, and as the operation does. */
  async call(table: string, operation: RowOperation, args: readonly Value[]): Promise<readonly Value[]> {
    if (this.#closing !== undefined) throw closedError();
    const batch = this.#batch;
    batch.unanswered++;
    try {
      return await this.#send(table, operation, args);
    } finally {
      if (--batch.unanswered === 0) batch.onAnswered?.();
    }
  }

  /** Resolves once the calls made so far have ended, however many follow. */
  answered(): Promise<void> {
    const [batch, earlier] = [this.#batch, this.#answered];
    if (batch.unanswered === 0) return earlier;
    this.#batch = { unanswered: 0 };
    return (this.#answered = new Promise((resolve) => (batch.onAnswered = () => resolve(earlier))));
  }

  async #send(table: string, operation: RowOperation, args: readonly Value[]): Promise<readonly Value[]> {
    for (;;) {
      const finding = this.#current();
      const { service } = await finding;
      try {
        return await service.call(table, operation, args);
      } catch (error) {
        if (!(error instanceof LinkLost)) throw error;
        this.#forget(finding);
        if (!error.mayBeDone || REPEATABLE.has(operation)) continue;
        const message =
          "the process that owned the storage exited before it responded: the update may have been applied";
        throw new CollectionError("OUTCOME_UNKNOWN", message, { cause: error });
      }
    }
  }

  /** Idempotent. What was asked before is answered. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    await this.answered();
    const place = await this.#place?.catch(() => undefined);
    if (place === undefined) return;
    const { service, sharing } = place;
    await sharing?.close();
    try {
      await service.close();
    } finally {
      sharing?.end();
    }
  }
}

/** Syncs after each write. The other processes have not chosen the owner's durability. */
function syncing(service: RowService): RowService {
  return {
    async call(table, operation, args) {
      const result = await service.call(table, operation, args);
      if (WRITING.has(operation) || (operation === "sync" && args[0] === true)) await service.call(table, "sync", []);
      return result;
    },
    close: () => service.close(),
  };
}

function invalid(message: string): ReplicationError {
  return new ReplicationError("INVALID_OPTIONS", message);
}

function isNode(target: string | StorageTarget | BaseNode): target is BaseNode {
  return typeof (target as Partial<BaseNode> | undefined)?.group === "function";
}

function pause(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, backoffMs(0, RETRY_MS, RETRY_MS)));
}
