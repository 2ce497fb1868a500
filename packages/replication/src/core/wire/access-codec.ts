/** The bytes of messages about who replicates what, and may: see `messages.ts`. */
import { type Reader, type Writer, malformed } from "@coppice/crdt";
import { GROUP_KEY_BYTES_MAX } from "@coppice/storage";
import { utf8ToBytes } from "../../basics/bytes.ts";
import {
  ACCESS_ANSWERS,
  type Access,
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

/** Added to the byte of a level. */
const UNCONDITIONAL = 16;

/** The messages that only a member writes. */
export type ServerMessage =
  | CredentialReply
  | Extract<AccessMessage, { kind: "access" | "levels" | "refusal" | "users" | "recheck" }>;

export function writeServerMessage(writer: Writer, message: Exclude<ServerMessage, { kind: "users" }>): void {
  if (message.kind === "levels") {
    writer.uint(message.levels.length);
    for (const [index, level] of message.levels.entries())
      writer.byte(
        (level === undefined ? 0 : 1 + LEVELS.indexOf(level)) + (message.unconditional?.[index] ? UNCONDITIONAL : 0),
      );
    return;
  }
  if (message.kind === "refusal") return writeRefusal(writer, message);
  if (message.kind === "credential") return writeReply(writer, message);
  if (message.kind === "access") {
    writer.byte(ACCESS_ANSWERS.indexOf(message.level) + (message.isUnconditional ? UNCONDITIONAL : 0));
    return writer.string(message.selection);
  }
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
  writer.byte(Number(message.isSelected));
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

function writeCredential(writer: Writer, { serial, credentials }: Credential): void {
  writer.byte(0);
  writer.uint(serial);
  writer.uint(credentials.length);
  for (const credential of credentials) writer.string(credential);
}

function writeReply(writer: Writer, { serial, accepted, validMs, messageBytesMax }: CredentialReply): void {
  writer.byte(1);
  for (const number of [serial, accepted, validMs, messageBytesMax]) writer.uint(number);
}

/** The messages that only a member reads. */
export function readForServer(reader: Reader, kind: "select" | "credential" | "selections" | "recheck"): AccessMessage {
  if (kind === "select") return { kind, isSelected: readChoice(reader, kind, 1) === 1, selection: readName(reader) };
  if (kind === "credential") return readChoice(reader, kind, 1) === 1 ? readReply(reader) : readCredential(reader);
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
  kind: Exclude<AccessMessage["kind"], "select" | "selections" | "recheck">,
): AccessMessage | undefined {
  if (kind === "levels") {
    const read = Array.from({ length: reader.count() }, () => readLevel(reader, kind, LEVELS.length));
    const [levels, unconditional] = [read.map(([index]) => LEVELS[index - 1]), read.map(([, is]) => is)];
    return { kind, levels, ...(unconditional.includes(true) && { unconditional }) };
  }
  if (kind === "refusal") return readRefusal(reader);
  if (kind === "resume") return { kind, id: reader.uint(), fragments: reader.uint() };
  if (kind === "users") {
    const length = reader.uintMax(CREDENTIALS_MAX, "the number of users");
    return { kind, users: Array.from({ length }, () => reader.string()) };
  }
  // A client has no use for credentials.
  if (kind === "credential") return readChoice(reader, kind, 1) === 1 ? readReply(reader) : undefined;
  const [index, isUnconditional] = readLevel(reader, kind, ACCESS_ANSWERS.length - 1);
  const level = ACCESS_ANSWERS[index] as Access["level"];
  return { kind, level, selection: readName(reader), ...(isUnconditional && { isUnconditional }) };
}

function readLevel(reader: Reader, kind: string, max: number): [index: number, isUnconditional: boolean] {
  const byte = reader.byte();
  const index = byte & ~UNCONDITIONAL;
  if (index > max) throw malformed(`${byte} in a message of kind ${kind}`);
  return [index, index !== byte];
}

function readChoice(reader: Reader, kind: AccessMessage["kind"], max: number): number {
  const byte = reader.byte();
  if (byte > max) throw malformed(`${byte} in a message of kind ${kind}`);
  return byte;
}

function readReply(reader: Reader): CredentialReply {
  const [serial, accepted] = [reader.uint(), reader.uintMax(CREDENTIALS_MAX, "the number of credentials")];
  return {
    kind: "credential",
    isReply: true,
    serial,
    accepted,
    validMs: reader.uint(),
    messageBytesMax: reader.uint(),
  };
}

function readCredential(reader: Reader): Credential {
  const [serial, length] = [reader.uint(), reader.uintMax(CREDENTIALS_MAX, "the number of credentials")];
  const credentials = Array.from({ length }, () => reader.string());
  if (!credentials.every(fitsCredential)) throw malformed(`a credential of more than ${CREDENTIAL_BYTES_MAX} bytes`);
  return { kind: "credential", isReply: false, serial, credentials };
}

/** Whether a text is short enough for a credential. */
export function fitsCredential(text: string): boolean {
  return utf8ToBytes(text).length <= CREDENTIAL_BYTES_MAX;
}

function readName(reader: Reader): string {
  const name = reader.string();
  if (name.length > GROUP_KEY_BYTES_MAX) throw malformed("a selection or a name is too long");
  return name;
}
