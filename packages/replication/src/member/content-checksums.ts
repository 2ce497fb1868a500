/**
 * Finds, in one exchange with each peer, the groups whose content is the same everywhere.
 *
 * Each side reads its groups in one scan, hashes each one's events and canonical content, and adds the hashes up in buckets.
 * The groups of a bucket whose sums agree are equal. Nothing is said of the others, nor of groups that were left out or of
 * peers that do not answer, as older versions do not: those are for `Node.verify`, one by one.
 */
import { Writer } from "@coppice/crdt";
import { type Digest, type GroupId, type GroupStorage, type ScannedSnapshot, decodeGroupKey } from "@coppice/storage";
import { equals } from "uint8arrays/equals";
import { nextTurn } from "@coppice/storage/basics";
import { domainIfStoredAt } from "../core/directory/directory-queries.ts";
import { groupHash } from "../core/group/digest.ts";
import type { Peer } from "../core/peers/peer.ts";
import { encodeAnyMessage } from "../core/wire/member-codec.ts";
import { CHECKSUM_BUCKETS_MAX, CHECKSUM_BYTES, type Checksums } from "../core/wire/messages.ts";
import { closed } from "../error.ts";
import type { Driver } from "../node/driver.ts";

export interface CompareOptions {
  /** How long a peer may be silent. One that is at work says so all the while. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly onProgress: (groups: number) => void;
}

export interface ComparedContents {
  /** How many groups are the same at every peer that replicates them. */
  readonly equal: number;
  /** All other groups, but for deleted ones. */
  readonly undecided: readonly GroupId[];
}

/** The comparison with one peer. */
interface Exchange {
  readonly peer: Peer;
  readonly ours: Sums;
  theirs: Sums | undefined;
  heardAt: number;
}

interface Hashed {
  readonly key: string;
  readonly domain: string;
  /** Chooses its bucket. */
  readonly keyHash: number;
}

/** Other work gets a turn this often. */
const SLICE_MS = 10;
/** Bytes that are hashed between two looks at the clock. */
const STEP_BYTES = 4096;
const SIGN_OF_LIFE_MS = 250;
/** Scans for peers at a time; further questions go unanswered. */
const SCANS_MAX = 8;
const NO_SUMS = new Uint8Array(0);

export class ContentChecksums {
  readonly #driver: Driver;
  readonly #storage: GroupStorage;
  readonly #questions = new Map<number, readonly Exchange[]>();
  #lastId = 0;
  #scans = 0;

  constructor(driver: Driver, storage: GroupStorage) {
    this.#storage = storage;
    this.#driver = driver;
  }

  /** Rejects with `CLOSED`, or the signal's reason. */
  async compare({ timeoutMs, signal, onProgress }: CompareOptions): Promise<ComparedContents> {
    const { core } = this.#driver;
    const id = ++this.#lastId;
    const buckets = Math.min(core.groups.size + 1, CHECKSUM_BUCKETS_MAX);
    const exchanges = [...core.peers.values()].map((peer): Exchange => {
      return {
        peer,
        ours: new Sums(new Uint8Array(buckets * CHECKSUM_BYTES)),
        theirs: undefined,
        heardAt: performance.now(),
      };
    });
    const isAwaited = ({ peer, theirs, heardAt }: Exchange): boolean =>
      theirs === undefined && this.#isLinked(peer) && performance.now() - heardAt < timeoutMs;
    const hashed: Hashed[] = [];
    this.#questions.set(id, exchanges);
    try {
      for (const { peer } of exchanges) this.#send(peer, { id, isReply: false, buckets, sums: NO_SUMS });
      for await (const _ of this.#scan((group, hash) => {
        hashed.push(group);
        for (const { peer, ours } of exchanges) if (peer.replicates(group)) ours.add(group, hash);
      })) {
        signal.throwIfAborted();
        onProgress(hashed.length);
      }
      while (exchanges.some(isAwaited) && !signal.aborted)
        await new Promise((resolve) => setTimeout(resolve, SLICE_MS));
    } finally {
      this.#questions.delete(id);
    }
    signal.throwIfAborted();
    if (this.#driver.isStopped) throw closed();
    const differing = exchanges.filter(({ ours, theirs }) => theirs === undefined || !equals(ours.bytes, theirs.bytes));
    const equal = new Set<string>();
    for (const group of hashed) if (differing.every((one) => agrees(one, group))) equal.add(group.key);
    const others = [...core.groups.keys()].filter(
      (key) => !equal.has(key) && core.groups.view(key)?.phase !== "deleted",
    );
    return { equal: equal.size, undecided: others.map(decodeGroupKey) };
  }

  onMessage(peer: Peer, message: Checksums): void {
    if (!message.isReply) return void this.#answer(peer, message);
    const exchange = this.#questions.get(message.id)?.find((one) => one.peer === peer);
    if (exchange === undefined) return;
    exchange.heardAt = performance.now();
    if (message.sums.length === exchange.ours.bytes.length) exchange.theirs = new Sums(new Uint8Array(message.sums));
  }

  async #answer(peer: Peer, { id, buckets }: Checksums): Promise<void> {
    if (this.#scans >= SCANS_MAX) return;
    this.#scans++;
    try {
      // Not in the middle of the frame that brought the question.
      await nextTurn();
      const sums = new Sums(new Uint8Array(buckets * CHECKSUM_BYTES));
      let toldAt = performance.now();
      for await (const _ of this.#scan((group, hash) => peer.replicates(group) && sums.add(group, hash))) {
        if (!this.#isLinked(peer)) return;
        if (performance.now() - toldAt < SIGN_OF_LIFE_MS) continue;
        toldAt = performance.now();
        this.#send(peer, { id, isReply: true, buckets, sums: NO_SUMS });
      }
      this.#send(peer, { id, isReply: true, buckets, sums: sums.bytes });
    } finally {
      this.#scans--;
    }
  }

  /** Hashes each group once, and loads none. Yields after each slice of time. */
  async *#scan(take: (group: Hashed, hash: Digest) => unknown): AsyncGenerator<void> {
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
    const storage = this.#storage;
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

  #isLinked(peer: Peer): boolean {
    return !this.#driver.isStopped && this.#driver.core.peers.get(peer.id) === peer;
  }

  #send(peer: Peer, message: Omit<Checksums, "kind">): void {
    if (!this.#isLinked(peer)) return;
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
class Sums {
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

function agrees({ peer, ours, theirs }: Exchange, group: Hashed): boolean {
  return !peer.replicates(group) || ours.of(group) === theirs?.of(group);
}
