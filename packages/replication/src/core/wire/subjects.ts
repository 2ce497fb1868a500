// What an encoded message is about. A `SendQueue` decides by this which messages may pass others.
import { ACTOR_BYTES, Reader } from "@coppice/crdt";
import { kindOf, readEvents, readGroup, readMany, readVector } from "./message-codec.ts";

/**
 * - `write`: pushed events. The writes of one tick may be one transaction, so they pass together or not at all.
 * - `response`: requested events, or a state.
 * - `notice`: any other message about one group.
 * - `control`: a message that depends on the content of no group.
 * - `ordered`: stays behind all earlier messages, as fences and comparisons must.
 * - `barrier`: the same, and nothing about a group passes it.
 * - `login`: a client's credential, which passes everything.
 */
export type Rank = "write" | "response" | "notice" | "control" | "ordered" | "barrier" | "login";

export interface Subjects {
  readonly rank: Rank;
  /** Messages that share one of these keep their order. Most are the keys of groups. */
  readonly names: readonly string[];
  /** It also stays behind the messages of this group, but does not hold them back; see `Events.after`. */
  readonly follows?: string | undefined;
}

/** A client counts the messages about its rights, and compares that with the next heartbeat. No key has a space. */
const RIGHTS = " rights";

export function subjectsOf(message: Uint8Array): Subjects {
  const reader = new Reader(message, 1);
  switch (kindOf(message)) {
    case "events": {
      const { group, repaired, after } = readEvents(reader);
      return { rank: repaired ? "response" : "write", names: [group.key], follows: after?.key };
    }
    case "bundle": {
      const parts = readMany(reader, 1, readEvents);
      const deletions = reader.left > 0 ? readMany(reader, 1, readVector) : [];
      const names = [...parts, ...deletions].map(({ group }) => group.key);
      return { rank: deletions.length > 0 ? "barrier" : "write", names, follows: parts[0]?.after?.key };
    }
    case "state":
      return { rank: "response", names: [readGroup(reader).key] };
    case "vector":
      reader.raw(ACTOR_BYTES * reader.uint());
      return ofVector(reader);
    case "short":
    case "conflict":
      return ofVector(reader);
    case "point": {
      const [key, , id] = [reader.string(), reader.uint(), reader.uint()];
      // Without an id, it may be the fence behind a list.
      return { rank: id === 0 ? "ordered" : "notice", names: [key] };
    }
    case "ack":
    case "remind":
    case "summary":
    case "refusal":
    case "check":
    case "deletions":
    case "broadcast":
      return notice(reader.string());
    case "select":
      reader.byte();
      return notice(reader.string());
    case "access":
      reader.byte();
      return notice(reader.string(), RIGHTS);
    case "credential":
      return reader.byte() === 0 ? { rank: "login", names: [] } : { rank: "control", names: [RIGHTS] };
    case "heartbeat":
    case "features":
    case "users":
      return { rank: "control", names: [RIGHTS] };
    case "presence":
    case "links":
    case "members":
    case "standings":
    case "voters":
    case "level":
    case "recheck":
    case "history":
      return { rank: "control", names: [] };
    case "want":
      return notice();
    case "outside":
    case "selections":
    case "levels":
      return { rank: "barrier", names: [RIGHTS] };
    default:
      return { rank: "ordered", names: [] };
  }
}

/** A deletion keeps its place among all writes, because rows may have been moved out of its group. */
function ofVector(reader: Reader): Subjects {
  const { key, epoch } = readGroup(reader);
  return { rank: epoch > 0 && epoch % 2 === 0 ? "barrier" : "notice", names: [key] };
}

function notice(...names: string[]): Subjects {
  return { rank: "notice", names };
}

/** The key of the group whose events or state begin with these bytes. */
export function groupKeyIn(head: Uint8Array): string | undefined {
  const kind = kindOf(head);
  try {
    return kind === "events" || kind === "state"
      ? readGroup(new Reader(head, kind === "events" ? 2 : 1)).key
      : undefined;
  } catch {
    // The message is validated when it is complete.
    return undefined;
  }
}
