// The conditions of a node that come from single groups.
import { formatGroupId } from "@coppice/storage";
import type { Core } from "../../core/core.ts";
import type { Group, GroupView } from "../../core/directory/group.ts";
import { isMemoryShort } from "../../error.ts";
import { type Condition, causeOf } from "./condition.ts";

const LISTED_MAX = 1000;
const PROBLEMS = [
  ["unreadable", "cannot be loaded"],
  ["unread", "could not be read from the storage"],
  ["incomplete", "lost data to damage, and no peer has supplied it yet"],
] as const;

/** Such groups never rest, so the cost does not grow with the stored groups. */
export function damagedGroups({ groups }: Core): Group[] {
  return [...groups.contents().awake.values()].filter((group) => damageOf(group) !== undefined);
}

export function* groupConditions(core: Core): Generator<Condition> {
  const damaged = damagedGroups(core);
  for (const [damage, problem] of PROBLEMS) {
    const found = damaged.filter((group) => damageOf(group) === damage);
    const cause = found[0]?.failure === undefined ? "" : `: ${causeOf(found[0].failure)}`;
    if (found.length > 0) yield { kind: "damaged", damage, ...about(found, problem + cause) };
  }
  const stuck = new Set([...core.active].filter((group) => core.watch.lag(group).isStuck));
  for (const { group, isStuck } of core.watch.differences?.lags() ?? []) if (isStuck) stuck.add(group);
  const conflicts = core.watch.differences?.typeConflicts() ?? [];
  const all = new Map([...conflicts, ...stuck].map((group) => [group.key, group]));
  const cause = conflicts[0]
    ? `; ${formatGroupId(conflicts[0].id)} has another type there, so delete it and write it again`
    : "";
  if (all.size > 0) yield { kind: "stuck", ...about([...all.values()], `stopped converging with a peer${cause}`) };
}

export function damageOf({ phase, failure, isDegraded }: Group): Condition["damage"] {
  if (phase === "failed") return "unreadable";
  if (failure !== undefined && !isMemoryShort(failure)) return "unread";
  return isDegraded ? "incomplete" : undefined;
}

function about(groups: readonly GroupView[], problem: string): Omit<Condition, "kind"> {
  return {
    message: `${groups.length} ${groups.length === 1 ? "group" : "groups"} ${problem}`,
    blocksReadiness: false,
    count: groups.length,
    groups: groups.slice(0, LISTED_MAX).map(({ id }) => formatGroupId(id)),
  };
}
