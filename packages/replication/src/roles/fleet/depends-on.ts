// Mistakes in `access.dependsOn`, which would otherwise leave the permissions unguarded without a sign.
import { type GroupId, encodeGroupId, parseGroupId } from "@coppice/storage";
import type { Node } from "../member/node.ts";
import { invalid } from "../../basics/option-checks.ts";

const FORM = 'a list of whole group ids, such as [["roles", "all"]]';

/** Throws `INVALID_OPTIONS` for what cannot be meant. */
export function checkDependsOn(ids: readonly GroupId[]): void {
  if (Array.isArray(ids) && ids.every((id) => isId(id) && !(typeof id === "string" && id.endsWith("/")))) return;
  throw invalid(`access.dependsOn must be ${FORM}`);
}

/** A flat tuple, a text form and a prefix are valid ids too, so only the groups that a node holds reveal them. */
export function mistakeInDependsOn(ids: readonly GroupId[], node: Node): string | undefined {
  for (const id of ids) {
    if (node.group(id) !== undefined) continue;
    const tuples = typeof id === "string" ? [ids, parsed(id), [id]] : [id];
    for (const prefix of tuples.filter((each) => Array.isArray(each)).filter(isId))
      for (const held of node.groups({ prefix }))
        return `access.dependsOn names ${JSON.stringify(id)}, which does not guard the group ${JSON.stringify(held.id)}; it must be ${FORM}`;
  }
  return undefined;
}

function isId(id: unknown): boolean {
  try {
    return encodeGroupId(id as GroupId) !== "";
  } catch {
    return false;
  }
}

function parsed(text: string): GroupId {
  try {
    return parseGroupId(text);
  } catch {
    return text;
  }
}
