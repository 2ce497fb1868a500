/**
 * The digits by which an actor numbers a client's writes. `core/group/actor-layout.ts` has the actors of original events.
 *
 * | digits   | rebased events | events rebased by a release |
 * |----------|----------------|-----------------------------|
 * | 0 to 15  | the node       | the node                    |
 * | 16 to 19 | random         | 24 to 27 of the original    |
 * | 20 to 23 | the number     | 28 to 31 of the original    |
 * | 24 to 31 | the number     | random                      |
 *
 * After omitted writes, the two low bits of digit 19 of rebased events are the mark of that gap; see `gaps.ts`.
 * Digits 20 to 31 of any actor are its number, from which the ids of a client's writes are counted; see `write-ids.ts`. The epoch is
 * not among the digits: added to the number, it would give two writes one id. A process draws another actor for each epoch.
 */
import { type Actor, actorNode } from "@coppice/crdt";
import { OWN_AT, RANDOM_AT, isRecounting, withDigits } from "../../core/group/actor-layout.ts";

const NUMBER_AT = 20;
/** How many numbers an actor can have. */
export const NUMBERS: number = 2 ** 48;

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
