/**
 * The state that is set aside when an epoch ends. Without the code of its type, a node cannot encode one. It then stores the
 * type as `opaque:NAME`, with this body: uint n, n * (bytes delta, actor, uint seq, uint time), and the state before these
 * events as bytes, if there is one.
 */
import { type AnyCrdtType, Reader, Writer } from "@coppice/crdt";
import type { GroupSnapshot } from "@coppice/storage";
import type { GroupEngine } from "./engine.ts";
import { type UnknownState, reviveUnknown } from "./unknown-type.ts";

export function stateToKeep(engine: GroupEngine): GroupSnapshot {
  if (!engine.hasUnknownType) return engine.snapshot() as GroupSnapshot;
  const { base, events } = engine.state as UnknownState;
  const writer = new Writer();
  writer.uint(events.length);
  for (const { delta, at } of events) {
    writer.bytes(delta);
    writer.actor(at.actor);
    writer.uint(at.seq);
    writer.uint(at.time);
  }
  if (base !== undefined) writer.bytes(base);
  return { ...engine.meta(), type: `opaque:${engine.typeName}`, journalPosition: 0, body: writer.take() };
}

/** The name of the group's own type. */
export function keptType(stored: string): string {
  return stored.replace(/^opaque:/, "");
}

/** The body as its type encodes it. Throws `MALFORMED`. */
export function keptBody(state: Pick<GroupSnapshot, "type" | "body">, type: AnyCrdtType | undefined): Uint8Array {
  if (type === undefined || type.name === state.type) return state.body;
  const reader = new Reader(state.body);
  const events = Array.from({ length: reader.count(1) }, () => ({
    delta: reader.bytes(),
    at: { actor: reader.actor(), seq: reader.uint(), time: reader.uint() },
  }));
  return type.encode(reviveUnknown(type, { events, base: reader.left > 0 ? reader.bytes() : undefined }));
}
