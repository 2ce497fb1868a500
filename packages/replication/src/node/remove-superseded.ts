import { type GroupId, encodeGroupId } from "@coppice/storage";
import { roundPrefix } from "../core/group/set-aside-writes.ts";
import { findSuperseded } from "../replica/superseded.ts";
import type { Driver } from "./driver.ts";

/**
 * Removes a state, and resolves to whether it existed. If rounds were added after that of `serial`, the caller has not seen their
 * writes: only the earlier rounds are removed then.
 */
export async function removeSuperseded(driver: Driver, id: GroupId, epoch: number, serial?: number): Promise<boolean> {
  driver.core.table.setAside.shared.delete(encodeGroupId(id));
  const storage = await driver.committed();
  const state = await findSuperseded(storage, id, epoch, serial);
  if (state === undefined) return false;
  // A tab's storage leaves all this to the leader.
  const rounds = storage.listNotes === undefined ? [] : (state.rounds ?? []);
  const seen = rounds.filter((round) => serial === undefined || (round.serial ?? 0) <= serial);
  const isWhole = seen.length === rounds.length;
  const named =
    storage.listNotes === undefined ? (serial ?? state.rounds?.at(-1)?.serial ?? state.serial) : state.serial;
  const wasThere = isWhole ? await storage.removeSuperseded(id, epoch, named) : seen.length > 0;
  if (isWhole) await driver.setAside.remove(id, epoch, state.serial);
  for (const round of seen)
    driver.core.pipeline.note({ id, name: roundPrefix(state) + (round.serial ?? 0), bytes: undefined });
  await driver.committed();
  return wasThere;
}
