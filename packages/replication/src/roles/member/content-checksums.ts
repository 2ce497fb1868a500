/**
 * Finds, in one exchange with each peer, the groups whose content is the same everywhere.
 *
 * Each side reads its groups in one scan, hashes each one's events and canonical content, and adds the hashes up in buckets.
 * The groups of a bucket whose sums agree are equal. Nothing is said of the others, nor of groups that were left out or of
 * peers that do not answer: those are for `Node.verify`, one by one.
 */
import { Writer } from "@coppice/crdt";
import { type Digest, type GroupStorage, type ScannedSnapshot, withLookups } from "@coppice/storage";
import { nextTurn } from "@coppice/storage/basics";
import { domainIfStoredAt } from "../../core/directory/directory-queries.ts";
import { groupHash } from "../../core/group/digest.ts";
import type { Peer } from "../../core/peers/peer.ts";
import { encodeAnyMessage } from "../../core/wire/member-codec.ts";
import { CHECKSUM_BYTES, type Checksums } from "../../core/wire/messages.ts";
import type { Driver } from "../../node/driver.ts";

export interface Hashed {
  readonly key: string;
  readonly domain: string;
  /** Chooses its bucket. */
  readonly keyHash: number;
}

/** Other work gets a turn this often. */
export const SLICE_MS = 10;
/** Bytes that are hashed between two looks at the clock. */
const STEP_BYTES = 4096;
const SIGN_OF_LIFE_MS = 250;
/** Scans for peers at a time; further questions go unanswered. */
const SCANS_MAX = 8;
export const NO_SUMS: Uint8Array = new Uint8Array(0);

export class ContentChecksums {
  readonly #driver: Driver;
  readonly #storage: GroupStorage;
  /** What takes the replies to each open question of `compareContents`, by id. */
  readonly questions: Map<number, (peer: Peer, sums: Uint8Array) => void> = new Map();
  lastId = 0;
  #scans = 0;

  constructor(driver: Driver, storage: GroupStorage) {
    this.#storage = storage;
    this.#driver = driver;
  }

  onMessage(peer: Peer, message: Checksums): void {
    if (message.isReply) this.questions.get(message.id)?.(peer, message.sums);
    else void this.#answer(peer, message);
  }

  async #answer(peer: Peer, { id, buckets }: Checksums): Promise<void> {
    if (this.#scans >= SCANS_MAX) return;
    this.#scans++;
    try {
      // Not in the middle of the frame that brought the question.
      await nextTurn();
      const bytes = new Uint8Array(buckets * CHECKSUM_BYTES);
      const sums = new Sums(bytes);
      let toldAt = performance.now();
      for await (const _ of this.scan((group, hash) => peer.replicates(group) && sums.add(group, hash))) {
        if (!this.isLinked(peer)) return;
        if (performance.now() - toldAt < SIGN_OF_LIFE_MS) continue;
        toldAt = performance.now();
        this.send(peer, { id, isReply: true, buckets, sums: NO_SUMS });
      }
      this.send(peer, { id, isReply: true, buckets, sums: bytes });
    } finally {
      this.#scans--;
    }
  }

  /** Hashes each group once, and loads none. Yields after each slice of time. */
  async *scan(take: (group: Hashed, hash: Digest) => unknown): AsyncGenerator<void> {
    const inMemory = new Set<string>();
    const writer = new Writer();
    let sliceAt = performance.now();
    let bytes = 0;
    for await (const page of this.#pages()) {
      for (const item of page) {
        const stored = typeof item === "string" ? undefined : item;
        const key = typeof item === "string" ? item : item.row.key;
        const domain = inMemory.has(key) ? undefined : this.#writeContent(key, stored, writer);
        if (domain === undefined) continue;
        if (stored === undefined) inMemory.add(key);
        take({ key, domain, keyHash: groupHash(key) }, hashOf(writer.peek()));
        bytes += writer.length;
        if (bytes < STEP_BYTES) continue;
        bytes = 0;
        if (performance.now() - sliceAt < SLICE_MS) continue;
        yield await nextTurn();
        if (this.#driver.isStopped) return;
        sliceAt = performance.now();
      }
    }
  }

  /** The keys of the active groups, then what is stored, as far as it can be read. */
  async *#pages(): AsyncGenerator<readonly (string | ScannedSnapshot)[]> {
    const { core } = this.#driver;
    const storage = withLookups(this.#storage);
    yield [...core.active].map(({ key }) => key);
    try {
      if (core.active.size < core.groups.size) yield* storage.scanSnapshots?.() ?? [];
    } catch {
      // The rest stays undecided, and loading it tells what is wrong.
    }
  }

  /**
   * Writes a group's digest, which covers its key, type, epoch and version vector, and its content. Returns its domain;
   * undefined for a group that would have to be loaded, or cannot be read.
   */
  #writeContent(key: string, stored: ScannedSnapshot | undefined, writer: Writer): string | undefined {
    const { core } = this.#driver;
    const domain = stored && domainIfStoredAt(core.groups, key, stored.row.digest);
    writer.reset();
    try {
      if (stored !== undefined && domain !== undefined) {
        if (core.table.admission?.admitsNow(stored.body.length) === false) return undefined;
        const type = core.type(stored.row.type);
        for (const lane of stored.row.digest) writer.uint32(lane);
        type?.canonical(type.decode(stored.body), writer);
        return type && domain;
      }
      const group = core.groups.view(key);
      if (group?.engine?.hasUnknownType !== false) return undefined;
      for (const lane of group.digest()) writer.uint32(lane);
      writer.raw(group.engine.canonical());
      return group.domain;
    } catch {
      return undefined;
    }
  }

  isLinked(peer: Peer): boolean {
    return !this.#driver.isStopped && this.#driver.core.peers.get(peer.id) === peer;
  }

  send(peer: Peer, message: Omit<Checksums, "kind">): void {
    if (!this.isLinked(peer)) return;
    peer.post(encodeAnyMessage({ kind: "checksums", ...message }));
    this.#driver.core.flush();
  }
}

/**
 * 64 bits, in two lanes that feed each other. Not cryptographic: it is to find defects, and a member that lies needs no
 * collision. Each step is a bijection, so contents that differ in one byte never collide. Part of the protocol.
 */
function hashOf(bytes: Uint8Array): Digest {
  let high = 0x243f6a88;
  let low = bytes.length;
  // Further steps spread the last bytes over all bits.
  for (let at = 0; at < bytes.length + 3; at++) {
    high = Math.imul(high ^ low ^ (at < bytes.length ? (bytes[at] as number) : 0), 0x85ebca6b);
    high ^= high >>> 15;
    low = Math.imul(low + high, 0xc2b2ae35);
    low ^= low >>> 13;
  }
  return [high >>> 0, low >>> 0];
}

/** For each bucket, the two lanes of its groups' hashes, added up modulo 2^32. */
export class Sums {
  declare readonly bytes: Uint8Array;
  readonly #view: DataView;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  add(group: Hashed, hash: Digest): void {
    const at = this.#placeOf(group);
    this.#view.setUint32(at, this.#view.getUint32(at) + hash[0]);
    this.#view.setUint32(at + 4, this.#view.getUint32(at + 4) + hash[1]);
  }

  /** The sum of a group's bucket. */
  of(group: Hashed): bigint {
    return this.#view.getBigUint64(this.#placeOf(group));
  }

  #placeOf({ keyHash }: Hashed): number {
    return (keyHash % (this.bytes.length / CHECKSUM_BYTES)) * CHECKSUM_BYTES;
  }
}
