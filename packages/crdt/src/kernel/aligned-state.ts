/**
 * The head of an encoded state has its actors and its base time, to which every write refers; see `state-codec.ts`. So one more actor
 * changes bytes in all rows. Encoding a similar state with the same head makes their common rows equal again.
 */
import { Reader, Writer, malformed } from "../codec.ts";
import { readAmount } from "./counter.ts";
import { SHAPE_COUNTER, SHAPE_LOG, SHAPE_MAP, shapeOf } from "./kinds.ts";
import { readStored } from "./register.ts";
import { PATH_DEPTH_MAX } from "./store.ts";

function readHead(reader: Reader): { readonly actors: readonly string[]; readonly baseTime: number } {
  if (reader.byte() !== 1) throw malformed("not a state of version 1");
  return { actors: Array.from({ length: reader.count() }, () => reader.actor()), baseTime: reader.uint() };
}

/**
 * Returns the head with which `model` begins, and the state of a map as it would be encoded after that head. The result is only a source
 * of bytes for stored patches, so it must never change. Throws `MALFORMED` for any other kind of state.
 *
 * @internal For the other packages of this project.
 */
export function alignState(state: Uint8Array, model: Uint8Array): { head: Uint8Array; body: Uint8Array } {
  const [reader, modelReader, writer] = [new Reader(state), new Reader(model), new Writer(state.length)];
  const [from, to] = [readHead(reader), readHead(modelReader)];
  const ranks = new Map(to.actors.map((actor, rank) => [actor, rank]));
  const rankOf = (former: number): number => ranks.get(from.actors[former] ?? "") ?? 0;
  let copied = reader.at;
  const replace = (change: (former: number) => number): number => {
    writer.raw(state.subarray(copied, reader.at));
    const former = reader.uint();
    writer.uint(change(former));
    copied = reader.at;
    return former;
  };
  const item = (kind: number): void => {
    const hasFlag = replace((head) => 2 * rankOf(Math.floor(head / 2)) + (head % 2)) % 2 === 1;
    reader.uint();
    if (shapeOf(kind) !== SHAPE_COUNTER) {
      replace((time) => Math.min(Math.max(0, from.baseTime - to.baseTime + time), Number.MAX_SAFE_INTEGER));
      if (shapeOf(kind) === SHAPE_LOG) reader.uint();
      if (!hasFlag) readStored(reader);
      return;
    }
    reader.uint();
    readAmount(reader, kind);
    if (!hasFlag) return;
    reader.uint();
    readAmount(reader, kind);
    replace((remover) => remover && 1 + rankOf(remover - 1));
    reader.uint();
  };
  const map = (depth: number): void => {
    if (depth >= PATH_DEPTH_MAX) throw malformed("maps are nested too deeply");
    for (let children = reader.count(); children > 0; children--) {
      reader.string();
      const kind = reader.byte();
      if (shapeOf(kind) === SHAPE_MAP) map(depth + 1);
      else for (let items = reader.count(); items > 0; items--) item(kind);
    }
  };
  map(0);
  reader.done();
  writer.raw(state.subarray(copied));
  return { head: model.subarray(0, modelReader.at), body: writer.take() };
}
