/**
 * Two edits of a document *clash* if one writes into a part that the other deletes. The merge then drops content that nobody has chosen
 * to delete. For example, Bob extends a line offline, and Ann makes that line a heading, for which her editor replaces the block.
 *
 * The device that reconnects last finds the clash, and sets a copy of the losing side aside before it merges.
 */
import { rebaserOf } from "@coppice/crdt";
import { formatGroupId } from "@coppice/storage";
import type { Group } from "../../../core/directory/group.ts";
import { eventsOf } from "../../../core/events/run-parts.ts";
import { Run } from "../../../core/events/run.ts";
import { stateToKeep } from "../../../core/group/kept-state.ts";
import type { Events, State } from "../../../core/wire/messages.ts";
import { SWALLOWED, SWALLOWS } from "../../common/refusal-reasons.ts";
import type { SetAsideStates } from "../../rebase/set-aside-states.ts";
import { setAsideWrite } from "../../rebase/set-aside-writes.ts";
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

/** Sets a copy of each losing side aside. The own edits are still sent, so a copy names only the last of them. */
export function keepLosers(
  core: ClientCore,
  states: SetAsideStates,
  group: Group,
  theirs: State,
  nextSerial: () => number,
): void {
  const { engine, id } = group;
  const run = engine?.ownRuns().at(-1);
  const last = run && [...eventsOf(run)].at(-1);
  if (engine === undefined || last === undefined) return;
  for (const [side, loses] of losersOf(group, theirs).entries()) {
    if (!loses) continue;
    const { vector, frontier, time, body } = theirs;
    const state = { ...stateToKeep(engine), ...(side === 0 && { vector, frontier, time, body }), serial: nextSerial() };
    const reason = side === 0 ? SWALLOWS : SWALLOWED;
    states.keep(state, [setAsideWrite(engine.type, last, reason)]);
    const message = `group ${formatGroupId(id)}: ${reason}; a copy with that text is in node.listSetAside()`;
    core.notice("SET_ASIDE", message, { group: id });
  }
}
