// A member that leaves gives up its vote.
import { pause } from "../../basics/waiting.ts";
import type { NodeServices } from "./node-services.ts";

const LOOK_MS = 10;
const WAIT_MS = 5000;

/** Call it after the drain. It never holds up a leave for long: the other voters also drop a member that has left. */
export async function resign({ role: { driver }, members }: NodeServices): Promise<void> {
  const { votes } = members.membership;
  if (votes === undefined) return;
  const waitWhile = async (isBusy: () => boolean): Promise<void> => {
    for (let waited = 0; waited < WAIT_MS && isBusy(); waited += LOOK_MS) await pause(driver, LOOK_MS, undefined);
  };
  // Members that leave in quick succession would otherwise fail the guard.
  await waitWhile(() => votes.isLevelling);
  votes.resign();
  // The list is sent once it is stored, and must reach the peers before they confirm the leave.
  await waitWhile(() => !votes.isStored);
}
