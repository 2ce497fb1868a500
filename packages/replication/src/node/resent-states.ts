// A document keeps showing edits that were set aside for lack of write access, and sends them when that returns.
import { type VersionVector, rebaserOf } from "@coppice/crdt";
import type { Group } from "../core/directory/group.ts";
import { describe, keptStates } from "./replica/set-aside.ts";
import { type RemovalEnvironment, removeSetAside } from "./remove-set-aside.ts";

/** Removes the states whose edits are all in stored events again. An application that restored one would double its text. */
export async function removeResent(driver: RemovalEnvironment, group: Group, held: VersionVector): Promise<void> {
  const storage = await driver.committed();
  driver.core.pipeline.check();
  for await (const state of keptStates(storage, { id: group.id })) {
    const { engine } = group;
    const { id, epoch, serial } = describe(state);
    // The content alone does not tell: a value that was too large is deleted from the document, which so seems to include it.
    if (held.includes(state.vector) && engine && rebaserOf(engine.type)?.includes?.(engine, state))
      await removeSetAside(driver, id, epoch, serial);
  }
  driver.tellTick();
}
