// For the daemon, which keeps the same store in a file. Loads nothing of libp2p, so that commands start quickly.
export {
  type AdmittedPeer,
  EMPTY_ADMISSION,
  type InviteInfo,
  type Joined,
  parseAdmission,
} from "./admission-record.ts";
export { INVITE_SECONDS, INVITE_SECONDS_MAX } from "./admission-store.ts";
export { type Invite, formatInvite, inviteIdOf, parseInvite } from "./invite-text.ts";
export { DaemonAdmission as AdmissionStore } from "./daemon-admission.ts";
export { NAME_LENGTH_MAX, isPeerId } from "./entry.ts";
export type { TokenChannel } from "../admission-types.ts";
export type { StoredEntry, Trust } from "./roll.ts";
