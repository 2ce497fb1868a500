/**
 * The list of the writes in a state that is set aside. A backlog can meet refusals in several rounds, which share one state. Each
 * round is a note of its own, named `aEPOCH.STATE.ROUND` with the serials of the state and of the round.
 */
import { type AnyCrdtType, actorNode, rebaserOf, unixMs } from "@coppice/crdt";
import type { GroupNote, SupersededState } from "@coppice/storage";
import { encodeJson } from "../../bytes.ts";
import type { RunEvent } from "../events/run-parts.ts";
import { writeNumber } from "./write-ids.ts";

/** A write of a client that will not be sent. */
export interface SetAsideWrite {
  /** The same in every tab and after every rebase. */
  readonly id: string;
  /** When it was made, in Unix milliseconds. */
  readonly time: number;
  /** The top-level keys of the value that it has changed. Empty for a type without keys, and for an encrypted group. */
  readonly keys: readonly string[];
  /** The reason that a check has given, or another cause. */
  readonly reason: string;
}

export const DEPENDS = "it depends on a write that does not count";

export function setAsideWrite(type: AnyCrdtType, event: RunEvent, reason: string): SetAsideWrite {
  const keys = rebaserOf(type)?.keysOf?.(event.delta, event) ?? [];
  return { id: `${actorNode(event.actor)}:${writeNumber(event)}`, time: unixMs(event.time), keys, reason };
}

type StateName = Pick<SupersededState, "id" | "epoch" | "serial">;

export function roundPrefix({ epoch, serial = 0 }: StateName): string {
  return `a${epoch}.${serial}.`;
}

export function roundNote(state: StateName, round: number | undefined, writes: readonly SetAsideWrite[]): GroupNote {
  return { id: state.id, name: roundPrefix(state) + (round ?? 0), bytes: encodeJson(writes) };
}
