/**
 * Keeps a group in its epoch until the state of a restore is here. A group that followed the first message of the new epoch
 * would be empty for a round trip, and checks, permissions and programs would act on that.
 */
import { VersionVector } from "@coppice/crdt";
import type { Group } from "../../directory/group.ts";
import { Run } from "../../events/run.ts";
import { isRestoredEpoch } from "../../group/restored-epoch.ts";
import type { CoreEnvironment } from "../../peers/core-environment.ts";
import type { Events, State, Vector } from "../../wire/messages.ts";

/** The group that a message would empty without bringing the restored state, if any. */
export function emptiedBy(core: CoreEnvironment, message: Events | State | Vector): Group | undefined {
  const ref = message.group;
  const group = isRestoredEpoch(ref.epoch) ? core.groups.get(ref.key) : undefined;
  if (group === undefined || group.epoch >= ref.epoch || !core.selection.replicates(ref.key)) return undefined;
  const hasContent = (group.hasJournalTail || !group.isEmpty) && core.unseen.firstWrites(group, ref) === undefined;
  return hasContent && !beginsState(message) ? group : undefined;
}

/** A response has the whole state, or all runs in a row. */
function beginsState(message: Events | State | Vector): boolean {
  if (message.kind === "events") return message.repaired && Run.decode(message.run).canFollow(new VersionVector());
  return message.kind === "state" ? message.whole : message.vector.size === 0;
}
