// Loads the groups whose journals a crash has left, without holding up the start and its first requests.
import { nextTurn } from "@coppice/storage/basics";
import type { Driver } from "../../node/driver.ts";

/** Each step of a request waits for the replays of one turn of the event loop. */
const LOADS_PER_TURN = 16;

/** A group that somebody asks for meanwhile loads at once, as any stored group does. */
export async function replayInTurns(driver: Driver, keys: readonly string[]): Promise<void> {
  const { core, options } = driver;
  // A few delay nothing, and peers that link meanwhile would have to wait for them.
  if (keys.length <= LOADS_PER_TURN) return driver.loadUnread(keys);
  core.table.plannedLoads += keys.length;
  await options.replaysAfter;
  for (let at = 0; at < keys.length; at += LOADS_PER_TURN) {
    await nextTurn();
    if (driver.isStopped) return;
    driver.loadUnread(keys.slice(at, at + LOADS_PER_TURN));
  }
  core.table.plannedLoads -= keys.length;
}
