/**
 * What the 32 digits of an actor mean. No other file reads or writes a part of them, except for `actorNode`.
 *
 * | digits   | a member's actor | a client's actor | an actor of rebased events       |
 * |----------|------------------|------------------|----------------------------------|
 * | 0 to 15  | the node         | the node         | the node                         |
 * | 16 to 20 | the process      | the mark `c011e` | digits 24 to 28 of the original  |
 * | 21 to 23 | the process      | random           | digits 29 to 31 of the original  |
 * | 24 to 31 | random           | random           | random                           |
 *
 * The epoch is not among them: a process draws another actor for each epoch. So the last 12 digits of a
 * client's actors are unrelated numbers in all epochs, and adding a sequence number to them can identify a write. An epoch
 * added to those digits would give two writes one such number.
 */
import { type Actor, actorNode } from "@coppice/crdt";

const MARK = "c011e";
const OWN_AT = 16;
const RANDOM_AT = 24;

function withDigits(actor: Actor, digits: string): Actor {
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

/** The actor for rebased events of `origin`. */
export function successorActor(fresh: Actor, origin: Actor): Actor {
  return (successorPrefix(origin) + fresh.slice(RANDOM_AT)) as Actor;
}

/** How all actors for rebased events of `origin` begin. */
export function successorPrefix(origin: Actor): string {
  return actorNode(origin) + origin.slice(RANDOM_AT);
}
