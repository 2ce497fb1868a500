// The records of an access world: who wrote what, and what the members have taken and stored.
import { type Actor, type VersionVector, actorNode } from "@coppice/crdt";
import { nodeBytes } from "@coppice/replication/testing";
import type { Content, Operation } from "./content.ts";
import type { ModelStore } from "./model-store.ts";
import type { Verdicts } from "./verdicts.ts";

/** The clients. The last one is hostile. */
export const CLIENTS = ["ann", "bob", "mal"] as const;
const CLIENT_OF_NODE = new Map(CLIENTS.map((name) => [Buffer.from(nodeBytes(name)).toString("hex"), name]));

export function clientOf(actor: Actor): string | undefined {
  return CLIENT_OF_NODE.get(actorNode(actor));
}

export interface EventId {
  readonly actor: Actor;
  readonly seq: number;
}

export interface Write extends Operation {
  readonly author: string;
  /** Undefined for a member. */
  user: string | undefined;
  readonly key: string;
  readonly epoch: number;
  /** When it was made by the true clock, and by the time of its event, in Unix milliseconds. */
  readonly trueMs: number;
  readonly stampMs: number;
  /** What the writer had before it; within a batch, `seen` is the value before the batch. */
  readonly past: VersionVector;
  readonly seen: Content;
  /** The original event, then those that a rebase has made of it. */
  readonly events: EventId[];
  /** What its server had stored when a rebased copy was first sent. */
  base?: VersionVector | undefined;
  /** Whether it was rebased after a server had confirmed it. */
  wasLost?: boolean | undefined;
}

export class Ledger {
  /** Of a world whose members have checks. */
  verdicts: Verdicts | undefined;
  /** Whether the world has one member, which announces the feature `sole`. */
  isSole = false;
  readonly writes: Write[] = [];
  /** What any member has taken of clients, by key, epoch and actor. The first that takes something answers for it. */
  readonly taken: Map<string, number> = new Map();
  /** The highest epoch that any member has entered, by key. */
  readonly epochs: Map<string, number> = new Map();
  /** Actors of which no event may ever count, and why. */
  readonly forged: Map<Actor, string> = new Map();
  /** The present store of each member. */
  readonly stores: Map<string, ModelStore> = new Map();
  /** The client that has deleted a group, by key, epoch of the tombstone, and client. */
  readonly deletions: Set<string> = new Set();
  /** What has been in any member's store, whether or not a restore has removed it since. */
  readonly #everStored = new Map<string, number>();

  /** A member has written to its store. */
  committed(store: ModelStore): void {
    const raise = (name: string, to: number): unknown =>
      this.#everStored.set(name, Math.max(to, this.#everStored.get(name) ?? 0));
    for (const [key, { row, vector }] of store.groups) {
      raise(key, row.epoch);
      for (const [actor, seq] of vector) raise(key + row.epoch + actor, seq);
    }
  }

  /** Whether a member's store holds an event now, or a later epoch that supersedes it. */
  isStored(key: string, epoch: number, { actor, seq }: EventId): boolean {
    return [...this.stores.values()].some(
      (store) => store.epochOf(key) > epoch || store.vectorOf(key, epoch).get(actor) >= seq,
    );
  }

  wasStored(key: string, epoch: number, { actor, seq }: EventId): boolean {
    return (this.#everStored.get(key + epoch + actor) ?? 0) >= seq;
  }

  /** Whether a member has applied an event, stored or not. */
  wasTaken(key: string, epoch: number, { actor, seq }: EventId): boolean {
    return (this.taken.get(key + epoch + actor) ?? 0) >= seq;
  }

  highestStoredEpoch(key: string): number {
    return this.#everStored.get(key) ?? 1;
  }
}
