/**
 * The bits of the message `features`. A position never changes its meaning.
 *
 * | bits            | meaning                                                                                              |
 * |-----------------|------------------------------------------------------------------------------------------------------|
 * | 0 to 15, not 6  | Additions to protocol 1. Release 0.6.0 uses each only towards a peer that announces it.              |
 * | 6               | Never set. It would make release 0.2.0 collect counters that a copied directory may need.            |
 * | 8, of a server  | The server is *sole*: a write of the client that it lacks will count nowhere else.                   |
 * | 16              | The sender is newer than 0.6.0. A member then knows voters, and takes stamps; see `votes.ts`.        |
 * | 17, of a server | The server lacks its data, and accepts no login until it has it. Release 0.6.0 ignores this.         |
 * | 18              | The sender *syncs all*: whatever it confirms, in any way, is on stable storage.                      |
 * | 19              | The sender takes a `state` that is a patch; see `Patch`.                                             |
 */
import type { Message } from "./messages.ts";

const SOLE = 1 << 8;
const REQUIRED = 0xffff & ~(1 << 6) & ~SOLE;
export const AFTER_0_6: number = 1 << 16;
export const LACKS_DATA: number = 1 << 17;
const SYNCS_ALL = 1 << 18;
export const TAKES_PATCHES: number = 1 << 19;

/** What this version announces. Only a server tells its clients that it is not sole. */
export function featureBits(isSole = true, syncsAll = false): number {
  return REQUIRED | AFTER_0_6 | TAKES_PATCHES | (isSole ? SOLE : 0) | (syncsAll ? SYNCS_ALL : 0);
}

export function announcesSync(bits: number): boolean {
  return (bits & SYNCS_ALL) !== 0;
}

export function announcesSole(bits: number): boolean {
  return (bits & SOLE) !== 0;
}

/** Whether this is the announcement of a version that is refused. A missing one proves nothing, because a frame can be lost. */
export function lacksFeatures(message: Message | undefined): boolean {
  return message?.kind === "features" && (message.bits & REQUIRED) !== REQUIRED;
}

/** Whether this hello asks for an answer. Versions before 0.2.0 announce no features, and open a link with it. */
export function isAskingHello(message: Message | undefined): boolean {
  return message?.kind === "hello" && !message.heard;
}
