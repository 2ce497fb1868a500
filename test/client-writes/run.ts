// Runs one case with one fault on the virtual clock, and judges it.
import type { SetAsideGroup } from "coppice";
import { describeError } from "../harness/command.ts";
import { inVirtualTime } from "../simulation/fleet/virtual-time.ts";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import type { Case } from "./cases.ts";
import { COURSES, type Fault, MissedMoment } from "./faults.ts";
import { type Failure, type Observation, judge } from "./judge.ts";
import { stateOf } from "./table.ts";
import { type Log, World } from "./world.ts";

const SEED = 1;
const RUN_LIMIT_MS = 600_000;

let loading: Promise<void> | undefined;

/** A first server imports modules. That takes real time, in which the virtual clock would run out. */
async function loadModules(): Promise<void> {
  const world = new World({ name: "", writes: [], refused: [] }, undefined);
  await world.seedServer();
  await world.openPage();
  await world.killPage();
  await world.stopServer();
}

/** Nothing else may run in the process meanwhile. */
export async function runCase(testCase: Case, fault: Fault, print?: Log): Promise<Failure | undefined> {
  await (loading ??= loadModules());
  const log = print && ((line: string) => print(`${performance.now().toFixed(0).padStart(6)}  ${line}`));
  const restore = replaceGlobals(fault === "leader" ? browserGlobals() : {});
  try {
    // The nodes need no closing: their timers end with the virtual clock.
    return await inVirtualTime(SEED, RUN_LIMIT_MS, async () => {
      const world = new World(testCase, log);
      await world.seedServer();
      await COURSES[fault](world);
      if (world.misshown !== undefined) return { kind: "value", detail: world.misshown };
      return judge(testCase, await observe(world, fault));
    });
  } catch (error) {
    print?.(describeError(error));
    return { kind: error instanceof MissedMoment ? "harness" : "error", detail: String(error) };
  } finally {
    restore();
  }
}

export function formatFailure({ name }: Case, fault: Fault, { kind, detail }: Failure): string {
  return `${fault} ${name} ${kind}: ${detail}`;
}

async function observe(world: World, fault: Fault): Promise<Observation> {
  const unrest = await world.rest();
  const stored = await world.page.node.listSetAside();
  world.log?.(`superseded(): ${JSON.stringify(stored)}`);
  const times = timesOfListedWrites(stored);
  const statesOfGroups = stored.map(({ id }) => stored.filter((other) => String(other.id) === String(id)).length);
  const cost = { downloads: Math.max(0, ...world.downloads.values()), storedStates: Math.max(0, ...statesOfGroups) };
  return {
    server: stateOf(world.serverItems),
    clients: world.pages.map(({ items }) => stateOf(items)),
    promises: world.promises,
    refusals: world.refuser.refusals,
    rebasesFirst: fault === "clock",
    isDeviceRestored: fault === "device-restore",
    listed: times && new Set(times.map((time) => world.refuser.writeAt(time))),
    unrest,
    cost: fault === "none" ? cost : undefined,
  };
}

/** Undefined if there are entries, and none has the field `writes`. */
function timesOfListedWrites(stored: readonly SetAsideGroup[]): number[] | undefined {
  const entries: readonly (SetAsideGroup & { readonly writes?: readonly { readonly time: number }[] })[] = stored;
  if (entries.length > 0 && entries.every(({ writes }) => writes === undefined)) return undefined;
  return entries.flatMap(({ writes }) => writes?.map(({ time }) => time) ?? []);
}
