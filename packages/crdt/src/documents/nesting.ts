// The limit of nesting in documents. Yjs and Automerge recurse once for each level, and neither survives a stack overflow.
import type { Actor } from "../actor.ts";
import { CrdtError } from "../error.ts";

/** Levels below a root. Shared types, and the objects and arrays in their values, count together. */
export const DOCUMENT_DEPTH_MAX = 512;

export function tooDeep(): CrdtError {
  const message = `the update nests the document more than ${DOCUMENT_DEPTH_MAX} levels deep; flatten the data, or store it as text`;
  return new CrdtError("LIMIT_EXCEEDED", message);
}

/** Whether an object or array has more than so many levels. One that contains itself is left to the checks of values. */
export function isDeeperThan(value: unknown, levels: number): boolean {
  if (!isContainer(value)) return false;
  const path: object[] = [];
  const exceeds = (item: unknown): boolean => {
    if (!isContainer(item)) return false;
    if (path.push(item) > levels || Object.values(item).some(exceeds)) return true;
    path.pop();
    return false;
  };
  try {
    return exceeds(value) && new Set(path).size === path.length;
  } catch {
    // So is one whose getter throws.
    return false;
  }
}

function isContainer(value: unknown): value is object {
  return typeof value === "object" && value !== null && !ArrayBuffer.isView(value);
}

let limited: { readonly state: unknown; readonly actor: Actor } | undefined;

/**
 * Applies the limit to the events of a client's actor while `receive` runs. All other events are exempt: a member has accepted
 * them, so a replica that refused them would never converge.
 *
 * @internal For the other packages of this project.
 */
export function limitNesting<Result>(state: unknown, actor: Actor, receive: () => Result): Result {
  const outer = limited;
  limited = { state, actor };
  try {
    return receive();
  } finally {
    limited = outer;
  }
}

/** The actor to whose events the limit applies at present. */
export function limitedActor(state: unknown): Actor | undefined {
  return limited?.state === state ? limited?.actor : undefined;
}
