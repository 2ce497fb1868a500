/**
 * The list of the writes in a state that is set aside. A backlog can meet refusals in several rounds, which share one state. Each
 * round is a note of its own, named `aEPOCH.STATE.ROUND` with the serials of the state and of the round.
 */
import { type AnyCrdtType, type Stamp, actorNode, rebaserOf, toBase64, unixMs } from "@coppice/crdt";
import type { GroupNote, SetAsideState } from "@coppice/storage";
import { encodeJson } from "../../basics/bytes.ts";
import type { RunEvent } from "../../core/events/run-parts.ts";
import { writeNumber } from "../common/write-ids.ts";
import { type RefusalCode, codeOfReason } from "../common/refusal-reasons.ts";

/** A write of a client that will not be sent. */
export interface SetAsideWrite {
  /** The same in every tab and after every rebase. */
  readonly id: string;
  /** When it was made, in Unix milliseconds. */
  readonly time: number;
  /** The top-level keys of the value that it has changed. Empty for a type without keys. For an encrypted group, only `readSetAside` has them. */
  readonly keys: readonly string[];
  /** The reason that a check has given, or another cause. */
  readonly reason: string;
  /** The kind of that reason. Every write that a node lists has it. */
  readonly code?: RefusalCode;
  /** True if the server has since accepted other values from this device for all that the write had assigned. */
  readonly isCorrected?: boolean;
}

/** It has no code, which follows from the reason. */
export interface StoredWrite extends Omit<SetAsideWrite, "code"> {
  /** In place of keys, which must not be stored in plain text: the encrypted event. A checkpoint may have replaced it in the state. */
  readonly box?: (Stamp & { readonly delta: string }) | undefined;
}

export function setAsideWrite(type: AnyCrdtType, event: RunEvent, reason: string): StoredWrite {
  const { actor, seq, time, delta } = event;
  const keys = rebaserOf(type)?.keysOf?.(delta, event) ?? [];
  const box = type.name === "sealed" ? { actor, seq, time, delta: toBase64(delta) } : undefined;
  return { id: `${actorNode(actor)}:${writeNumber(event)}`, time: unixMs(time), keys, reason, box };
}

/** Adds the code, and the keys of an encrypted write, if `type` can decrypt it. */
export function openWrite({ box, ...write }: StoredWrite, type: AnyCrdtType | undefined): SetAsideWrite {
  const keys = (box && type && rebaserOf(type)?.keysInBox?.(box)) ?? write.keys;
  return { ...write, keys, code: codeOfReason(write.reason) ?? "check" };
}

type StateName = Pick<SetAsideState, "id" | "epoch" | "serial">;

export function roundPrefix({ epoch, serial = 0 }: StateName): string {
  return `a${epoch}.${serial}.`;
}

export function roundNote(state: StateName, round: number | undefined, writes: readonly StoredWrite[]): GroupNote {
  return { id: state.id, name: roundPrefix(state) + (round ?? 0), bytes: encodeJson(writes) };
}
