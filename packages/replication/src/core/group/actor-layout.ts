/**
 * What the 32 digits of an actor mean. No other file reads or writes a part of them, except for `actorNode`.
 *
 * | digits   | a member's actor | a client's actor | rebased events | events rebased by a release |
 * |----------|------------------|------------------|----------------|-----------------------------|
 * | 0 to 15  | the node         | the node         | the node       | the node                    |
 * | 16 to 19 | the process      | the mark `c011`  | random         | 24 to 27 of the original    |
 * | 20       | the process      | the mark `e`     | the number     | 28 of the original          |
 * | 21 to 23 | the process      | random           | the number     | 29 to 31 of the original    |
 * | 24 to 31 | random           | random           | the number     | random                      |
 *
 * After omitted writes, the two low bits of digit 19 of rebased events are the mark of that gap; see `gaps.ts`.
 * Digits 20 to 31 are the actor's number, from which the ids of a client's writes are counted; see `write-ids.ts`. The epoch is
 * not among the digits: added to the number, it would give two writes one id. A process draws another actor for each epoch.
 */
import { type Actor, actorNode } from "@coppice/crdt";

const MARK = "c011e";
const OWN_AT = 16;
const NUMBER_AT = 20;
const RANDOM_AT = 24;
/** How many numbers an actor can have. */
export const NUMBERS: number = 2 ** 48;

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

export function actorNumber(actor: Actor): number {
  return Number.parseInt(actor.slice(NUMBER_AT), 16);
}

/** An actor for rebased events, whose first event has the number `first`. It never looks like that of an original. */
export function copyActor(fresh: Actor, first: number, gapMark?: number): Actor {
  const number = ((first + NUMBERS - 1) % NUMBERS).toString(16).padStart(12, "0");
  const random = Number.parseInt(fresh.slice(-1), 16);
  const digit = gapMark === undefined ? random : (random & ~3) | gapMark;
  const actor = (actorNode(fresh) + fresh.slice(OWN_AT - NUMBER_AT, -1) + digit.toString(16) + number) as Actor;
  return isRecounting(actor) ? withDigits(actor, "0") : actor;
}

export function gapMarkOf(copy: Actor): number {
  return Number.parseInt(copy[NUMBER_AT - 1] as string, 16) & 3;
}

/** The actor that numbers the writes which a node takes over from its former id, the same on every copy of the storage. */
export function heirActor(fresh: Actor, formerNode: string): Actor {
  return withDigits(fresh, formerNode);
}

/** How the actors begin under which a release up to 0.2.0 has rebased events of `origin`. */
export function successorPrefix(origin: Actor): string {
  return actorNode(origin) + origin.slice(RANDOM_AT);
}
