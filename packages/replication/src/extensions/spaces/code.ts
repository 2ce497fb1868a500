/**
 * The code of a space is an invite (invite-text.ts) with a prefix of its own, so that it never pairs two people's devices. It omits
 * the network key. In place of domains it has the fields of `Contents`, with the name as JSON, and a checksum of the whole.
 */
import { bytesToHex, encodeJson, sha256 } from "../../basics/bytes.ts";
import { ReplicationError } from "../../error.ts";
import type { AdmittingTransport } from "../../transports/libp2p/admission-types.ts";
import { type Invite, formatInvite, parseInvite, unwrapped } from "../../transports/libp2p/pairing/invite-text.ts";
import { invalid } from "../../basics/option-checks.ts";
import type { PeerId } from "../../transport.ts";

const INVITE = "coppice-invite-1.";
const PREFIX = "coppice-space-1.";
/** The network of a lent libp2p node. */
const UNKNOWN = "?";

interface Contents {
  readonly id: string;
  readonly name: string;
  /** For the device that joins. */
  readonly label: string;
  /** A result of `networkOf`. */
  readonly network: string;
}

export interface Code extends Contents {
  /** For the methods of the space's pairing. */
  readonly invite: string;
  readonly host: PeerId;
}

function hashOf(value: unknown): string {
  return bytesToHex(sha256(encodeJson(value))).slice(0, 8);
}

function checksumOf({ addresses, code, expiresAt }: Invite, fields: readonly string[]): string {
  return hashOf([addresses, bytesToHex(code), Math.floor(expiresAt / 1000), fields]);
}

/** Tells two network keys apart without revealing them. */
export function networkOf({ isLent, networkKey }: Pick<AdmittingTransport, "isLent" | "networkKey">): string {
  return isLent ? UNKNOWN : hashOf(networkKey ?? "");
}

export function checkNetwork({ network }: Code, own: string): void {
  if (network === own || network === UNKNOWN || own === UNKNOWN) return;
  throw invalid("the device of this code has another network key; give all transports the same `networkKey`, or none");
}

export function formatCode(invite: Invite, { id, name, label, network }: Contents): string {
  const fields = [id, JSON.stringify(name), label, network];
  const domains = [...fields, checksumOf(invite, fields)];
  return PREFIX + formatInvite({ ...invite, domains, networkKey: undefined }).slice(INVITE.length);
}

/** Throws `INVALID_OPTIONS`. */
export function parseCode(code: string): Code {
  const text = typeof code === "string" ? unwrapped(code) : "";
  const start = text.toLowerCase().indexOf(PREFIX);
  if (start < 0 && text.toLowerCase().includes(INVITE))
    throw invalid("this code pairs the devices of one person, and is for no space; ask for a code of the space");
  const invite = start < 0 ? "" : INVITE + text.slice(start + PREFIX.length);
  let cause: unknown;
  try {
    const parsed = parseInvite(invite);
    const [id = "", name = "", label = "", network = "", checksum] = parsed.domains ?? [];
    const host = parsed.addresses[0]?.split("/").at(-1) ?? "";
    // The id becomes part of a path.
    if (checksum === checksumOf(parsed, [id, name, label, network]) && /^[\da-f]{32}$/.test(id))
      return { id, name: String(JSON.parse(name)), label, network, invite, host };
  } catch (error) {
    cause = error;
  }
  const message = `this code is incomplete or mistyped; copy the whole code, which begins with ${PREFIX}`;
  throw new ReplicationError("INVALID_OPTIONS", message, { cause });
}
