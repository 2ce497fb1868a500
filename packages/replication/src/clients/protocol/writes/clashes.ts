/**
 * Two edits of a document *clash* if one writes into a part that the other deletes. The merge then drops content that nobody has chosen
 * to delete. For example, Bob extends a line offline, and Ann makes that line a heading, for which her editor replaces the block.
 *
 * The device that reconnects last finds the clash, and sets a copy of the losing side aside before it merges.
 */
import { rebaserOf, unixMs } from "@coppice/crdt";
import { type GroupSnapshot, formatGroupId } from "@coppice/storage";
import type { Group } from "../../../core/directory/group.ts";
import { eventsOf } from "../../../core/events/run-parts.ts";
import { Run } from "../../../core/events/run.ts";
import type { GroupEngine } from "../../../core/group/engine.ts";
import type { CommitPipeline } from "../../../core/lifecycle/commit-pipeline.ts";
import type { GroupTable } from "../../../core/lifecycle/group-table.ts";
import { stateToKeep } from "../../../core/group/kept-state.ts";
import type { Events, State } from "../../../core/wire/messages.ts";
import { SWALLOWED, SWALLOWS } from "../../common/refusal-reasons.ts";
import { roundNote } from "../../rebase/set-aside-writes.ts";
import type { ClientCore } from "../client-core.ts";

/** Whether the server's whole state must decide before a message is applied. */
export function mayClash({ engine }: Group, message: State | Events): boolean {
  const rebaser = engine?.isDocument === true && !engine.isKeyless ? rebaserOf(engine.type) : undefined;
  if (!engine || rebaser?.mayClash === undefined || engine.ownRuns().length === 0) return false;
  const incoming = message.kind === "state" ? [{ body: message.body }] : [...eventsOf(Run.decode(message.run))];
  return incoming.some((each) => rebaser.mayClash?.(engine.state, each));
}

/** Whether a merge with the server's whole state drops content of the server, and of this client. */
export function losersOf({ engine }: Group, { body }: State): readonly boolean[] {
  return (engine && rebaserOf(engine.type)?.losers?.(engine.type.decode(body), engine.state)) ?? [];
}

/** Sets a copy of each losing side aside. */
export function keepLosers(core: CopyEnvironment, group: Group, theirs: State): void {
  const [isTheirs, isOurs] = losersOf(group, theirs);
  const { vector, frontier, time, body } = theirs;
  if (isTheirs) keepCopy(core, group, SWALLOWS, { vector, frontier, time, body });
  if (isOurs) keepCopy(core, group, SWALLOWED);
}

interface CopyEnvironment {
  readonly pipeline: Pick<CommitPipeline, "supersede" | "note">;
  readonly table: Pick<GroupTable, "nextSerial">;
  readonly notice: ClientCore["notice"];
}

/** Sets the state of a loaded group aside, or `other` in its place. The edits are still sent, so one entry stands for them all. */
export function keepCopy(
  core: CopyEnvironment,
  { engine, id }: Group,
  reason: string,
  other?: Partial<GroupSnapshot>,
): void {
  const serial = core.table.nextSerial();
  const state = { ...stateToKeep(engine as GroupEngine), ...other, serial };
  core.pipeline.supersede(state);
  core.pipeline.note(
    roundNote(state, state.serial, [{ id: `clash:${serial}`, time: unixMs(state.time), keys: [], reason }]),
  );
  core.notice("SET_ASIDE", `group ${formatGroupId(id)}: ${reason}; a copy with that text is in node.listSetAside()`, {
    group: id,
  });
}
