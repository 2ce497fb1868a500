/**
 * Erases history on every member. An *erasure* is a random name and the selections that it covers. Members exchange the set of
 * erasures directly. In a group, a client with wide rights could read it or add to it.
 *
 * A member stores and passes on only an erasure that it has applied, after it has caught up with the member that told it. So a
 * member that returns has the deletion itself before it erases, and does not keep the content when the deletion arrives.
 */
import { type Archive, type GroupId, encodeGroupId } from "@coppice/storage";
import { bytesToHex, decodeJson, encodeJson, randomBytes } from "../../../basics/bytes.ts";
import type { Peer } from "../../../core/peers/peer.ts";
import { loadUnlessDeleted } from "../../../node/groups.ts";
import type { LocalRole } from "../../../node/local-role.ts";
import { removeSetAside } from "../../../node/remove-set-aside.ts";
import { listSetAside } from "../../../node/replica/set-aside.ts";
import type { PeerId } from "../../../transport.ts";
import { GROUPS_AT_ONCE, catchUp } from "./catch-up.ts";
import type { Call, Exchange, Topic } from "./exchange.ts";
import type { Past } from "./past.ts";

/** The notes have this kind, followed by the name of their erasure, and belong to a group that need not exist. */
const NOTE = "z";
const NOTE_GROUP = "erasures";
const ERASURES_AT_ONCE = 200;
const CONFIRM_MS = 10_000;

type Erasure = readonly [name: string, selections: readonly string[]];

/** Both sides send the digest of the erasures that they have applied. */
interface Message {
  readonly digest: string;
  readonly erasures?: readonly Erasure[];
  /** In an answer: whether those of the question are applied. */
  readonly isDone?: boolean;
}

export interface ErasuresEnvironment {
  readonly role: LocalRole;
  readonly exchange: Exchange;
  readonly past: Past;
  archives(): readonly Archive[];
}

export class Erasures {
  readonly #environment: ErasuresEnvironment;
  readonly #topic: Topic<Message, Message>;
  readonly #applied = new Map<string, readonly string[]>();
  #digest = 0n;
  /** What is being erased, of which nothing new is kept. */
  readonly #running = new Set<readonly string[]>();
  /** Several peers tell the same erasure, and it is to be applied once. */
  #turn: Promise<unknown> = Promise.resolve();
  /** The last digest of each peer. */
  readonly #digests = new WeakMap<Peer, string>();
  /** The two digests that differed at the last tick. */
  readonly #differed = new WeakMap<Peer, string>();

