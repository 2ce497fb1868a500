// Adds the messages that only members write or read to `message-codec.ts`, so that a client's page does not load them.
import { type Reader, VersionVector, Writer, malformed } from "@coppice/crdt";
import { readForServer, writeServerMessage } from "./access-codec.ts";
import { readDeletions, writeDeletions } from "./deletion-codec.ts";
import {
  decodeWith,
  encodeWith,
  readDigest,
  readDomain,
  readEvents,
  readFlag,
  readGroup,
  readHash,
  readMany,
  readMessage,
  readStrings,
  readVector,
  writeBody,
  writeDigest,
  writeGroup,
  writeStrings,
  writeVectorCells,
} from "./message-codec.ts";
import {
  APPROACHES,
  CHECKSUM_BUCKETS_MAX,
  JOINING_PHASES,
  STANDING_STATES,
  STORAGE_STATES,
  type Bundle,
  type Check,
  type Checksums,
  type Heartbeat,
  type List,
  type Member,
  type Message,
  type Objection,
  type Sketch,
  type Standing,
  type StandingsMessage,
  type State,
  type Status,
} from "./messages.ts";
import { CELL_WORDS } from "./sketch.ts";
import { readLevel, readVoters, writeLevel, writeVoters } from "./voters-codec.ts";

/** Encodes one message: `byte kind, body`. */
export function encodeAnyMessage(message: Message): Uint8Array {
  return encodeWith(writeAny, message);
}

/** Reads one message; undefined for a kind that this version does not know. Throws `CrdtError` `MALFORMED`. */
export function decodeAnyMessage(bytes: Uint8Array): Message | undefined {
  return decodeWith(readAny, bytes);
}

/** A state message up to its body of `bodyBytes`, for the caller to append that. */
export function encodeStateHead(state: Omit<State, "kind" | "body">, bodyBytes: number): Uint8Array {
  const writer = new Writer();
  // The last byte is the length of the empty body.
  writer.raw(encodeAnyMessage({ ...state, kind: "state", body: new Uint8Array() }).subarray(0, -1));
  writer.uint(bodyBytes);
  return writer.take();
}

function writeAny(writer: Writer, message: Message): void {
  switch (message.kind) {
    case "heartbeat":
      return writeHeartbeat(writer, message);
    case "links":
      writeStrings(writer, message.added);
      return writeStrings(writer, message.removed);
    case "list":
      return writeList(writer, message);
    case "state":
      return writeState(writer, message);
    case "check":
      return writeCheck(writer, message);
    case "checksums":
      return writeChecksums(writer, message);
    case "history":
      writer.uint(message.id);
      writer.byte(Number(message.isReply));
      return writer.bytes(message.body);
    case "sketch":
      return writeSketch(writer, message);
    case "members":
      return writeMembers(writer, message.members);
    case "known":
      writer.byte(Number(message.isReply));
      writeStrings(writer, message.members);
      return message.processes && writeStrings(writer, message.processes);
    case "outside":
      return writer.byte(APPROACHES.indexOf(message.approach));
    case "objection":
      writer.byte(Number(message.isOverruled));
      writeGroup(writer, message.group);
      return message.vector.encode(writer);
    case "deletions":
      writer.string(message.key);
      return writeDeletions(writer, message.records);
    case "standings":
      return writeStandings(writer, message);
    case "status":
      return writeStatus(writer, message);
    case "voters":
      return writeVoters(writer, message);
    case "level":
      return writeLevel(writer, message);
    case "users":
      return writeStrings(writer, message.users);
    case "limit":
      return writer.uint(message.messageBytesMax);
    case "credential":
      return message.isReply ? writeServerMessage(writer, message) : writeBody(writer, message);
    case "access":
    case "levels":
    case "refusal":
    case "recheck":
      return writeServerMessage(writer, message);
    default:
      return writeBody(writer, message);
  }
}

function readBundle(reader: Reader): Bundle {
  const parts = readMany(reader, 5, readEvents);
  return { kind: "bundle", parts, ...(reader.left > 0 && { deletions: readMany(reader, 5, readVector) }) };
}

function readAny(reader: Reader, kind: string | undefined): Message | undefined {
  switch (kind) {
    case "limit":
      return { kind, messageBytesMax: reader.uint() };
    case "bundle":
      return readBundle(reader);
    case "want":
      return { kind, hashes: readMany(reader, 1, readHash) };
    case "more":
      return { kind, domain: readDomain(reader), version: reader.uint(), from: reader.uint(), upto: reader.uint() };
    case "links":
      return { kind, added: readStrings(reader), removed: readStrings(reader) };
    case "check":
      return readCheck(reader);
    case "checksums":
      return readChecksums(reader);
    case "history":
      return { kind, id: reader.uint(), isReply: readFlag(reader), body: reader.bytes() };
    case "known":
      return readKnown(reader);
    case "members":
      return { kind, members: readMany(reader, 3, readMember) };
    case "outside":
      return { kind, approach: APPROACHES[reader.uintMax(APPROACHES.length - 1, "an approach")] ?? "waits" };
    case "objection":
      return readObjection(reader);
    case "deletions":
      return { kind, key: reader.string(), records: readDeletions(reader) };
    case "standings":
      return {
        kind,
        isReply: readFlag(reader),
        isTransient: readFlag(reader),
        standings: readMany(reader, 5, readStanding),
      };
    case "status":
      return readStatus(reader);
    case "voters":
      return readVoters(reader);
    case "level":
      return readLevel(reader);
    case "select":
    case "credential":
    case "selections":
    case "recheck":
      return readForServer(reader, kind);
    default:
      return readMessage(reader, kind);
  }
}

