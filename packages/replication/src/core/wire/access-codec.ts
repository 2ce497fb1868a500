/** The bytes of messages about who replicates what, and may: see `messages.ts`. */
import { type Reader, type Writer, malformed } from "@coppice/crdt";
import { GROUP_KEY_BYTES_MAX } from "@coppice/storage";
import {
  ACCESS_ANSWERS,
  type AccessMessage,
  type AllSelections,
  CREDENTIALS_MAX,
  CREDENTIAL_BYTES_MAX,
  type Credential,
  type CredentialReply,
  LEVELS,
  REFUSAL_CAUSES,
  type Refusal,
} from "./messages.ts";

/** The messages that only a member writes. */
export type ServerMessage = Extract<AccessMessage, { kind: "levels" | "refusal" | "users" | "recheck" }>;

export function writeServerMessage(writer: Writer, message: Exclude<ServerMessage, { kind: "users" }>): void {
  if (message.kind === "levels") {
    writer.uint(message.levels.length);
    for (const level of message.levels) writer.byte(level === undefined ? 0 : 1 + LEVELS.indexOf(level));
    return;
  }
  if (message.kind === "refusal") return writeRefusal(writer, message);
  writer.string(message.origin);
  writer.uint(message.clock);
  writer.string(message.user);
  return writer.string(message.prefix);
}

export function writeAccess(writer: Writer, message: Exclude<AccessMessage, ServerMessage>): void {
  if (message.kind === "credential") return writeCredential(writer, message);
  if (message.kind === "selections") return writeSelections(writer, message);
  if (message.kind === "resume") {
    writer.uint(message.id);
    return writer.uint(message.fragments);
  }
  writer.byte(message.kind === "select" ? Number(message.isSelected) : ACCESS_ANSWERS.indexOf(message.level));
  writer.string(message.selection);
}

function writeRefusal(writer: Writer, { key, epoch, actor, seq, cause, reason, bytesMax }: Refusal): void {
  writer.string(key);
  writer.uint(epoch);
  writer.actor(actor);
  writer.uint(seq);
  writer.byte(REFUSAL_CAUSES.indexOf(cause));
  writer.string(reason);
  if (bytesMax !== undefined) writer.uint(bytesMax);
}

function readRefusal(reader: Reader): Refusal {
  const event = { key: readName(reader), epoch: reader.uint(), actor: reader.actor(), seq: reader.uint() };
  // A cause that a later version adds makes the client wait, which loses nothing.
  const [cause, reason] = [REFUSAL_CAUSES[reader.byte()] ?? "unavailable", reader.string()];
  return { kind: "refusal", ...event, cause, reason, ...(reader.left > 0 && { bytesMax: reader.uint() }) };
}

function writeSelections(writer: Writer, { sum, list }: AllSelections): void {
  writer.byte(Number(sum !== undefined));
  if (sum !== undefined) writer.uint(sum.groups);
  for (const word of sum?.digest ?? []) writer.uint32(word);
  if (typeof list !== "number") return writer.bytes(list);
  writer.uint(0);
  writer.uint(list);
}

function writeCredential(writer: Writer, message: Credential | CredentialReply): void {
  writer.byte(Number(message.isReply));
  writer.uint(message.serial);
  if (message.isReply) {
    writer.uint(message.accepted);
    writer.uint(message.validMs);
    return writer.uint(message.messageBytesMax);
  }
  writer.uint(message.credentials.length);
  for (const credential of message.credentials) writer.string(credential);
}

/** The messages that only a member reads. */
export function readForServer(reader: Reader, kind: "selections" | "recheck"): AccessMessage {
  if (kind === "selections") {
    const hasSum = reader.uintMax(1, "the number of sums") === 1;
    const sum = hasSum ? { groups: reader.uint(), digest: [reader.uint32(), reader.uint32()] as const } : undefined;
    // Decoded only after the credential: it unpacks to many times its size.
    const list = reader.bytes();
    return { kind, sum, list: list.length > 0 ? list : reader.uint() };
  }
  return { kind, origin: readName(reader), clock: reader.uint(), user: readName(reader), prefix: readName(reader) };
}

export function readAccess(
  reader: Reader,
  kind: Exclude<AccessMessage["kind"], "selections" | "recheck">,
): AccessMessage {
  if (kind === "levels") {
    const levels = Array.from({ length: reader.count() }, () => LEVELS[reader.uintMax(LEVELS.length, "a level") - 1]);
    return { kind, levels };
  }
  if (kind === "refusal") return readRefusal(reader);
  if (kind === "resume") return { kind, id: reader.uint(), fragments: reader.uint() };
  if (kind === "users") {
    const length = reader.uintMax(CREDENTIALS_MAX, "the number of users");
    return { kind, users: Array.from({ length }, () => reader.string()) };
  }
  const byte = reader.byte();
  const level = ACCESS_ANSWERS[byte];
  if (level === undefined || (kind !== "access" && byte > 1)) throw malformed(`${byte} in a message of kind ${kind}`);
  if (kind === "credential") return readCredential(reader, byte === 1);
  const selection = readName(reader);
  return kind === "select" ? { kind, isSelected: byte === 1, selection } : { kind, level, selection };
}

function readCredential(reader: Reader, isReply: boolean): Credential | CredentialReply {
  const kind = "credential";
  const serial = reader.uint();
  const count = reader.uintMax(CREDENTIALS_MAX, "the number of credentials");
  if (isReply)
    return { kind, isReply, serial, accepted: count, validMs: reader.uint(), messageBytesMax: reader.uint() };
  const credentials = Array.from({ length: count }, () => reader.string());
  if (!credentials.every(fitsCredential)) throw malformed(`a credential of more than ${CREDENTIAL_BYTES_MAX} bytes`);
  return { kind, isReply, serial, credentials };
}

/** Whether a text is short enough for a credential. */
export function fitsCredential(text: string): boolean {
  return new TextEncoder().encode(text).length <= CREDENTIAL_BYTES_MAX;
}

function readName(reader: Reader): string {
  const name = reader.string();
  if (name.length > GROUP_KEY_BYTES_MAX) throw malformed("a selection or a name is too long");
  return name;
}
