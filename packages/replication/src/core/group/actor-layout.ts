/**
 * What the 32 digits of an actor mean. Only this file, `actorNode` and `clients/common/actor-numbering.ts` read or write a part of them.
 *
 * | digits   | a member's actor | a client's actor |
 * |----------|------------------|------------------|
 * | 0 to 15  | the node         | the node         |
 * | 16 to 20 | the process      | the mark `c011e` |
 * | 21 to 23 | the process      | random           |
 * | 24 to 31 | random           | random           |
 */
import type { Actor } from "@coppice/crdt";

const MARK = "c011e";
export const OWN_AT = 16;
export const RANDOM_AT = 24;

/** Replaces the digits that follow those of the node. */
export function withDigits(actor: Actor, digits: string): Actor {
  return (actor.slice(0, OWN_AT) + digits + actor.slice(OWN_AT + digits.length)) as Actor;
}

/**
 * Marks the actor of a client that corrects its counter rows after a collection (`recount`). So every member can tell whose
 * rows it may collect, also after a restart and without having met the client.
 */
export function markRecounting(actor: Actor): Actor {
  return withDigits(actor, MARK);
}

export function isRecounting(actor: Actor): boolean {
  return actor.startsWith(MARK, OWN_AT);
}

/** The 8 digits that name a member's process, from the incarnation that its links announce. */
export function processName(incarnation: string): string {
  return incarnation.slice(0, RANDOM_AT - OWN_AT);
}

/** Marks the actor of a member with its process, so that a storage can vouch for it; see `Lineage`. */
export function markProcess(actor: Actor, incarnation: string): Actor {
  return withDigits(actor, processName(incarnation));
}

export function processOf(actor: Actor): string {
  return actor.slice(OWN_AT, RANDOM_AT);
}

/** The actor to which leaving members transfer their rights for a node. No process writes under it. */
export function inheritanceActor(node: string): Actor {
  return node.padEnd(32, "0") as Actor;
}
