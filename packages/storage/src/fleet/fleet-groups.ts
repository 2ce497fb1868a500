// Presents the journal of a fleet to `exportGroups` and `importGroups` as a storage. Servers may run meanwhile.
import { VersionVector } from "@coppice/crdt";
import { concat } from "uint8arrays/concat";
import { CommitQueue } from "../backends/commit-queue.ts";
import { StorageError, orDamaged } from "../error.ts";
import { type GroupId, decodeGroupKey, encodeGroupId, encodeGroupPrefix, formatGroupId } from "../group-id.ts";
import { corruption } from "../store/group-reader.ts";
import type { Digest, GroupCommit, GroupMeta, GroupSnapshot, StoredGroup } from "../store/storage-types.ts";
import type { ExportSource } from "../transfer/export-contents.ts";
import type { ImportTarget } from "../transfer/import.ts";
import { fleetMarks } from "./fleet-marks.ts";
import { rowPages } from "./pages.ts";
import type { SharedGroup, SharedJournal, SharedPart } from "./shared-journal.ts";
import { decodeSharedEntry, decodeSharedSnapshot, encodeSharedEntry, encodeSharedSnapshot } from "./shared-records.ts";

/** Groups that are read at once, with their contents. */
export const READ_GROUPS = 64;

type DigestOf = (meta: Omit<GroupMeta, "digest">) => Digest;

/** `journal` is open. `digestOf` is needed because a fleet stores no digest of a group without a snapshot. */
export function fleetGroups(journal: SharedJournal, digestOf: DigestOf): ExportSource & ImportTarget {
  const appends = new CommitQueue<SharedPart>(async (parts) => {
    const heads = await journal.append({ parts });
    return parts.map(({ key }) => (heads.has(key) ? undefined : writtenMeanwhile(key)));
  });
  const read = async (keys: readonly string[]): Promise<StoredGroup[]> => {
    const groups = await journal.read(keys.map((key) => ({ key, after: -1 })));
    const sorted = groups.toSorted((a, b) => (a.key < b.key ? -1 : 1));
    return await Promise.all(sorted.map((group) => storedGroup(journal, group, digestOf)));
  };
  const find = async (id: GroupId): Promise<StoredGroup | undefined> => (await read([encodeGroupId(id)]))[0];
  return {
    row: async (id) => (await find(id))?.row,
    load: (id) => find(id).then((group) => (group !== undefined && group.row.epoch % 2 === 1 ? group : undefined)),
    // Entries have no event numbers by which to place the older snapshot among them.
    history: async () => undefined,
    async *loadGroups({ prefix, deleted = false, signal } = {}) {
      const start = prefix === undefined ? undefined : encodeGroupPrefix(prefix);
      for await (const rows of rowPages(journal, { prefix: start, limit: READ_GROUPS, signal })) {
        yield (await read(rows.map(({ key }) => key))).filter(({ row }) => deleted || row.epoch % 2 === 1);
      }
    },
    commit: async (commit) => await appends.add(await partOf(commit)),
    sync: async () => {},
    marks: fleetMarks(journal),
  };
}

function writtenMeanwhile(key: string): StorageError {
  const id = formatGroupId(decodeGroupKey(key));
  return new StorageError("EXISTS", `${id} was written during the import: stop the servers, or run the import again`);
}

/** An import commits one whole group at a time. Runs can be concatenated. */
async function partOf({ created, deletions, records = [], snapshots }: GroupCommit): Promise<SharedPart> {
  const meta = created?.[0] ?? deletions?.[0];
  if (meta === undefined) throw new TypeError("a commit of an import creates or deletes a group");
  const place = { key: encodeGroupId(meta.id), epoch: meta.epoch };
  const count = records.reduce((sum, record) => sum + record.count, 0);
  const bytes = concat(records.map((record) => record.bytes));
  return {
    ...place,
    type: meta.type,
    entry: count === 0 ? undefined : encodeSharedEntry(place, { count, bytes }),
    snapshot: snapshots?.[0] && (await encodeSharedSnapshot(place.key, snapshots[0])),
  };
}

/** After damage it uses the older snapshot. A group that still lacks something is marked as degraded. */
async function storedGroup(journal: SharedJournal, newest: SharedGroup, digestOf: DigestOf): Promise<StoredGroup> {
  let [group, snapshot] = [newest, await snapshotOf(newest)];
  if (snapshot === "damaged") {
    group = (await journal.read([{ key: newest.key, after: -1, older: true }]))[0] ?? newest;
    snapshot = await snapshotOf(group);
  }
  const { key, type, epoch, entries } = group;
  const id = decodeGroupKey(key);
  const whole = entries.flatMap((entry) => orDamaged(() => decodeSharedEntry(group, entry)) ?? []);
  let nextPosition = 0;
  const records = whole.map(({ count, bytes }) => {
    nextPosition += count;
    return { id, epoch, position: nextPosition - count, count, bytes };
  });
  const degraded = snapshot === "damaged" || whole.length < entries.length;
  if (snapshot === "damaged") snapshot = undefined;
  const empty = { id, type, epoch, vector: new VersionVector(), frontier: [], time: 0 };
  const meta = snapshot ?? { ...empty, digest: digestOf(empty) };
  const row = { ...meta, key, snapshotBytes: snapshot?.body.length ?? 0, snapshotAt: 0, journalPosition: 0, degraded };
  return { row, snapshot, records, nextPosition, damage: [] };
}

async function snapshotOf(group: SharedGroup): Promise<GroupSnapshot | "damaged" | undefined> {
  try {
    return group.snapshot && (await decodeSharedSnapshot(group, group.snapshot));
  } catch (error) {
    corruption(error);
    return "damaged";
  }
}
