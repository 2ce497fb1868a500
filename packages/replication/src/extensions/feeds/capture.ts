// Reads one group for a feed, as of one moment.
import type { VersionVector } from "@coppice/crdt";
import { decodeGroupKey } from "@coppice/storage";
import type { GroupEngine } from "../../core/group/engine.ts";
import type { Node } from "../../roles/member/node.ts";
import type { Driver } from "../../node/driver.ts";
import type { FeedChange, FeedRows, FeedSink } from "../../node/feed.ts";
import { activate } from "../../node/groups.ts";
import type { Pending } from "./backlog.ts";
import type { Ledger } from "./ledger.ts";
import type { FeedRecord, Rest } from "./records.ts";
import { hasSameRows } from "./row-summaries.ts";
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
  readonly change: Omit<FeedChange, "users" | "position">;
  readonly rows: FeedRows;
  /** The size of the change without its users. It is counted only until it exceeds a call. */
  readonly bytes: number;
  /** What the sink lacks. */
  readonly due: Omit<Rest, "version">;
  /** Whether an earlier delivery has left a rest. */
  readonly isUnfinished: boolean;
  /** Whether the sink is not expected to have any of its rows. */
  readonly isNew: boolean;
  readonly isSealed: boolean;
  /** Whether the keys that have changed since this capture can be named. */
  canContinue(): boolean;
  readonly vector: VersionVector | undefined;
  /** Whether the sink may lack this state. */
  readonly isNews: boolean;
  /** The doubts that its delivery ends. */
  readonly doubts: FeedRecord[];
}

/** Calls `read` while a group is loaded. Returns false for one that a member has stopped replicating. Rejects if it cannot be read. */
export function whileOpen(
  environment: FeedEnvironment,
  key: string,
  signal: AbortSignal,
  read: () => void,
): Promise<boolean> {
  const { driver, source, sink, node } = environment;
  return source.find(key, signal, async () => {
    const { groups, selection } = driver.core;
    const group = groups.get(key);
    if (group === undefined && selection.isPartial) return false;
    let replica: { close(): void } | undefined;
    try {
      if (group !== undefined && group.phase !== "deleted") {
        // Only a handle decrypts a group, or reports that it has another type.
        if (sink.type !== undefined && (sink.type.encryption !== undefined || sink.type.name !== group.typeName))
          replica = await node.open(group.id, sink.type, { signal });
        else if (group.phase !== "active") await activate(driver, group, signal);
      }
      read();
    } catch (error) {
      if (groups.get(key)?.phase !== "deleted") throw error;
      read();
    } finally {
      replica?.close();
    }
    return true;
  });
}

/** Call within {@link whileOpen}. The result does not keep the group in memory. */
export function capture({ driver, source, sink }: FeedEnvironment, ledger: Ledger, pending: Pending): Captured {
  const { key } = pending;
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
  const delivered = ledger.delivered.get(key);
  const rest = pending.rest ?? delivered?.rest;
  const changed = engine && changedKeys(engine, version, rest, delivered?.version ?? ABSENT);
  const isRefreshed = changed?.length === 0 && rest === undefined && doubts.length === 0;
  const isWhole = changed === undefined || doubts.length > 0 || (!sink.sweeps && lacksOnlySweep(rest));
  const named = new Set([...(changed ?? []), ...(rest?.keys ?? [])]);
  const refused = rest?.refused.filter((each) => !named.has(each)) ?? [];
  const due = { position: 0, ...rest, keys: [...named], refused, ...(isWhole && { from: "" }) };
  const id = group?.id ?? decodeGroupKey(key);
  const change = { group: id, epoch, version, keys: isWhole ? undefined : due.keys, isDeletion: engine === undefined };
  const content = engine && {
    type: engine.type,
    state: engine.state,
    isReadable: !engine.hasUnknownType && engine.typeName !== "sealed",
  };
  if (group !== undefined && due.from !== undefined && (sink.isWebhook || sink.type !== undefined))
    driver.core.table.admission?.checkValue(group);
  const rows = sink.read({ group: id, keys: due.from === undefined ? [...named, ...refused] : undefined }, content);
  return {
    ...source.mark(key),
    key,
    change,
    rows,
    bytes: bytesOf(rows, sink.bytesMax),
    due: isWhole && rows.keys.length === 0 ? { ...due, keys: [], refused: [] } : due,
    vector: engine?.vector.clone(),
    isNews: doubts.length > 0 || (version !== (delivered?.version ?? ABSENT) && !isRefreshed),
    isUnfinished: rest !== undefined,
    isNew: delivered === undefined && doubts.length === 0 && ledger.staleBelow === undefined,
    isSealed: group?.typeName === "sealed",
    canContinue: () => {
      const current = driver.core.groups.get(key)?.engine;
      return current !== undefined && keysSince(current, version) !== undefined;
    },
    doubts,
  };
}

function changedKeys(
  engine: GroupEngine,
  version: string,
  rest: Rest | undefined,
  delivered: string,
): string[] | undefined {
  // This also lets an encrypted group continue, whose events name no keys.
  if (rest?.version === version) return [];
  const since = rest?.version ?? delivered;
  return keysSince(engine, since) ?? (hasSameRows(engine, version, since) ? [] : undefined);
}

function lacksOnlySweep(rest: Rest | undefined): boolean {
  return rest?.sweepBelow !== undefined && rest.from === undefined && rest.keys.length + rest.refused.length === 0;
}

function bytesOf(rows: FeedRows, bytesMax: number): number {
  let bytes = rows.baseBytes;
  for (const key of rows.keys) if ((bytes += rows.bytesOf(key)) > bytesMax) break;
  return bytes;
}