function writeHeartbeat(writer: Writer, message: Heartbeat): void {
  writer.uint(Math.max(0, Math.floor(message.now)));
  writer.uint(message.hash);
  writeStrings(writer, message.hears ?? []);
}

function writeList(writer: Writer, list: List): void {
  writer.string(list.domain);
  writer.uint(list.from);
  writer.uint(list.to);
  writer.uint(list.entries.length);
  let last = list.from - 1;
  for (const { hash, digest } of list.entries) {
    writer.uint(hash - last - 1);
    writeDigest(writer, digest);
    last = hash;
  }
}

function writeState(writer: Writer, state: State): void {
  writeGroup(writer, state.group);
  writer.byte(state.whole ? 1 : 0);
  state.vector.encode(writer);
  writer.uint(state.frontier.length);
  for (const actor of state.frontier) writer.actor(actor);
  writer.uint(state.time);
  writer.bytes(state.body);
  if (state.patch === undefined) return;
  state.patch.firsts.encode(writer);
  writeVectorCells(writer, state.patch.table);
}

function writeCheck(writer: Writer, check: Check): void {
  writer.string(check.key);
  writer.uint(check.epoch);
  writer.uint(check.id);
  writer.byte(check.isReply ? 1 : 0);
  writeDigest(writer, check.digest);
  writer.string(check.hash);
}

function writeChecksums(writer: Writer, { id, isReply, buckets, sums }: Checksums): void {
  writer.uint(id);
  writer.byte(isReply ? 1 : 0);
  writer.uint(buckets);
  writer.bytes(sums);
}

function writeSketch(writer: Writer, { domain, version, from, cells }: Sketch): void {
  writer.string(domain);
  writer.uint(version);
  writer.uint(from);
  writer.uint(cells.length / CELL_WORDS);
  for (const word of cells) writer.uint32(word);
}

function writeMembers(writer: Writer, members: readonly Member[]): void {
  writer.uint(members.length);
  for (const { peer, addresses, domains } of members) {
    writer.string(peer);
    writeStrings(writer, addresses);
    writeStrings(writer, domains);
  }
}

function writeStatus(writer: Writer, status: Status): void {
  const { isQuestion, phase, storage, expected, hops, members, domains, successors } = status;
  writer.byte(Number(isQuestion));
  writer.byte(JOINING_PHASES.indexOf(phase));
  writer.byte(STORAGE_STATES.indexOf(storage));
  for (const count of [expected, hops, members, domains.length]) writer.uint(count);
  for (const [name, groups] of domains) {
    writer.string(name);
    writer.uint(groups);
  }
  writeStrings(writer, successors);
}

function readStatus(reader: Reader): Status {
  return {
    kind: "status",
    isQuestion: readFlag(reader),
    phase: JOINING_PHASES[reader.uintMax(JOINING_PHASES.length - 1, "a phase")] ?? "member",
    storage: STORAGE_STATES[reader.uintMax(STORAGE_STATES.length - 1, "a state of storage")] ?? "sound",
    expected: reader.uint(),
    hops: reader.uint(),
    members: reader.uint(),
    domains: readMany(reader, 2, () => [readDomain(reader), reader.uint()] as const),
    successors: readStrings(reader),
  };
}

function writeStandings(writer: Writer, { isReply, isTransient, standings }: StandingsMessage): void {
  writer.byte(Number(isReply));
  writer.byte(Number(isTransient));
  writer.uint(standings.length);
  for (const { peer, serial, state, isEphemeral, processes } of standings) {
    writer.string(peer);
    writer.uint(serial);
    writer.byte(STANDING_STATES.indexOf(state));
    writer.byte(Number(isEphemeral));
    writeStrings(writer, processes);
  }
}

function readStanding(reader: Reader): Standing {
  const [peer, serial] = [reader.string(), reader.uintMax(2 ** 52, "a serial")];
  const state = STANDING_STATES[reader.uintMax(STANDING_STATES.length - 1, "a standing")] ?? "active";
  return { peer, serial, state, isEphemeral: readFlag(reader), processes: readStrings(reader) };
}

function readCheck(reader: Reader): Check {
  const [key, epoch, id] = [reader.string(), reader.uint(), reader.uint()];
  return {
    kind: "check",
    key,
    epoch,
    id,
    isReply: readFlag(reader),
    digest: readDigest(reader),
    hash: reader.string(),
  };
}

function readChecksums(reader: Reader): Checksums {
  const [id, isReply, buckets] = [reader.uint(), readFlag(reader), reader.uintMax(CHECKSUM_BUCKETS_MAX, "buckets")];
  if (buckets === 0) throw malformed("checksums without a bucket");
  return { kind: "checksums", id, isReply, buckets, sums: reader.bytes() };
}

function readObjection(reader: Reader): Objection {
  const [isOverruled, group] = [readFlag(reader), readGroup(reader)];
  if (!isOverruled && group.epoch % 2 === 0) throw malformed("an objection for a deleted group");
  return { kind: "objection", isOverruled, group, vector: VersionVector.decode(reader) };
}

function readKnown(reader: Reader): Message {
  const known = { kind: "known", isReply: readFlag(reader), members: readStrings(reader) } as const;
  return reader.left === 0 ? known : { ...known, processes: readStrings(reader) };
}

function readMember(reader: Reader): Member {
  return { peer: reader.string(), addresses: readStrings(reader), domains: readStrings(reader) };
}
