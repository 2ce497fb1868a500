// Expiry on a member: its marks are notes of their groups, and its clock is a small file.
import { decodeGroupKey, encodeGroupId } from "@coppice/storage";
import { bytesToHex, decodeJson, encodeJson, randomBytes } from "../../basics/bytes.ts";
import type { GroupView } from "../../core/directory/group.ts";
import { groupHash } from "../../core/group/digest.ts";
import type { KnownMembers } from "../../core/membership/known-members.ts";
import type { ReadHandle } from "../../core/sync/consistency/member-reads.ts";
import type { Driver } from "../../node/driver.ts";
import { writeSecret } from "../../basics/secrets.ts";
import { waitFor } from "../../basics/waiting.ts";
import { AgeClock, type ClockEnvironment, type StoredClock } from "./age-clock.ts";
import { Marks } from "./marks.ts";
import type { Site } from "./site.ts";

const NOTE = "e";
const FILE = "expiry";
const FORMAT = 1;
/** The clock is stored this often, so that a crash without a witness takes little from it. */
const STORE_MS = 60_000;
/** A linked member that does not answer within this time counts as absent. */
const ANSWER_MS = 2000;
/** A member of a large cluster is not linked with half of it. */
const PEERS_ENOUGH = 2;

export class MemberSite implements Site {
  readonly #driver: Driver;
  readonly #known: KnownMembers;
  readonly #clocks: ClockEnvironment;
  #clock: AgeClock;
  #clockId = bytesToHex(randomBytes(4));
  #storedAt = -Infinity;

  constructor(driver: Driver, known: KnownMembers) {
    this.#driver = driver;
    this.#known = known;
    this.#clocks = {
      steadyNow: () => performance.now(),
      wallNow: driver.options.now,
      members: () => new Map(Array.from(known.ids, (id) => [id, driver.core.peers.get(id)?.heartbeatTime])),
    };
    this.#clock = new AgeClock(this.#clocks);
  }

  async *open(): AsyncGenerator<(readonly [string, Marks | undefined])[]> {
    const { storage, unlisted } = this.#driver;
    await unlisted?.settled();
    const stored = decodeClock(await storage.readSecret(FILE));
    if (stored !== undefined) [this.#clockId, this.#clock] = [stored.id, new AgeClock(this.#clocks, stored.clock)];
    for await (const notes of storage.listNotes?.({ prefix: NOTE }) ?? []) {
      const page = notes.map(
        ({ id, bytes }) => [encodeGroupId(id), bytes && Marks.decode(bytes, this.#clockId)] as const,
      );
      for (const [, marks] of page) this.#clock.observe(marks?.latestAt ?? 0);
      yield page;
    }
  }

  async tick(): Promise<void> {
    if (this.#clock.advance() || performance.now() - this.#storedAt >= STORE_MS) await this.#store();
  }

  close(): Promise<void> {
    return this.#store();
  }

  async #store(): Promise<void> {
    this.#storedAt = performance.now();
    const bytes = encodeJson({ format: FORMAT, id: this.#clockId, clock: this.#clock.stored() });
    await writeSecret(this.#driver.storage, FILE, bytes);
  }

  save(key: string, marks: Marks | undefined): void {
    const { core, storage } = this.#driver;
    // Notes would pile up while the storage fails.
    if (storage.listNotes === undefined || core.pipeline.failure !== undefined) return;
    core.pipeline.note({ id: decodeGroupKey(key), name: NOTE, bytes: marks?.encode(this.#clockId) });
  }

  now(): number {
    return this.#clock.now();
  }

  latest(): number | undefined {
    return this.#clock.hasGap ? undefined : Math.ceil(this.#clock.now());
  }

  /** Rendezvous hashing: linked members agree on the order without a message, and each comes first for its share of the groups. */
  rank(group: GroupView): number {
    const { core, options, id: self } = this.#driver;
    const own = options.ephemeral === true ? Infinity : groupHash(self + group.key);
    return core.peersOf(group).filter(({ id, isTransient }) => !isTransient && groupHash(id + group.key) < own).length;
  }

  async catchUp(group: GroupView): Promise<string | undefined> {
    const { core } = this.#driver;
    let read: ReadHandle | undefined;
    const begin = (done: () => void): (() => void) => {
      read = core.readFrom(group, { replicas: 0, among: undefined, due: [] }, done);
      return () => read?.cancel();
    };
    await waitFor({ environment: this.#driver, timeoutMs: ANSWER_MS, signal: undefined, begin });
    // A refresh of such a key replaces its whole value. In other maps, a removal would take the parts that the refresh has left alone.
    if (group.typeName === "lwwmap") return undefined;
    if (read?.answered().some((id) => read?.awaited.has(id))) return "this member is still fetching the group";
    const lasting = [...this.#known.ids].filter((id) => !this.#known.isEphemeral(id));
    const absent = lasting.filter((id) => !core.peers.has(id) || read?.awaited.has(id));
    // With this member, these are a majority.
    if (lasting.length - absent.length >= Math.min(PEERS_ENOUGH, Math.ceil(lasting.length / 2))) return undefined;
    return `this member does not reach ${absent.slice(0, 10).join(", ")}; if a member is gone for good, remove it`;
  }
}

/** Without a readable clock, all keys begin a new lifetime. */
function decodeClock(bytes: Uint8Array | undefined): { id: string; clock: StoredClock } | undefined {
  try {
    const stored = bytes && (decodeJson(bytes) as { format: number; id: string; clock: StoredClock });
    return stored?.format === FORMAT ? stored : undefined;
  } catch {
    return undefined;
  }
}
