// Large groups of each kind of type, and a disk that counts what is written to it.
import { type AnyCrdtType, type MutatorOf, lwwMap } from "@coppice/crdt";
import { automergeDoc } from "@coppice/crdt/automerge";
import { yjsDoc } from "@coppice/crdt/yjs";
import type { SimulatedDisk } from "@coppice/storage/testing";
import { createHash } from "node:crypto";
import type { BaseNode } from "./base-node.ts";

export const ID = ["notes", "large"];
/** Nothing happens periodically, so byte counts do not depend on the speed of the machine. */
export const UNTIMED = { heartbeatMs: 3_600_000, syncIntervalMs: 3_600_000 };

export interface Kind {
  readonly type: AnyCrdtType;
  set(mutator: unknown, entries: readonly (readonly [string, Uint8Array])[]): void;
  keys(value: unknown): string[];
}

const [map, yjs, automerge] = [lwwMap<Uint8Array>(), yjsDoc({ map: "map" }), automergeDoc()];

export const KINDS: Readonly<Record<"map" | "yjs" | "automerge", Kind>> = {
  map: {
    type: map,
    set: (mutator, entries) => entries.forEach(([key, value]) => (mutator as MutatorOf<typeof map>).set(key, value)),
    keys: (value) => Object.keys(value as object),
  },
  yjs: {
    type: yjs,
    set(mutator, entries) {
      const { doc } = mutator as MutatorOf<typeof yjs>;
      doc.transact(() => entries.forEach(([key, value]) => doc.getMap("map").set(key, value)));
    },
    keys: (value) => Object.keys((value as { map: object }).map),
  },
  automerge: {
    type: automerge,
    set: (mutator, entries) =>
      void (mutator as MutatorOf<typeof automerge>).change((doc) => {
        for (const [key, value] of entries) doc[key] = value;
      }),
    keys: (value) => Object.keys(value as object),
  },
};

/** Bytes that do not compress. */
export function noise(seed: string, outputLength: number): Uint8Array {
  return new Uint8Array(createHash("shake128", { outputLength }).update(seed).digest());
}

/** Writes about 100 kB in 800 keys. */
export async function fill(node: BaseNode, kind: Kind): Promise<void> {
  using replica = await node.open(ID, kind.type);
  const keys = Array.from({ length: 800 }, (_, index) => Buffer.from(noise(String(index), 8)).toString("hex"));
  const entries = keys.map((key) => [key, noise(key, 110)] as const);
  await replica.mutate((mutator) => kind.set(mutator, entries));
}

/** Writes the keys `name0`, `name1` and so on, each of 110 bytes and in a commit of its own. */
export async function edit(node: BaseNode, kind: Kind, name: string, count: number): Promise<void> {
  using replica = await node.open(ID, kind.type);
  for (let index = 0; index < count; index++)
    await replica.mutate((mutator) => kind.set(mutator, [[name + index, noise(name + index, 110)]]));
}

export async function keysOf(node: BaseNode, kind: Kind): Promise<string[]> {
  using replica = await node.open(ID, kind.type);
  return kind.keys(replica.value());
}

/** Returns a function that says how many bytes were written to the disk since this call. */
export function meter(disk: SimulatedDisk): (counts?: (key: string) => boolean) => number {
  const start = disk.history.length;
  return (counts = () => true) =>
    disk.history
      .slice(start)
      .flatMap(({ ops }) => ops)
      .filter((op) => counts("key" in op ? op.key : ""))
      .reduce((sum, op) => sum + ("key" in op ? op.key : op.log).length + ("value" in op ? op.value.length : 0), 0);
}
