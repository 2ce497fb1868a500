// Proves that a backup can be used: restores it into a scratch directory, starts a node on that, and loads every group.
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import type { AnyCrdtType } from "@coppice/crdt";
import { ReplicationError, createNode } from "@coppice/replication";
import { formatGroupId } from "@coppice/storage";
import { makePrivateDirectory } from "@coppice/storage/private-file";
import { PLAIN_LAYOUT, createStorage } from "../layout.ts";
import { importDirectory } from "../offline.ts";
import { availableTypes } from "../types.ts";
import { readBackupFile } from "./location.ts";

export interface TrialReport {
  /** Without those that are deleted. */
  readonly groups: number;
  readonly events: number;
  /** Of the file. */
  readonly bytes: number;
}

export interface TrialOptions {
  /** Where the scratch directory is made; it is removed at the end. */
  readonly scratch: string;
  readonly signal: AbortSignal;
  /** The types of a program, beside the built-in ones. */
  readonly types?: readonly AnyCrdtType[];
  readonly onProgress?: (progress: { readonly groups: number }) => void;
}

/** Fails with `CORRUPT` for a damaged file, with `GROUP_DEGRADED` when a group in it does not load whole. */
export async function trialRestore(file: string, { scratch, types, ...options }: TrialOptions): Promise<TrialReport> {
  const { signal } = options;
  await makePrivateDirectory(scratch);
  const data = await mkdtemp(join(scratch, "coppice-trial-"));
  try {
    const { bytes } = await importDirectory(data, readBackupFile(file, signal), options);
    const storage = await createStorage(data, PLAIN_LAYOUT);
    await using node = await createNode({ types: await availableTypes(types), storage }, { signal });
    const { groups, events, failed, degraded } = await node.recover({ signal });
    const [first] = [...failed, ...degraded];
    if (first === undefined) return { groups, events, bytes };
    const count = `${failed.length + degraded.length} of ${groups} groups`;
    throw new ReplicationError(
      "GROUP_DEGRADED",
      `${count} in ${file} do not load completely, such as ${formatGroupId(first.id)}`,
    );
  } finally {
    await rm(data, { recursive: true, force: true, maxRetries: 3 });
  }
}
