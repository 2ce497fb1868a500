// An attachment world: whole nodes store, keep, evict and delete files, under faults and then in calm.
import { inVirtualTime, sleep } from "../fleet/virtual-time.ts";
import type { Outcome } from "../fleet/world.ts";
import { CALLS, FAULTS } from "./actions.ts";
import { checkCalm } from "./calm.ts";
import { addFiles, replaceFile } from "./courses.ts";
import { nonceReset, platform } from "./platform.ts";
import { World } from "./world.ts";

const STEPS = 24;

/** Replaces the timers of the process while it runs; see `inVirtualTime`. */
export async function runAttachmentWorld(seed: number, trace?: (line: string) => void): Promise<Outcome> {
  const resetNonces = await nonceReset();
  const run = (): Promise<World> => (resetNonces(), live(new World(seed, trace)));
  const { violations, counts } = await inVirtualTime(seed, 1_800_000, run, platform());
  const [first, ...others] = violations;
  const lines = [
    first?.message,
    ...others.map(({ oracle, message }) => `  and ${oracle}: ${message}`),
    `  replay: npm run sim -- --attachments --from ${seed} --trace`,
  ];
  return { violation: first && { oracle: first.oracle, message: lines.join("\n") }, counts };
}

async function live(world: World): Promise<World> {
  const { random, devices, budgetBytes } = world;
  if (world.isSealed) world.keys.push(await world.hub.ring.rotate());
  for (const device of devices) {
    await device.ring.add(...world.keys);
    await device.start();
  }
  await sleep(random.pick([1, 4000, 4000]));
  const client = random.pick(devices.slice(1));
  if (world.decides && budgetBytes !== undefined) await replaceFile(world, client, budgetBytes);
  else if (world.hasServer && random.chance(0.25)) await addFiles(world, client);
  await act(world);
  world.count("healed", devices.map(({ name }) => name).join(", "));
  await checkCalm(world);
  for (const device of devices) device.kill(false);
  return world;
}

/** Each action ends its own fault. A seed has only some kinds of them, so that the others do not excuse every loss. */
async function act(world: World): Promise<void> {
  const { random } = world;
  const chosen = [...CALLS, ...FAULTS.filter(() => random.chance(0.6))];
  const actions = chosen.flatMap(([weight, action]) => Array.from({ length: weight }, () => action));
  const pauseMs = random.pick([40, 300, 1000]);
  const running = [];
  for (let step = 0; step < STEPS; step++) {
    await sleep(random.between(1, pauseMs));
    const { pages } = random.pick(world.devices);
    if (pages.length === 0) continue;
    const action = random.pick(actions)(world, random.pick(pages));
    running.push(action.catch((error: Error) => world.violate("errors", String(error.stack))));
  }
  await Promise.all(running);
}
