/**
 * What a node keeps in memory of a group whose state is not: one record in a `ByteArena`.
 *
 * | field          | bytes                                                                      |
 * |----------------|----------------------------------------------------------------------------|
 * | key            | string                                                                     |
 * | type           | uint: its number among the types that this process has seen                |
 * | epoch, time    | uint, uint                                                                 |
 * | snapshot       | int milliseconds from the time to then, uint its bytes                     |
 * | journal bytes  | uint                                                                       |
 * | issued         | byte: 1 when this process issued something; then actor, uint seq: the last |
 * | history        | uint count, (actor, uint seq) each; uint count, the frontier's actors      |
 *
 * Actors are written as in `actor-numbers.ts`.
 * Digest, domain, hash and flags stand beside it, in columns (`group-rows.ts`). Nothing of this is stored or sent.
 */
import { type Actor, type HybridTime, Reader, VersionVector, Writer, unixMs } from "@coppice/crdt";
import { type Digest, type GroupId, type GroupMeta, decodeGroupKey } from "@coppice/storage";
import { ActorNumbers } from "./actor-numbers.ts";
import type { RestingGroup } from "./resting-group.ts";

/** Within what an int holds, whatever a clock said. */
const DISTANCE_MS_MAX = 2 ** 50;

const NO_HISTORY = Uint8Array.of(0, 0);

/** Meta data whose id, vector and frontier are decoded when they are asked for. */
class RestingMeta implements GroupMeta {
  declare readonly type: string;
  declare readonly epoch: number;
  declare readonly time: HybridTime;
  declare readonly digest: Digest;
  readonly #key: string;
  readonly #actors: ActorNumbers;
  /** The history as it is in the record. */
  declare readonly packed: Uint8Array;
  #id: GroupId | undefined;
  #decoded: { readonly vector: VersionVector; readonly frontier: readonly Actor[] } | undefined;

  constructor(
    key: string,
    fixed: Pick<GroupMeta, "type" | "epoch" | "time" | "digest">,
    packed: Uint8Array,
    actors: ActorNumbers,
  ) {
    this.#key = key;
    this.type = fixed.type;
    this.epoch = fixed.epoch;
    this.time = fixed.time;
    this.digest = fixed.digest;
    this.packed = packed;
    this.#actors = actors;
  }

  get id(): GroupId {
    return (this.#id ??= decodeGroupKey(this.#key));
  }

  get vector(): VersionVector {
    return this.#history.vector;
  }

  get frontier(): readonly Actor[] {
    return this.#history.frontier;
  }

  get #history(): { readonly vector: VersionVector; readonly frontier: readonly Actor[] } {
    if (this.#decoded !== undefined) return this.#decoded;
    const reader = new Reader(this.packed);
    const vector = new VersionVector();
    for (let left = reader.uint(); left > 0; left--) vector.set(this.#actors.read(reader), reader.uint());
    const frontier: Actor[] = [];
    for (let left = reader.uint(); left > 0; left--) frontier.push(this.#actors.read(reader));
    return (this.#decoded = { vector, frontier: frontier.slice() });
  }
}

/** Writes and reads the records of one node. */
export class RestingCodec {
  readonly #types: string[] = [];
  readonly #numbers = new Map<string, number>();
  readonly #actors = new ActorNumbers();
  readonly #record = new Writer(256);

  /** Writes the record of a group; valid until the next one. */
  encode({ key, meta, snapshotAt, snapshotBytes, journalBytes, issued }: RestingGroup): Writer {
    const body = this.#record;
    body.reset();
    body.string(key);
    body.uint(this.#number(meta.type));
    body.uint(meta.epoch);
    body.uint(meta.time);
    body.int(Math.min(snapshotAt - unixMs(meta.time), DISTANCE_MS_MAX));
    body.uint(snapshotBytes);
    body.uint(journalBytes);
    body.byte(issued === undefined ? 0 : 1);
    if (issued !== undefined) {
      this.#actors.write(body, issued.actor);
      body.uint(issued.seq);
    }
    const { history } = meta;
    if (meta instanceof RestingMeta) body.raw(meta.packed);
    else if (history !== undefined) this.#actors.copyHistory(body, history);
    else if (meta.vector.size === 0) body.raw(NO_HISTORY);
    else {
      const entries = [...meta.vector].filter(([, seq]) => seq > 0);
      body.uint(entries.length);
      for (const [actor, seq] of entries) {
        this.#actors.write(body, actor);
        body.uint(seq);
      }
      body.uint(meta.frontier.length);
      for (const actor of meta.frontier) this.#actors.write(body, actor);
    }
    return body;
  }

  #number(type: string): number {
    let number = this.#numbers.get(type);
    if (number === undefined) {
      number = this.#types.push(type) - 1;
      this.#numbers.set(type, number);
    }
    return number;
  }

  /** @param known the key of the record, which then need not be decoded */
  decode(reader: Reader, digest: Digest, known?: string): RestingGroup {
    const end = reader.at + reader.left;
    const keyBytes = reader.uint();
    const key = known ?? reader.stringOf(keyBytes);
    if (known !== undefined) reader.move(reader.at + keyBytes, end);
    const fixed = {
      type: this.#types[reader.uint()] as string,
      epoch: reader.uint(),
      time: reader.uint(),
      digest,
    };
    const snapshotAt = unixMs(fixed.time) + reader.int();
    const snapshotBytes = reader.uint();
    const journalBytes = reader.uint();
    const issued = reader.byte() === 0 ? undefined : { actor: this.#actors.read(reader), seq: reader.uint() };
    const historyAt = reader.at;
    reader.move(end, end);
    // A copy: the arena may be left behind meanwhile, and must not be kept alive.
    const meta = new RestingMeta(key, fixed, reader.copy(historyAt), this.#actors);
    return { key, meta, snapshotAt, snapshotBytes, journalBytes, issued };
  }
}

/** Whether a record is that of the group with this key. */
export function isRecordOf(reader: Reader, key: string): boolean {
  if (reader.uint() !== key.length) return false;
  for (let index = 0; index < key.length; index++) if (reader.byte() !== key.charCodeAt(index)) return false;
  return true;
}
