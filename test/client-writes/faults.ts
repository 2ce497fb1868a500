// The course of a run without a fault, and with each of the eight.
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { CLOCK_AHEAD_MS } from "./refuser.ts";
import { LATENCY_MS, type Moment, type World } from "./world.ts";

/** Begins with a running server, and ends with a connected device after the fault. */
type Course = (world: World) => Promise<void>;

export const COURSES = {
  none: async (world) => {
    await writeOffline(world);
    await world.connect();
  },
  "reload-upload": reloadAfter("upload"),
  "reload-refusal": reloadAfter("refusal"),
  // The client commits its rebase as soon as it has the server's state.
  "reload-rebase": reloadAfter("download"),
  leader: async (world) => {
    await world.openPage({ sharesTabs: true });
    await writeOffline(world, { sharesTabs: true });
    await connectUntil(world, "refusal");
    await world.freezeLeader();
  },
  "server-restore": restoreServer({ losesOtherWrite: false }),
  "server-restore-lost": restoreServer({ losesOtherWrite: true }),
  "device-restore": async (world) => {
    await writeOffline(world);
    const backup = world.deviceDisk.clone();
    await world.connect();
    await world.rest();
    await world.killPage(backup);
    await world.openPage();
  },
  clock: async (world) => {
    await world.openPage();
    await world.disconnect();
    // A clock that is wrong while the device is connected would be corrected before the writes.
    world.clockAheadMs = CLOCK_AHEAD_MS;
    await world.write();
    await world.connect();
  },
} satisfies Record<string, Course>;

export type Fault = keyof typeof COURSES;
export const FAULTS = Object.keys(COURSES) as Fault[];

/** The run has not reached the moment of its fault, although it should have. */
export class MissedMoment extends Error {}

async function writeOffline(world: World, page = { sharesTabs: false }): Promise<void> {
  await world.openPage(page);
  await world.disconnect();
  await world.write();
}

/**
 * Connects, and returns shortly after the moment: the device has handled it, and nothing that was sent since has arrived.
 * A case without a refusal lacks the later moments, and returns when the device is at rest.
 */
async function connectUntil(world: World, wanted: Moment): Promise<void> {
  const state = { isReached: false };
  const reached = new Promise<void>((resolve) => {
    world.onMoment = (moment) => {
      if (moment !== wanted) return;
      state.isReached = true;
      resolve();
    };
  });
  await world.connect();
  await Promise.race([reached, world.rest(undefined, () => state.isReached)]);
  if (!state.isReached && world.refuser.refusals.size > 0)
    throw new MissedMoment(`the server has refused a write, but the moment "${wanted}" has not come`);
  await sleep(LATENCY_MS / 2);
}

function reloadAfter(moment: Moment): Course {
  return async (world) => {
    await writeOffline(world);
    await connectUntil(world, moment);
    await world.killPage();
    await world.openPage();
  };
}

/** The server returns to a copy from before the writes. The device restarts first, so it has no event in memory. */
function restoreServer({ losesOtherWrite }: { losesOtherWrite: boolean }): Course {
  return async (world) => {
    const backup = world.serverDisk.clone();
    if (losesOtherWrite) await world.writeAsAbsentUser();
    await writeOffline(world);
    await world.connect();
    await world.rest();
    await world.pages.pop()?.node.close();
    await world.stopServer();
    world.log?.("the server is restored");
    world.serverDisk = backup;
    await world.startServer();
    await world.openPage();
  };
}
