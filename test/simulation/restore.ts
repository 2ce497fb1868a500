// The fault `restore`: an operator returns one group to an earlier time on one machine, while all others keep writing.
import { VersionVector } from "@coppice/crdt";
import { digestOf, planRestore, restoreAt } from "@coppice/replication";
import { decodeRuns } from "@coppice/replication/testing";
import { type GroupStorage, createGroupStore, exportGroups, importGroups } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import type { Machine } from "./machine.ts";
import { Guarantees, type Holding, missing } from "./oracles/guarantees.ts";
import type { Fault } from "./plan.ts";
import { WORLD_EPOCH_MS } from "./process.ts";
import type { Random } from "./random.ts";
import type { World, WorldGroup } from "./world.ts";

/** Runs last seconds, so the operator's clock jumps by this much from one restore to the next. */
const RESTORES_APART_MS = 100_000;
/** A write that was stored this long before the chosen time must be restored. */
const MARGIN_MS = 101;
const END_OF_TIME_MS = Date.UTC(2080, 0);

/** A time to return to, by the machine's clock, and what its disk held by then. */
interface Target {
  readonly atMs: number;
  readonly held: Holding | undefined;
}

/** Stops a machine and restores a group from its disk, onto that disk or a new one. False if the disk cannot be trusted. */
export function restore(world: World, fault: Fault, machine: Machine, random: Random): boolean {
  const { faults } = machine.disk;
  if (machine.isRotten || machine.plan.selects === true) return false;
  if (faults.fail !== undefined || Number.isFinite(faults.bytesMax ?? Number.POSITIVE_INFINITY)) return false;
  const group = random.pick(world.groups);
  const image = machine.image(fault.b);
  const isPast = image?.source === machine.disk && world.plan.faults.every(({ kind }) => !kind.startsWith("clock"));
  const takenAtMs = image?.takenAtMs ?? 0;
  const target = {
    atMs: WORLD_EPOCH_MS + Math.ceil(takenAtMs * machine.plan.clockRate + machine.skewMs) + MARGIN_MS,
    held: isPast ? image.guarantees.written.get(group.key) : undefined,
  };
  world.kill(machine, false);
  world.interlude(restoreGroup(world, machine, group, target, fault.amount < 0.3));
  return true;
}

async function restoreGroup(
  world: World,
  machine: Machine,
  { id, key }: WorldGroup,
  { atMs, held }: Target,
  isNewDisk: boolean,
): Promise<void> {
  await using source = createGroupStore(machine.disk.clone().backend());
  await source.open();
  const former = await source.row(id);
  if (former === undefined || former.epoch % 2 === 0 || former.degraded) return;
  const backup = (): AsyncIterable<Uint8Array> => exportGroups(source, { history: true, prefix: id });
  let at = END_OF_TIME_MS;
  for await (const { kind } of planRestore(backup(), { at: atMs })) {
    if (kind === "state") at = atMs;
    if (kind === "absent" && held?.epoch === former.epoch && held.vector.size > 0)
      world.violate("restore", `${key} was on ${machine.name} by then, and is reported as absent`);
  }
  const disk = isNewDisk ? new SimulatedDisk() : machine.disk.clone();
  await using store = createGroupStore(disk.backend(), { compression: "none", now: () => atMs });
  await store.open();
  const renewal = { digest: digestOf };
  const now = operatorClock(world.faultCounts.get("restore") ?? 0);
  await importGroups(store, restoreAt(backup(), { at, skipUnreachable: true }), {
    renew: renewal,
    overwrite: renewal,
    now,
  });
  const restored = await holdingOf(store, id);
  if (restored === undefined || restored.epoch === former.epoch) return;
  const problem =
    world.history.restore(key, former.epoch, restored) ??
    (held?.epoch === former.epoch ? missing(held, former.epoch, restored.vector) : undefined);
  if (problem !== undefined) world.violate("restore", `${key} on ${machine.name}: ${problem}`);
  world.note(
    machine.name,
    `has restored ${key}/${former.epoch} as ${restored.epoch}: ${restored.vector.total()} events`,
  );
  await store.close();
  machine.replaceDisk(disk, isNewDisk ? new Guarantees() : machine.guarantees.image());
  machine.guarantees.committed(new Map([[key, restored]]), true);
}

/** Later readings are seconds later, so that the import does not wait in real time. */
function operatorClock(restores: number): () => number {
  let readings = 0;
  return () => WORLD_EPOCH_MS + restores * RESTORES_APART_MS + readings++ * 10_000;
}

async function holdingOf(store: GroupStorage, id: WorldGroup["id"]): Promise<Holding | undefined> {
  const stored = await store.load(id);
  if (stored === undefined) return undefined;
  const vector = stored.snapshot?.vector.clone() ?? new VersionVector();
  for (const { actor, lastSeq } of stored.records.flatMap(({ bytes }) => decodeRuns(bytes)))
    vector.set(actor, Math.max(lastSeq, vector.get(actor)));
  return { epoch: stored.row.epoch, vector };
}
