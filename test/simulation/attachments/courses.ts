// Two invariants need a fixed course, which a client runs before the faults begin.
import type { Node } from "coppice";
import { sleep } from "../fleet/virtual-time.ts";
import { PATIENT_MS, keepOrEvict, put, remove, uploaded } from "./calls.ts";
import type { Device, Page } from "./device.ts";
import { PREFIX } from "./files.ts";
import type { World } from "./world.ts";

const IDLE_MS = 4000;
const FILES = 4;

/** Invariant 5: the budget has room for one file, so the second fits only after the deletion of the first. */
export async function replaceFile(world: World, device: Device, budgetBytes: number): Promise<void> {
  const { random } = world;
  const page = (): Page => random.pick(device.pages);
  const first = await put(world, page(), 0.6 * budgetBytes, PATIENT_MS);
  if ((await uploaded(world, page(), first, PATIENT_MS)) !== undefined) return;
  await sleep(random.pick([1, IDLE_MS]));
  const mend = random.chance(0.8) ? world.cutOff(device, true) : undefined;
  await sleep(200);
  await remove(world, page(), first, PATIENT_MS);
  const second = await put(world, page(), 0.6 * budgetBytes, PATIENT_MS);
  if (random.chance(0.3)) {
    device.kill(false);
    await device.start();
  }
  mend?.();
  const failure = await uploaded(world, page(), second, PATIENT_MS);
  if (failure !== undefined)
    world.violate(5, `${device.name} has deleted ${first.name}, and ${second.name} fails: ${failure}`);
}

/** Invariant 6: further files, kept or not, leave the server with no more selections and actors of an idle client. */
export async function addFiles(world: World, device: Device): Promise<void> {
  const [server, page] = [world.hub.pages[0]?.node as Node, world.random.pick(device.pages)];
  const add = async (count: number): Promise<{ selections: number; actors: number }> => {
    for (let index = 0; index < count; index++) {
      const file = await put(world, page, 40, PATIENT_MS);
      await uploaded(world, page, file, PATIENT_MS);
      await sleep(500);
      if (index % 2 === 1) await keepOrEvict(world, page, file, "keep", PATIENT_MS);
    }
    await sleep(IDLE_MS);
    const actors = [...server.groups({ prefix: PREFIX })].flatMap(({ vector }) => Object.keys(vector));
    const selections = server.clients().find(({ id }) => id === device.name)?.selections ?? 0;
    return { selections, actors: new Set(actors).size };
  };
  const [before, after] = [await add(2), await add(FILES)];
  for (const what of ["selections", "actors"] as const)
    if (after[what] > before[what])
      world.violate(
        6,
        `with ${FILES} more files, the ${what} of ${device.name} grow from ${before[what]} to ${after[what]}`,
      );
}
