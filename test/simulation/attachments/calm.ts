// What must hold once the faults have healed.
import type { Node } from "@coppice/replication";
import { NodeInternals } from "@coppice/replication/internal";
import { sleep } from "../fleet/virtual-time.ts";
import { PATIENT_MS, list, openAlone } from "./calls.ts";
import type { Device } from "./device.ts";
import { type Parts, type StoredFile, isWhole, partsOf, partsOn } from "./files.ts";
import type { World } from "./world.ts";

const CALM_MS = 120_000;
/** So long a client waits for the lost writes of others before it rebases its own; see `LostEvents`. */
const LOST_WRITES_MS = 300_000;
/** A first link lasts until the two nodes are compared. */
const FIRST_LINK_MS = 3000;

type Unrest = readonly [invariant: number, message: string];
type Disks = ReadonlyMap<Device, Parts>;

/** The disks come first, because a call could do the work that the background has left undone. */
export async function checkCalm(world: World): Promise<void> {
  const mayHaveLost = [...world.counts.keys()].some((fault) => /^(power cut|restore)/.test(fault));
  const end = performance.now() + CALM_MS + (world.hasServer && mayHaveLost ? LOST_WRITES_MS : 0);
  const settle = async (check: (disks: Disks) => AsyncIterable<Unrest> | Iterable<Unrest>): Promise<void> => {
    const last = Math.max(end, performance.now() + PATIENT_MS);
    for (let pauseMs = 1000; ; pauseMs *= 1.5) {
      await sleep(Math.min(pauseMs, last - performance.now()));
      forgetLostSources(world);
      const found = [];
      for await (const unrest of check(await readDisks(world))) found.push(unrest);
      if (found.length === 0) return;
      if (performance.now() >= last) return found.forEach((unrest) => world.violate(...unrest));
    }
  };
  await settle((disks) => copies(world, disks, false));
  await settle((disks) => lists(world, disks));
  world.count("new handles", "on all devices");
  for (const device of world.devices) for (const page of device.pages) await device.openHandle(page);
  await settle((disks) => copies(world, disks, true));
  await openKept(world, await readDisks(world));
}

/** A member whose first copy has lost its source lists nothing until an operator removes that source, as its condition advises. */
function forgetLostSources({ devices }: World): void {
  const present = new Set(devices.map(({ name }) => name));
  for (const page of devices.flatMap(({ isClient, pages }) => (isClient ? [] : pages))) {
    const node = page.node as Node;
    for (const peer of new NodeInternals(node).membership.absentSources())
      if (!present.has(peer)) node.forgetMember(peer);
  }
}

async function readDisks({ devices }: World): Promise<Disks> {
  return new Map(
    await Promise.all(devices.map(async (device) => [device, await partsOn(device.disk.clone())] as const)),
  );
}

function isAvailable(file: StoredFile, disks: Disks): boolean {
  return (
    file.deletedAt === undefined && [...disks].some(([{ isLasting }, { live }]) => isLasting && isWhole(file, live))
  );
}

function* copies(world: World, disks: Disks, hasNewHandles: boolean): Generator<Unrest> {
  for (const file of world.files) {
    for (const [device, { live, aside }] of disks) {
      const [parts, kept] = [partsOf(file), device.kept.get(file) ?? "no"];
      const what = `${file.name} (${file.ref?.id})`;
      if (file.isDeleted && parts.some((part) => live.has(part)))
        yield [3, `${device.name} has a part of the deleted ${what}`];
      const isFirstLink = device.kind === "keeper" && world.oracles.keeperMetAt > (file.deletedAt ?? 0) - FIRST_LINK_MS;
      const maySetAside = file.isRenewed || isFirstLink || (file.author === device && !hasNewHandles);
      if (file.isDeleted && !maySetAside && parts.some((part) => aside.has(part)))
        yield [3, `${device.name} has set aside a part of the deleted ${what}`];
      if (device.isLasting || !file.isStored || file.deletedAt !== undefined) continue;
      if (kept === "no" && isWhole(file, live)) yield [6, `${device.name} holds all of ${what}, and does not keep it`];
      if (kept === "yes" && isAvailable(file, disks) && !isWhole(file, live))
        yield [4, `${device.name} lacks its kept ${what}`];
    }
    if (!file.isStored || file.deletedAt !== undefined || file.losses > 0) continue;
    // A budget may have refused it.
    const aside = world.budgetBytes === undefined ? [] : (disks.get(file.author)?.aside ?? []);
    const lasting = [...disks].flatMap(([{ isLasting }, { live }]) => (isLasting ? [...live] : []));
    if (!isWhole(file, new Set([...lasting, ...aside]))) yield [1, `no lasting node has all of ${file.name}`];
  }
}

async function* lists(world: World, disks: Disks): AsyncGenerator<Unrest> {
  for (const page of world.devices.flatMap(({ pages }) => pages.filter(({ files }) => files !== undefined))) {
    const { name, kept, isLasting } = page.device;
    const items = await list(world, page, PATIENT_MS);
    if (items === undefined) yield [4, `${name} cannot list the files`];
    for (const item of items ?? [])
      if (item.state === "deleting") yield [3, `${name} still lists ${item.name || item.id} as deleting`];
    for (const file of items === undefined ? [] : world.files) {
      const item = items?.find(({ id }) => id === file.ref?.id);
      if (file.isDeleted && item !== undefined) yield [3, `${name} lists the deleted ${file.name} as ${item.state}`];
      const hasParts = partsOf(file).some((part) => disks.get(world.hub)?.live.has(part));
      if (item?.state === "refused" && isWhole(file, disks.get(page.device)?.live ?? new Set()))
        yield [4, `${name} lists ${file.name} as refused, although it has every part`];
      // Of a file that a budget has refused, the entry may be refused too.
      const isShared = world.budgetBytes === undefined || isAvailable(file, disks);
      if (item === undefined && hasParts && isShared && file.losses === 0 && !file.isDeleted)
        yield [4, `${name} does not list ${file.name}, of which the hub has parts`];
      if (isLasting || item === undefined || !isAvailable(file, disks)) continue;
      const [wanted, isHere] = [kept.get(file) ?? "no", isWhole(file, disks.get(page.device)?.live ?? new Set())];
      if (item.kept === undefined && wanted === "maybe" && isHere)
        yield [6, `${name} holds all of ${file.name}, and does not list it as kept`];
      if (item.kept === undefined ? wanted === "yes" : wanted === "no" || item.kept !== "whole" || !isHere)
        yield [4, `${name} lists ${file.name} with kept: ${item.kept}; expected: ${wanted}, all parts here: ${isHere}`];
    }
  }
}

async function openKept(world: World, disks: Disks): Promise<void> {
  for (const [device, { live }] of disks)
    for (const [file, kept] of device.kept) {
      if (kept !== "yes" || !isWhole(file, live)) continue;
      const failure = await openAlone(world, world.random.pick(device.pages), file);
      if (failure !== undefined) world.violate(7, `${device.name} cannot open its kept ${file.name} alone: ${failure}`);
    }
}
