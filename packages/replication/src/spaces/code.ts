/**
 * The code of a space is an invite (invite-text.ts) with a prefix of its own, so that it never pairs two people's devices. In place
 * of domains it has the space's id, its name as JSON, the label for the device that joins, and a checksum of these three.
 */
import { bytesToHex, encodeJson, sha256 } from "../bytes.ts";
import { type Invite, parseInvite, unwrapped } from "../libp2p/pairing/invite-text.ts";
import { invalid } from "../option-checks.ts";
import type { PeerId } from "../transport.ts";

const INVITE = "coppice-invite-1.";
const PREFIX = "coppice-space-1.";

export interface Code {
  readonly id: string;
  readonly name: string;
  readonly label: string;
  /** For the methods of the space's pairing. */
  readonly invite: string;
  readonly host: PeerId;
}

export function domainsOf({ id, name, label }: Pick<Code, "id" | "name" | "label">): string[] {
  const fields = [id, JSON.stringify(name), label];
  return [...fields, checksumOf(fields)];
}

function checksumOf(fields: readonly string[]): string {
  return bytesToHex(sha256(encodeJson(fields))).slice(0, 8);
}

export function codeOf(invite: string): string {
  return PREFIX + invite.slice(INVITE.length);
}

/** Throws `INVALID_OPTIONS`. */
export function parseCode(code: string): Code {
  const text = typeof code === "string" ? unwrapped(code) : "";
  const start = text.toLowerCase().indexOf(PREFIX);
  if (start < 0 && text.toLowerCase().includes(INVITE))
    throw invalid("this code pairs the devices of one person, and is for no space; ask for a code of the space");
  const invite = start < 0 ? "" : INVITE + text.slice(start + PREFIX.length);
  const { domains = [], addresses = [] } = inviteIn(invite);
  const [id = "", name = "", label = "", checksum] = domains;
  // The id becomes part of a path.
  if (checksum !== checksumOf([id, name, label]) || !/^[\da-f]{32}$/.test(id) || !/^".*"$/s.test(name))
    throw invalid(`this code is incomplete or mistyped; copy the whole code, which begins with ${PREFIX}`);
  return { id, name: String(JSON.parse(name)), label, invite, host: addresses[0]?.split("/").at(-1) ?? "" };
}

/** The error of `parseInvite` would name the wrong prefix. */
function inviteIn(text: string): Partial<Invite> {
  try {
    return parseInvite(text);
  } catch {
    return {};
  }
}
