// Makes a client's messages wait until the groups that it has selected were looked up.
import { decodeGroupKey, encodeGroupId } from "@coppice/storage";
import { rootOf, subdocumentPrefix } from "../../core/group/subdocument-ids.ts";
import { isLastFence } from "../../clients/serving/gate.ts";
import type { ClientLookups } from "../../clients/serving/levels.ts";
import { type Client, contentsOf } from "../../clients/serving/client.ts";
import type { Bundle, Events, Message, Vector } from "../../core/wire/messages.ts";
import { clientsOf } from "../../clients/serving/protocol.ts";
import { EarlyAcks } from "./early-acks.ts";
import type { FleetEnvironment } from "./environment.ts";
import type { Follower } from "./follower.ts";
import type { Notes } from "./notes.ts";
import type { Rounds, Waiter } from "./rounds.ts";

/** Rechecks that come faster than their answers must not hold a client's output back for ever. */
const HELD_ANSWERS_MAX = 4;

/** Without this, a server would answer that a group does not exist only because it has not read it. */
export class FleetClients implements ClientLookups {
  readonly inTurn: ClientLookups["inTurn"];
  readonly #environment: FleetEnvironment;
  readonly #follower: Follower;
  readonly #rounds: Rounds;
  readonly #notes: Notes;
  /** How many look-ups each client waits for. */
  readonly #open = new WeakMap<Client, number>();
  /** The prefixes that were looked up for each client. */
  readonly #prefixes = new Map<Client, ReadonlySet<string>>();
  /** Clients whose prefixes may have changed. */
  readonly #changed = new Set<Client>();
  /** Read barriers, requests for lists, deletions and writes to subdocuments that have caused their round. */
  readonly #barriers = new WeakSet<Message>();
  /** The clients with a requested recheck, and how often each was identified since its output last left. */
  readonly #held = new WeakMap<Client, number>();

  constructor(
    environment: FleetEnvironment,
    follower: Follower,
    rounds: Rounds,
    notes: Notes,
    inTurn: ClientLookups["inTurn"],
  ) {
    this.inTurn = inTurn;
    this.#follower = follower;
    this.#environment = environment;
    this.#rounds = rounds;
    this.#notes = notes;
  }

  group(client: Client, key: string): void {
    this.#notes.ask(key);
    this.#find(client, { selection: key });
  }

  isUnavailable(key: string, isEnding = false): boolean {
    const prefix = isEnding ? this.#subdocumentsOf(key) : undefined;
    return (this.#follower.failureOf(key) ?? (prefix && this.#follower.failureOf(prefix, true))) !== undefined;
  }

  /** The prefix of the subdocuments that a deletion would end. */
  #subdocumentsOf(key: string): string | undefined {
    const group = this.#environment.core.groups.get(key);
    return group === undefined || group.phase === "deleted" ? undefined : subdocumentPrefix(group.id, group.typeName);
  }

  prefixes(client: Client): void {
    this.#changed.add(client);
    this.#rounds.wake();
  }

