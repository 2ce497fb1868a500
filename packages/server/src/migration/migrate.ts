// Moves a stopped node to another storage engine, with its identity, journals and all. The former storage is only read.
import { USAGE_SECRETS, ringSecrets } from "@coppice/replication/internal";
import { resolve } from "node:path";
import { type StorageBackend, StorageError } from "@coppice/storage";
import { type StorageTarget, resolveStorage } from "@coppice/storage/registry";
import {
  type Layout,
  homeOf,
  isInDirectory,
  isSameStorage,
  nameOf,
  readTarget,
  targetsOf,
  writeLayout,
} from "../daemon/layout.ts";
import { checkDirectory, existingLayout } from "../daemon/offline.ts";
import { invalidOptions as invalid } from "../error.ts";
import { type CopyOptions, type CopyProgress, clear, contentHash, copyBackend, isEmpty } from "./copy-backend.ts";
import { type Move, afterMoves, readMoves, writeMoves } from "./moves.ts";

export interface MigrateOptions extends CopyOptions {
  /** The URI of the new storage. */
  readonly to: string;
  /** Moves this domain's own storage instead of the node's. */
  readonly domain?: string | undefined;
}

export interface MigrationReport extends CopyProgress {
  readonly from: string;
  readonly to: string;
}

/** What a node keeps beside keys and logs. Backends cannot list their secrets. */
export const SECRETS: readonly string[] = [
  "former-states",
  "identity",
  "known-members",
  "first-copy",
  "levels",
  "lineage",
  "outbox",
  "pairing",
  "pins",
  "rings",
  "shares",
  ...USAGE_SECRETS,
];

/**
 * Can be interrupted and run again. Fails with `LOCKED` while the node runs, `CORRUPT` where its storage is damaged,
 * `EXISTS` where the new one is not empty.
 */
export async function migrate(data: string, options: MigrateOptions): Promise<MigrationReport> {
  const { signal } = options;
  const known = await readMoves(data);
  const layout = afterMoves(data, await existingLayout(data), known);
  const [from, to] = [sourceOf(data, layout, options.domain), destinationOf(data, layout, options.to)];
  await using source = await resolveStorage(from);
  await using destination = await resolveStorage(to);
  if (!destination.capabilities.durable) throw invalid(`${destination.name} is not durable`);
  if ((await checkDirectory(data, { signal })).damaged > 0) {
    throw new StorageError("CORRUPT", `${data} has damaged records: run "coppice repair" first`);
  }
  await source.open({ signal });
  await destination.open({ signal });
  const begun = known.find((move) => !move.isDone && isSameStorage(move.to, to));
  const others = known.filter((move) => move !== begun);
  if (await isOfAnotherNode(source, destination)) throw taken(destination);
  if (!(await isEmpty(destination, signal))) {
    if (begun === undefined) throw taken(destination);
    // A node that has a domain there leaves no identity.
    if (begun.hashes?.includes(await contentHash(destination, signal)) !== true) {
      const advice = "empty it yourself if no other node uses it, or name another storage";
      throw new StorageError("EXISTS", `${destination.name} has changed since the interrupted move: ${advice}`);
    }
    await clear(destination);
  }
  const copied = await copyBackend(source, destination, options, (hashes) =>
    writeMoves(data, [...others, { from, to, isDone: false, hashes }]),
  );
  await destination.inventory?.replace((await source.inventory?.read()) ?? "");
  for (const name of [...SECRETS, ...(await ringSecrets(source))]) {
    const secret = await source.readSecret(name);
    if (secret !== undefined) await destination.writeSecret(name, secret);
  }
  const moves = withMove(others, from, to);
  await writeMoves(data, moves);
  await writeLayout(data, afterMoves(data, layout, moves));
  return { from: source.name, to: destination.name, ...copied };
}

function sourceOf(data: string, layout: Layout, domain: string | undefined): StorageTarget {
  const source = domain === undefined ? homeOf(data, layout) : layout.domains.get(domain)?.storage;
  if (source !== undefined) return source;
  throw invalid(`the domain ${domain} has no storage of its own: without --domain, it moves with the node's`);
}

function destinationOf(data: string, layout: Layout, text: string): StorageTarget {
  const to = readTarget(text, "--to", resolve(data));
  for (const used of targetsOf(data, layout)) {
    if (isSameStorage(used, to)) throw invalid(`the node already uses ${nameOf(to)}`);
    if (!isInDirectory(to) || used.location !== to.location) continue;
    const example = `${to.scheme}:${resolve(data, `${to.scheme}-store`)}`;
    throw invalid(`${nameOf(used)} is in that directory: give the new storage its own, such as ${example}`);
  }
  return to;
}

/** A directory may look empty to this engine, and hold a node that uses another. */
async function isOfAnotherNode(source: StorageBackend, destination: StorageBackend): Promise<boolean> {
  const [ours, theirs] = await Promise.all([source.readSecret("identity"), destination.readSecret("identity")]);
  return theirs !== undefined && (ours === undefined || Buffer.compare(ours, theirs) !== 0);
}

/** Earlier moves lead on to the newest place, and none leads away from it. */
function withMove(earlier: readonly Move[], from: StorageTarget, to: StorageTarget): readonly Move[] {
  const kept = earlier.filter((move) => !isSameStorage(move.from, to));
  return [...kept.map((move) => (isSameStorage(move.to, from) ? { ...move, to } : move)), { from, to, isDone: true }];
}

function taken({ name }: StorageBackend): StorageError {
  return new StorageError("EXISTS", `${name} holds data already: name an empty storage`);
}
