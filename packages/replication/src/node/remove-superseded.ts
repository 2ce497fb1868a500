import { type BaseGroupStorage, type GroupId, encodeGroupId } from "@coppice/storage";
import type { ProvisionalWrites } from "../client/rebase/provisional-writes.ts";
import type { Core } from "../core/core.ts";
import { roundPrefix } from "../client/rebase/set-aside-writes.ts";
import { findSuperseded } from "../replica/superseded.ts";
import type { SetAside } from "./set-aside.ts";

/** The part of `Driver` that a removal needs. The driver removes states itself, so it cannot be imported here. */
export interface RemovalEnvironment {
  readonly core: Core;
  readonly provisional: ProvisionalWrites | undefined;
  readonly setAside: SetAside;
  committed(): Promise<BaseGroupStorage>;
  tellTick(): void;
}

/**
 * Removes a state, and resolves to whether it existed. If rounds were added after that of `serial`, the caller has not seen their
 * writes: only the earlier rounds are removed then.
 */
export async function removeSuperseded(
  driver: RemovalEnvironment,
  id: GroupId,
  epoch: number,
  serial?: number,
): Promise<boolean> {
  driver.provisional?.setAside.shared.delete(encodeGroupId(id));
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
