// Exports a running node: what its storage holds, and what is only in memory. It needs no write to succeed.
import type { VersionVector } from "@coppice/crdt";
import {
  type ExportOptions,
  type ExportSource,
  type GroupHistory,
  type GroupMeta,
  type GroupSnapshot,
  type UnstoredGroup,
  encodeGroupPrefix,
  exportWithUnstored,
} from "@coppice/storage";
import { abortable, checkAborted, nextTurn } from "@coppice/storage/basics";
import type { Core } from "../../core/core.ts";
import { type Group, emptyMeta } from "../../core/directory/group.ts";
import { type Run, decodeRuns, encodeRuns } from "../../core/events/run.ts";
import { arrivalOf } from "../../core/group/arrival.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import { type Steps, concatInSteps } from "../../core/steps.ts";
import type { Driver } from "../../node/driver.ts";
import type { NodeServices } from "./node-services.ts";

/** How long groups are copied in one turn of the event loop. */
const SLICE_MS = 10;

export type NodeExportOptions = Omit<ExportOptions, "id" | "resume">;

/** A loaded group at one moment. */
interface Copy {
  readonly key: string;
  readonly meta: GroupMeta;
  readonly degraded: boolean;
  /** Every event beyond `floor`. */
  readonly runs: readonly Run[];
  readonly floor: VersionVector;
  readonly arrivedAt: number | undefined;
  /** Holds at least the events up to `floor`; undefined if there are none. */
  readonly snapshot: GroupSnapshot | undefined;
}

export async function* exportNode(
  { role: { driver }, fleet }: NodeServices,
  storage: ExportSource,
  options: NodeExportOptions,
): AsyncGenerator<Uint8Array> {
  driver.checkOpen();
  await abortable(driver.committed(), options.signal);
  // In a fleet, only the database decides whether a write counts.
  const unstored = fleet === undefined ? await copyUnstored(driver, options) : [];
  yield* exportWithUnstored(storage, options, unstored);
}

/** Runs before the storage is read: a group that is unloaded in the meantime is then found there. */
async function copyUnstored(driver: Driver, { prefix, signal }: NodeExportOptions): Promise<UnstoredGroup[]> {
  const { core } = driver;
  const start = prefix === undefined ? "" : encodeGroupPrefix(prefix);
  const groups = [...core.active].filter((group) => group.key.startsWith(start) && isAheadOfStorage(core, group));
  const unstored: UnstoredGroup[] = [];
  let sliceAt = performance.now();
  for (const { key, engine } of groups) {
    if (engine === undefined) continue;
    const copy = await copyOf(engine, driver.options.now());
    unstored.push({ key, complete: (stored) => complete(copy, stored) });
    if (performance.now() - sliceAt < SLICE_MS) continue;
    await nextTurn();
    checkAborted(signal);
    driver.checkOpen();
    sliceAt = performance.now();
  }
  return unstored;
}

function isAheadOfStorage(core: Core, group: Group): boolean {
  if (group.isEmpty) return false;
  if (core.durabilityOf(group) === "snapshot") return group.engine?.version !== group.snapshotVersion;
  return core.role.unstored?.failed.has(group) === true;
}

async function copyOf(engine: GroupEngine, now: number): Promise<Copy> {
  // These make runs of the latest edits, which can raise the floor.
  engine.settleType();
  engine.runsSince(engine.vector);
  const { key, degraded, recent, time } = engine;
  const floor = recent.floor.clone();
  const runs = recent.since(floor) ?? [];
  const meta = engine.meta();
  const snapshot = floor.size === 0 ? undefined : await snapshotOf(engine);
  return { key, meta, degraded, runs, floor, arrivedAt: arrivalOf(time, now), snapshot };
}

async function snapshotOf(engine: GroupEngine): Promise<GroupSnapshot | undefined> {
  if (!engine.isLarge) return engine.snapshot();
  const meta = { ...engine.meta(), journalPosition: engine.position };
  return { ...meta, body: await inTurns(concatInSteps(await inTurns(engine.encodeInSteps()))) };
}

async function inTurns<Result>(steps: Steps<Result>): Promise<Result> {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value;
    await nextTurn();
  }
}

/** Continues the stored journal where it can, because that keeps the group's history. */
function complete(copy: Copy, stored: GroupHistory | undefined): GroupHistory {
  const { key, degraded, snapshot } = copy;
  const { id, type, epoch } = copy.meta;
  if (stored !== undefined && stored.meta.epoch > epoch) return stored;
  if (stored?.meta.epoch === epoch && vectorOf(stored).includes(copy.floor)) return withRuns(stored, copy);
  const meta = snapshot ?? emptyMeta(id, key, type, epoch);
  return withRuns({ meta, degraded, older: undefined, newest: snapshot, records: [] }, copy);
}

function withRuns(group: GroupHistory, { runs, arrivedAt, meta: { id, epoch } }: Copy): GroupHistory {
  const vector = vectorOf(group);
  const missing = runs.filter(({ actor, lastSeq }) => !vector.covers(actor, lastSeq));
  if (missing.length === 0) return group;
  const last = group.records.at(-1);
  const position = Math.max(last === undefined ? 0 : last.position + last.count, group.newest?.journalPosition ?? 0);
  const count = missing.reduce((sum, run) => sum + run.count, 0);
  const record = { id, epoch, position, count, bytes: encodeRuns(missing), arrivedAt };
  return { ...group, records: [...group.records, record] };
}

/** The events of a snapshot and its journal, up to each actor's first gap. */
function vectorOf({ meta, records }: GroupHistory): VersionVector {
  const vector = meta.vector.clone();
  for (const { actor, firstSeq, lastSeq } of records.flatMap(({ bytes }) => decodeRuns(bytes))) {
    const known = vector.get(actor);
    if (firstSeq <= known + 1 && lastSeq > known) vector.set(actor, lastSeq);
  }
  return vector;
}
