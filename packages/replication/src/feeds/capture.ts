// Reads one group for a feed, as of one moment.
import type { VersionVector } from "@coppice/crdt";
import { decodeGroupKey } from "@coppice/storage";
import type { Node } from "../member/node.ts";
import type { Driver } from "../node/driver.ts";
import type { FeedChange, FeedSink } from "../node/feed.ts";
import { activate } from "../node/groups.ts";
import type { Ledger } from "./ledger.ts";
import type { FeedRecord } from "./records.ts";
import type { FeedSource } from "./source.ts";
import { ABSENT, epochOf, keysSince, versionOf } from "./versions.ts";

export interface FeedEnvironment {
  readonly name: string;
  readonly sink: FeedSink;
  readonly node: Node;
  readonly driver: Driver;
  readonly source: FeedSource;
}

export interface Captured extends ReturnType<FeedSource["mark"]> {
  readonly key: string;
  readonly change: Omit<FeedChange, "users">;
  readonly complete: ReturnType<FeedSink["read"]>;
  readonly vector: VersionVector | undefined;
  /** Whether the sink may lack this state. */
  readonly isNews: boolean;
  /** The doubts that its delivery ends. */
  readonly doubts: FeedRecord[];
}

/** Undefined for a group that a member has stopped replicating. Rejects if the group cannot be read. */
export function capture(
  environment: FeedEnvironment,
  ledger: Ledger,
  key: string,
  signal: AbortSignal,
): Promise<Captured | undefined> {
  const { driver, source, sink, node } = environment;
  return source.find(key, signal, async () => {
    const { groups, selection } = driver.core;
    const group = groups.get(key);
    if (group === undefined && selection.isPartial) return undefined;
    if (group === undefined || group.phase === "deleted") return read(environment, ledger, key);
    let replica: { close(): void } | undefined;
    try {
      // Only a handle decrypts a group, or reports that it has another type.
      if (sink.type !== undefined && (sink.type.encryption !== undefined || sink.type.name !== group.typeName))
        replica = await node.open(group.id, sink.type, { signal });
      else if (group.phase !== "active") await activate(driver, group, signal);
      return read(environment, ledger, key);
    } catch (error) {
      if (groups.get(key)?.phase === "deleted") return read(environment, ledger, key);
      throw error;
    } finally {
      replica?.close();
    }
  });
}

function read({ driver, source, sink }: FeedEnvironment, ledger: Ledger, key: string): Captured {
  const group = driver.core.groups.get(key);
  if (group !== undefined && group.engine === undefined && group.phase !== "deleted" && group.isStored)
    throw new Error("it was unloaded while it was read");
  // The sink may have the only copy.
  if (group?.isDegraded === true && group.isEmpty)
    throw new Error("its content was lost in storage; restore or delete it");
  group?.engine?.settleType();
  const [epoch, version] = [epochOf(group), versionOf(group)];
  const engine = epoch % 2 === 1 ? group?.engine : undefined;
  const doubts = [...(ledger.doubts.get(key)?.values() ?? [])];
  const former = ledger.delivered.get(key)?.version ?? ABSENT;
  const keys = engine === undefined || doubts.length > 0 ? undefined : keysSince(engine, former);
  const id = group?.id ?? decodeGroupKey(key);
  const change = { group: id, epoch, version, position: ledger.nextPosition(), keys, isDeletion: engine === undefined };
  const content = engine && {
    type: engine.type,
    state: engine.state,
    isReadable: !engine.hasUnknownType && engine.typeName !== "sealed",
  };
  const { head, holds } = source.mark(key);
  const isNews = doubts.length > 0 || version !== former;
  return {
    key,
    change,
    complete: sink.read(change, content),
    vector: engine?.vector.clone(),
    isNews,
    doubts,
    head,
    holds,
  };
}