  mustWait(client: Client, message?: Message): boolean {
    if (this.#changed.has(client)) this.#findPrefixes(client);
    // A list, like a barrier, must include all that other servers have committed.
    const isBarrier = message?.kind === "point" || (message?.kind === "more" && message.from === 0);
    if (isBarrier && !this.#barriers.has(message)) {
      this.#barriers.add(message);
      this.#find(client, message.kind === "point" && isLastFence(client, message) ? { selection: message.key } : {});
    }
    if (message?.kind === "vector") this.#findSubdocuments(client, message);
    if (message?.kind === "events" || message?.kind === "bundle") this.#findRoots(client, message);
    const mustWait = this.#open.has(client) || this.#environment.ended.aborted;
    if (!mustWait && message?.kind === "bundle") this.#tie(client, contentsOf(message));
    if (!mustWait && (message?.kind === "vector" || message?.kind === "events") && this.#deletes(client, message))
      this.#tie(client, [message]);
    if (!mustWait && (message?.kind === "more" || message?.kind === "sums")) this.#tellGaps(client);
    return mustWait;
  }

  /** A deletion depends on its client's claim, because the next server may refuse it, or the moves out of its group. */
  #tie(client: Client, contents: readonly (Events | Vector)[]): void {
    const { ties } = this.#environment;
    ties.add(contents.map(({ group }) => group.key));
    for (const each of contents) if (this.#deletes(client, each)) ties.require(each.group, { node: client.node });
  }

  /** Whether the epoch of a message is a deletion that is new here, or follows one. */
  #deletes({ levels }: Client, { group: { key, epoch } }: Events | Vector): boolean {
    const known = this.#environment.core.groups.get(key)?.epoch ?? 0;
    return epoch - (epoch % 2) > known && levels.get(key) === "delete";
  }

  /** Subdocuments are deleted in the same append as their root, so they must be known before. */
  #findSubdocuments(client: Client, message: Vector): void {
    const { key, epoch } = message.group;
    const group = this.#environment.core.groups.get(key);
    if (group === undefined || epoch <= group.epoch || client.levels.get(key) !== "delete") return;
    const selection = this.#subdocumentsOf(key);
    if (selection === undefined || this.#barriers.has(message)) return;
    this.#barriers.add(message);
    this.#find(client, { selection, isPrefix: true });
  }

  /** A write to a subdocument is judged by the epoch of its root. While the root is followed, this server also hears of its deletion. */
  #findRoots(client: Client, message: Events | Bundle): void {
    const isRepeated = this.#barriers.has(message);
    for (const { group } of message.kind === "events" ? [message] : message.parts) {
      // A client must not make this server read what it has no access to.
      if ((client.levels.get(group.key) ?? "none") === "none") continue;
      const root = rootOf(this.#environment.core.groups.get(group.key)?.id ?? decodeGroupKey(group.key), group.type);
      if (root === undefined) continue;
      const selection = encodeGroupId(root);
      this.#follower.use(selection, false);
      if (isRepeated || this.#follower.follow(selection).read >= 0) continue;
      this.#barriers.add(message);
      this.#find(client, { selection });
    }
  }

  /** A group that could never be read is in no list or sum, so the client would take the others below its prefix for all. */
  #tellGaps(client: Client): void {
    const { groups } = this.#environment.core;
    const missing = [...this.#follower.failed].filter(({ key }) => !groups.has(key) && client.replicates({ key }));
    for (const selection of client.selections.prefixes) {
      if (missing.some(({ key }) => key.startsWith(selection)))
        client.tell({ kind: "access", level: "unavailable", selection });
    }
  }

  rechecks(client: Client): void {
    if (!this.#held.has(client)) this.#held.set(client, 0);
  }

  identified(client: Client): void {
    client.bypass ??= new EarlyAcks(() => this.#held.has(client) && !client.isBlocked);
    const answers = this.#held.get(client);
    if (answers !== undefined) this.#held.set(client, answers + 1);
  }

  /** The recheck of a link waits for rounds, which bring later writes. They are discarded if it ends a right. */
  holdsOutput(client: Client): boolean {
    const answers = this.#held.get(client);
    if (answers === undefined) return false;
    if (!client.login.rights.some(({ mayWithdraw }) => mayWithdraw)) this.#held.delete(client);
    else if (answers < HELD_ANSWERS_MAX) return true;
    else this.#held.set(client, 0);
    return false;
  }

  /** Call before each round. */
  begin(): void {
    for (const client of this.#changed) this.#findPrefixes(client);
  }

  /** Only the parts that rules cover: a prefix of everything must not load the groups of other users. */
  #findPrefixes(client: Client): void {
    this.#changed.delete(client);
    const former = this.#prefixes.get(client);
    const { prefixes } = client.compared();
    this.#prefixes.set(client, prefixes);
    for (const selection of prefixes)
      if (former?.has(selection) !== true) this.#find(client, { selection, isPrefix: true });
  }

  #find(client: Client, what: Pick<Waiter, "selection" | "isPrefix">): void {
    this.#open.set(client, (this.#open.get(client) ?? 0) + 1);
    const resolve = (): void => {
      const { selection, isPrefix } = what;
      // A client with an empty copy would otherwise find that it equals the server's.
      if (
        selection !== undefined &&
        isPrefix !== true &&
        this.isUnavailable(selection) &&
        client.levels.get(selection) !== "none"
      )
        client.tell({ kind: "access", level: "unavailable", selection });
      const open = (this.#open.get(client) ?? 1) - 1;
      if (open > 0) return void this.#open.set(client, open);
      this.#open.delete(client);
      clientsOf(this.#environment.core)?.proceed(client);
    };
    this.#rounds.wait({ ...what, resolve });
  }

  /** The prefixes that linked clients replicate. */
  wanted(): ReadonlySet<string> {
    const linked = clientsOf(this.#environment.core)?.linked;
    const wanted = new Set<string>();
    for (const [client, prefixes] of this.#prefixes) {
      if (prefixes.size === 0 || linked?.get(client.id) !== client) this.#prefixes.delete(client);
      else for (const prefix of prefixes) wanted.add(prefix);
    }
    return wanted;
  }
}
