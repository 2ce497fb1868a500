import { type BaseGroupStorage, type GroupId, type SetAsideState, encodeGroupId } from "@coppice/storage";
import type { ProvisionalWrites } from "../clients/rebase/provisional-writes.ts";
import type { Core } from "../core/core.ts";
import { roundPrefix } from "../clients/rebase/set-aside-writes.ts";
import { baseNoteName, baseOf } from "../clients/rebase/state-patches.ts";
import { findSetAside } from "./replica/set-aside.ts";
import type { SetAside } from "./set-aside.ts";

/** Options of `Node.removeSetAside`. */
export interface RemoveSetAsideOptions {
  /** Whether to remove a state with `awaitsKey` too. Default false. */
  readonly force?: boolean | undefined;
}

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
export async function removeSetAside(
  driver: RemovalEnvironment,
  id: GroupId,
  epoch: number,
  serial?: number,
): Promise<boolean> {
  const run = (): Promise<boolean> => remove(driver, id, epoch, serial);
  return await (driver.provisional?.setAside.removing(encodeGroupId(id), run) ?? run());
}

async function remove(
  driver: RemovalEnvironment,
  id: GroupId,
  epoch: number,
  serial: number | undefined,
): Promise<boolean> {
  const storage = await driver.committed();
  const state = await findSetAside(storage, id, epoch, serial);
  if (state === undefined) return false;
  // A tab's storage leaves all this to the leader.
  const rounds = storage.listNotes === undefined ? [] : (state.rounds ?? []);
  const seen = rounds.filter((round) => serial === undefined || (round.serial ?? 0) <= serial);
  const isWhole = seen.length === rounds.length;
  const named =
    storage.listNotes === undefined ? (serial ?? state.rounds?.at(-1)?.serial ?? state.serial) : state.serial;
  for (const round of seen)
    driver.provisional?.setAside.corrections.get(encodeGroupId(id))?.rounds.delete(round.serial ?? 0);
  const unused = isWhole && storage.listNotes !== undefined ? await keepBase(driver, storage, state) : undefined;
  const wasThere = isWhole ? await storage.removeSetAside(id, epoch, named) : seen.length > 0;
  if (isWhole) await driver.setAside.remove(id, epoch, state.serial);
  for (const round of seen)
    driver.core.pipeline.note({ id, name: roundPrefix(state) + (round.serial ?? 0), bytes: undefined });
  if (unused !== undefined) driver.core.pipeline.note({ id, name: baseNoteName(epoch, unused), bytes: undefined });
  await driver.committed();
  return wasThere;
}

/** Call before a state is removed: keeps its body if patches need it. Returns the serial of its own base, if no other patch needs that. */
async function keepBase(
  driver: RemovalEnvironment,
  storage: BaseGroupStorage,
  { id, epoch, serial, body }: SetAsideState,
): Promise<number | undefined> {
  const needed = new Set<number | undefined>();
  let own: number | undefined;
  for await (const page of storage.listSetAside({ id }))
    for (const state of page.filter((each) => each.epoch === epoch))
      if (state.serial === serial) own = baseOf(state);
      else needed.add(baseOf(state));
  if (serial !== undefined && needed.has(serial)) {
    driver.core.pipeline.note({ id, name: baseNoteName(epoch, serial), bytes: body });
    await driver.committed();
    driver.core.pipeline.check();
  }
  return needed.has(own) ? undefined : own;
}