  constructor(environment: ErasuresEnvironment) {
    this.#environment = environment;
    const answer = async ({ digest, erasures = [] }: Message, peer: Peer): Promise<Message> => {
      this.#digests.set(peer, digest);
      const isDone = erasures.length === 0 || (await this.#inTurn(() => this.#follow(erasures, peer)));
      return { digest: this.#digestText, isDone };
    };
    this.#topic = environment.exchange.serve({ name: "erasures", answer });
  }

  async load(): Promise<void> {
    for (const { name, bytes } of await this.#environment.role.driver.listNotes(NOTE, NOTE_GROUP))
      this.#remember([name.slice(NOTE.length), decodeJson(bytes as Uint8Array) as string[]]);
  }

  isErasing(key: string): boolean {
    for (const selections of this.#running) if (selections.some((selection) => key.startsWith(selection))) return true;
    return false;
  }

  get #digestText(): string {
    return this.#digest.toString(16);
  }

  #remember([name, selections]: Erasure): void {
    if (!this.#applied.has(name)) this.#digest ^= BigInt(`0x${name}`);
    this.#applied.set(name, selections);
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#turn.then(work);
    this.#turn = result.catch(() => {});
    return result;
  }

  /** Runs `first`, erases, and resolves to the connected members that have confirmed it. */
  async erase(selections: readonly string[], call: Call, first?: () => Promise<void>): Promise<PeerId[]> {
    const { role, exchange } = this.#environment;
    const erasure: Erasure = [bytesToHex(randomBytes(8)), selections];
    await this.#apply([erasure], async (ids) => {
      await first?.();
      // The removal of the content may have been written at another member.
      await catchUp(role.driver, ids(), call.signal);
      return true;
    });
    const { peers } = exchange;
    const answers = await Promise.all(peers.map((peer) => this.#tell(peer, [erasure], call)));
    return peers.filter((_, at) => answers[at]).map(({ id }) => id);
  }

  async #follow(erasures: readonly Erasure[], teller: Peer): Promise<boolean> {
    const news = erasures.filter(([name]) => /^[\da-f]{16}$/.test(name) && !this.#applied.has(name));
    if (news.length === 0) return true;
    const isDone = await this.#apply(news, (ids) =>
      catchUp(this.#environment.role.driver, ids(), undefined, [teller.id]),
    );
    for (const peer of isDone ? this.#environment.exchange.peers : [])
      if (peer !== teller) void this.#tell(peer, news, background()).catch(() => {});
    return isDone;
  }

  /** Erases in any case, but the erasures count as applied only if `prepare` resolves to true. */
  async #apply(erasures: readonly Erasure[], prepare: (ids: () => GroupId[]) => Promise<boolean>): Promise<boolean> {
    const { role, archives } = this.#environment;
    const { core, storage } = role.driver;
    const selections = erasures.flatMap(([, own]) => own);
    const ids = (): GroupId[] =>
      selections.flatMap((each) => Array.from(core.groups.viewsAfter(each, ""), ({ id }) => id));
    this.#running.add(selections);
    try {
      const isPrepared = await prepare(ids);
      const all = ids();
      for (let at = 0; at < all.length; at += GROUPS_AT_ONCE)
        await this.#forgetEvents(all.slice(at, at + GROUPS_AT_ONCE));
      await this.#removeSetAside();
      for (const archive of archives()) for (const selection of selections) await archive.erase(selection);
      await storage.sync();
      if (!isPrepared) return false;
      const notes = erasures.map(([name, own]) => ({ id: NOTE_GROUP, name: NOTE + name, bytes: encodeJson(own) }));
      await (await role.driver.committed()).commit({ notes }, { sync: true });
      for (const erasure of erasures) this.#remember(erasure);
      return true;
    } finally {
      this.#running.delete(selections);
    }
  }

  /** The storage keeps two snapshots of a group and the journal between them, so it takes two new ones. */
  async #forgetEvents(ids: readonly GroupId[]): Promise<void> {
    const { role, past } = this.#environment;
    const { driver } = role;
    const snapshot = async (id: GroupId): Promise<void> => {
      const group =
        driver.core.groups.view(encodeGroupId(id))?.phase === "deleted"
          ? undefined
          : driver.core.groups.get(encodeGroupId(id));
      if (group === undefined || group.phase === "failed") return;
      const type = past.typeOf(group.typeName);
      if (type !== undefined) driver.core.register(type);
      await loadUnlessDeleted(driver, group);
      group.engine?.forgetRuns();
    };
    for (let round = 0; round < 2; round++) {
      await Promise.all(ids.map(snapshot));
      await driver.settled();
    }
  }

  /** A member that had unsent writes has set the whole state of a deleted group aside. */
  async #removeSetAside(): Promise<void> {
    const { driver } = this.#environment.role;
    for (const { id, epoch, serial } of await listSetAside(await driver.committed())) {
      const key = encodeGroupId(id);
      if (this.isErasing(key) && driver.core.groups.view(key)?.phase === "deleted")
        await removeSetAside(driver, id, epoch, serial);
    }
  }

  async #tell(peer: Peer, erasures: readonly Erasure[], call: Call): Promise<boolean> {
    const question = { digest: this.#digestText, erasures };
    const answer = await this.#environment.exchange.ask(peer, this.#topic, question, call, CONFIRM_MS);
    if (answer !== undefined) this.#digests.set(peer, answer.digest);
    return answer?.isDone === true;
  }

  /** Compares the digests, and tells all erasures if they differ. It is the first message on each link. Never rejects. */
  async compare(peer: Peer): Promise<void> {
    try {
      if (!(await this.#tell(peer, [], background())) || this.#digests.get(peer) === this.#digestText) return;
      const all = [...this.#applied];
      for (let at = 0; at < all.length; at += ERASURES_AT_ONCE)
        if (!(await this.#tell(peer, all.slice(at, at + ERASURES_AT_ONCE), background()))) return;
    } catch {
      // The node is closing.
    }
  }

  /** Repeats what a lost message or a failure has interrupted. Digests that differ only for a moment are left alone. */
  tick(): void {
    for (const peer of this.#applied.size === 0 ? [] : this.#environment.role.driver.core.peers.values()) {
      const digests = `${this.#digests.get(peer)} ${this.#digestText}`;
      const hasLasted = this.#differed.get(peer) === digests;
      this.#differed.set(peer, digests);
      if (hasLasted && this.#digests.get(peer) !== this.#digestText) void this.compare(peer);
    }
  }
}

function background(): Call {
  return { signal: undefined, silent: new Set() };
}
