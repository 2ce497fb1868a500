// What a repeated import makes of a group that a node has changed since the first attempt.
import type { VersionVector } from "@coppice/crdt";
import { decodeGroupKey } from "../group-id.ts";
import { unpackBody } from "../store/formats/packed-body.ts";
import type { Digest, GroupCommit, GroupMeta, GroupSnapshot, StoredGroup } from "../store/storage-types.ts";
import type { Block, BlockRecord } from "./export-format.ts";
import type { ImportMark } from "../store/import-marks.ts";

type GroupBlock = Extract<Block, { kind: "group" }>;

/** @internal What only the replication knows of stored groups. */
export interface ContentRules {
  digest(meta: Omit<GroupMeta, "digest">): Digest;
  vectorAfter(base: VersionVector, records: readonly BlockRecord[]): VersionVector;
  /** Undefined without the code of their type. Absent if the storage cannot replace a group within its epoch. */
  readonly join?: ((ours: GroupSnapshot, theirs: GroupSnapshot) => GroupSnapshot | undefined) | undefined;
}

/**
 * Returns "present" if the stored group has all events of the block, a commit that holds the events of both, or undefined
 * for a conflict. A storage that had groups before the first attempt may hold what the operator wants to replace, so
 * there only the same events count.
 */
export async function reconcile(
  stored: StoredGroup,
  block: GroupBlock,
  { mark, contents, isRenewed }: { mark: ImportMark; contents: ContentRules; isRenewed: boolean },
): Promise<"present" | GroupCommit | undefined> {
  const { row } = stored;
  if (row.type !== block.meta.type || row.degraded) return undefined;
  const ours = contents.vectorAfter(row.vector, stored.records);
  const theirs = contents.vectorAfter(block.meta.vector, block.records);
  // The first attempt may have restored another time.
  if (isRenewed)
    return row.epoch >= mark.epoch && row.epoch > block.meta.epoch && ours.equals(theirs) ? "present" : undefined;
  if (!mark.wasEmpty) return row.epoch === block.meta.epoch && ours.equals(theirs) ? "present" : undefined;
  if (row.epoch === block.meta.epoch && ours.includes(theirs)) return "present";
  return await joinedCommit(stored, block, contents);
}

/** A load skips the events of a record that the snapshot or an earlier record has. */
async function joinedCommit(
  stored: StoredGroup,
  block: GroupBlock,
  { join, digest }: ContentRules,
): Promise<GroupCommit | undefined> {
  if (join === undefined) return undefined;
  const [id, { epoch }, ours] = [decodeGroupKey(block.key), block.meta, stored.snapshot];
  const theirs = block.body && { ...block.meta, id, journalPosition: 0, body: await unpackBody(block.body) };
  const base = ours && theirs ? join(ours, theirs) : (ours ?? theirs);
  if (ours && base === undefined) return undefined;
  const { type, vector, frontier, time } = base ?? block.meta;
  const facts = { id, epoch, type, vector, frontier, time };
  const meta = { ...facts, digest: digest(facts) };
  let next = 0;
  const records = [...block.records, ...stored.records].map(({ count, bytes, arrivedAt }) => {
    next += count;
    return { id, epoch, position: next - count, count, bytes, arrivedAt };
  });
  const snapshots = base === undefined ? [] : [{ ...meta, journalPosition: 0, body: base.body }];
  return { forgotten: [id], created: [meta], records, snapshots };
}
