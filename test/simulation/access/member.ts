// A member of an access world, under the oracles of secrecy, integrity, confirmation and bounds.
import { type Actor, VersionVector, actorNode } from "@coppice/crdt";
import type { Level } from "@coppice/replication";
import {
  ClientProtocol,
  type Core,
  type Group,
  type Message,
  WriteGuard,
  writeNumber,
} from "@coppice/replication/testing";
import { decodeGroupKey } from "@coppice/storage";
import { RecentStates } from "../equal-sums.ts";
import { expanded } from "../features.ts";
import { type Accounts, Answers, RECHECK_MS } from "./accounts.ts";
import { findUnstored } from "./confirmation.ts";
import { TYPES } from "./content.ts";
import { DeletedContent } from "./deleted-content.ts";
import { Host } from "./host.ts";
import { CLIENTS, type Ledger, clientOf } from "./ledger.ts";
import { usersOf } from "./login.ts";
import { ModelStore } from "./model-store.ts";
import { KEYS, type Stage } from "./stage.ts";
import { type Port, type WireEnd, messagesOf } from "./wire.ts";

/** These paddings take a journal beyond the 64 KiB at which a snapshot is due, and leave the state small. */
const LONG_JOURNAL: readonly number[] = [23_000, 23_000, 23_000, 1];

/** The group of a message that needs a level; empty for others. */
function keyAskedAbout(message: Message | undefined): string {
  if (message?.kind === "vector" || message?.kind === "short" || message?.kind === "events") return message.group.key;
  // Neither has an answer.
  if (message?.kind === "ack" || message?.kind === "summary") return "";
  return message !== undefined && "key" in message ? message.key : "";
}

export class Member {
  readonly host: Host;
  /** The events that clients have asked about, by client, group and epoch. */
  readonly #named = new Map<string, VersionVector>();
  readonly #stage: Stage;
  readonly #accounts: Accounts;
  readonly #ledger: Ledger;
  /** Each client with the ids of the messages that it has sent in fragments. */
  readonly #uploads = new Set<string>();
  readonly #links = new Map<string, { readonly link: WireEnd; readonly answers: Answers }>();
  /** The frames that wait in the intruder's paused links. Other links go on delivering, as a transport may with what it has read. */
  readonly #unread = new WeakMap<object, Uint8Array[]>();
  readonly #paused = new WeakSet<object>();
  /** The version of each group's engine when it was last checked. */
  readonly #checked = new WeakMap<object, number>();
  readonly #backups: ModelStore[] = [new ModelStore()];
  readonly #deleted: DeletedContent;
  #clients: ClientProtocol;
  #states = new RecentStates();
  #lacksType: boolean;

  readonly door: Port = {
    linkUp: (link) => {
      this.#links.set(link.peer, { link, answers: new Answers() });
      this.#clients.linkUp(link);
      const client = this.#clients.linked.get(link.peer);
      if (client !== undefined) client.fragmentBytes = this.#stage.fragmentBytes;
    },
    linkDown: (link) => {
      this.#links.delete(link.peer);
      const client = this.#clients.linked.get(link.peer);
      this.#clients.linkDown(link);
      if (this.#clients.downloads.keptBytes + this.#clients.uploads.keptBytes > this.#stage.limits.resumeBytesMax)
        this.#stage.violate("bounds", `${this.host.name} keeps too much for interrupted transfers`);
      if ((client?.selections.size ?? 0) > 0)
        this.#stage.violate("bounds", `selections of ${link.peer} outlive its link`);
    },
    frame: (link, bytes) => {
      // The answer to a question of the intruder is judged when the member reads that question.
      if (this.#unread.get(link)?.push(bytes) !== undefined) return;
      const client = this.#clients.linked.get(link.peer);
      for (const message of messagesOf(bytes)) {
        if (message.kind === "fragment") this.#uploads.add(`${link.peer} ${message.id}`);
        if (message.kind !== "point" || message.vector.size === 0) continue;
        const name = `${link.peer} ${message.key} ${message.epoch}`;
        if (!this.#named.has(name)) this.#named.set(name, new VersionVector());
        this.#named.get(name)?.merge(message.vector);
      }
      const [first, ...others] = link.peer === "mal" ? messagesOf(bytes) : [];
      const key = others.length === 0 ? keyAskedAbout(first) : "";
      const [isForbidden, told] = [client?.levels.get(key) === "none", client?.told];
      this.#clients.frame(link, bytes);
      if (isForbidden && client?.told === told)
        this.#stage.violate("secrecy", `${first?.kind} has not had the one answer that hides ${key}`);
    },
    drained: (link) => this.#clients.drained(link),
  };

  constructor(stage: Stage, name: string, accounts: Accounts, ledger: Ledger) {
    this.#stage = stage;
    this.#accounts = accounts;
    this.#ledger = ledger;
    this.#deleted = new DeletedContent(stage, ledger, (key) =>
      [...this.#links.values()].flatMap(({ answers }) =>
        answers.permits(key, "read", stage.now()) ? answers.users : [],
      ),
    );
    this.#lacksType = stage.fault("missing type", 0.2);
    this.host = new Host(stage, name, {
      options: () => (this.#lacksType ? { types: [] } : {}),
      stored: () => ledger.committed(this.host.store),
      check: () => this.#check(),
      effects: {
        send: (link, frame) => this.#send(link as WireEnd, frame, false),
        discovered: () => stage.violate("integrity", `${name} dials an address that a client gave`),
        rechecked: (user, prefix) => {
          if (user === "forged") stage.violate("integrity", `${name} takes a client's recheck`);
          stage.log?.(name, `is asked to recheck "${user}" below "${prefix}"`);
          for (const { answers } of this.#links.values()) answers.requested(user, prefix);
        },
        notice: (code, message, about) => {
          stage.log?.(name, `${code}: ${message}`);
          // The end of the tick does not show the events that a deletion has followed within it.
          if (code === "EPOCH_SUPERSEDED") for (const group of this.host.core.active) this.#checkEvents(group);
          if (code === "UNKNOWN_TYPE" && this.#lacksType) return;
          const isWrong =
            code === "MALFORMED_FRAME" ? about?.peer !== "mal" : /CONFLICT|UNKNOWN_TYPE|REUSED/.test(code);
          if (isWrong) stage.violate("integrity", `${name}: ${code}: ${message}`);
        },
      },
    });
    ledger.stores.set(name, this.host.store);
    this.#clients = this.#serve();
  }

  #send(link: WireEnd, frame: Uint8Array, isToClient: boolean): boolean {
    const { core, name } = this.host;
    for (const message of link.outgoing.read(frame).map((sent) => expanded(sent, core))) {
      if (isToClient && !this.#mayHear(link.peer, message))
        this.#stage.violate("secrecy", `${name} sends ${link.peer} ${JSON.stringify(message)}`);
      const secret = isToClient && this.#deleted.findIn(message, this.#links.get(link.peer)?.answers.users ?? []);
      if (secret) this.#stage.violate("secrecy", `${name} sends ${link.peer} the deleted content of ${secret}`);
      if (message.kind === "sums") this.#states.observe(core.groups.views());
      const unstored = findUnstored(this.#ledger, link.peer, message, this.#states);
      if (unstored !== undefined)
        this.#stage.violate(
          "confirmation",
          `${name} sends ${link.peer} ${message.kind} with ${unstored}, which is not stored`,
        );
    }
    return link.send(frame);
  }

  #serve(): ClientProtocol {
    const { host } = this;
    this.#watchSaid(host.core);
    return host.core.serve(
      (environment) =>
        new ClientProtocol(environment, {
          recheckIntervalMs: RECHECK_MS,
          isSole: () => this.#ledger.isSole,
          guard: new WriteGuard({
            checks: this.#ledger.verdicts?.checksOf(host.name) ?? [],
            groupBytesMax: this.#stage.limits.userGroupBytesMax,
            wrote: undefined,
            now: () => this.#stage.now(),
            notice: (code, message) => {
              if (!message.includes("no verdict on")) this.#stage.violate("acceptance", `${code}: ${message}`);
            },
          }),
          identify: (peer, token, give) =>
            this.#accounts.identify(this.#links.get(peer)?.answers ?? new Answers(), token, host.whileAlive(give)),
          decide: (user, groups, give) => this.#accounts.decide(user, groups, host.whileAlive(give)),
          send: (link, frame) => this.#send(link as WireEnd, frame, true),
          pause: (link) => {
            if (link.peer === "mal" && !this.#unread.has(link)) this.#unread.set(link, []);
            this.#paused.add(link);
          },
          resume: (link) => this.#resume(link as WireEnd),
          drop: (peer) => void this.#stage.timeline.schedule(0, () => this.#links.get(peer)?.link.cut()),
        }),
    );
  }

  #resume(link: WireEnd): void {
    this.#paused.delete(link);
    if (!this.#unread.has(link)) return;
    const read = (): void => {
      if (this.#paused.has(link) || this.#links.get(link.peer)?.link !== link) return;
      const frames = this.#unread.get(link) ?? [];
      this.#unread.delete(link);
      for (const bytes of frames) this.door.frame(link, bytes);
    };
    this.#stage.timeline.schedule(0, read);
  }

  backUp(): void {
    this.#backups.push(this.host.store.clone());
  }

  /** Starts a new process on what was stored, or on a backup; the first backup is an empty disk. */
  crash(isRestored: boolean): void {
    const { host } = this;
    this.#stage.log?.(host.name, isRestored ? "is restored" : "starts again");
    for (const { link } of this.#links.values()) link.cut();
    if (isRestored) host.store = this.#stage.random.pick(this.#backups).clone();
    this.#ledger.stores.set(host.name, host.store);
    this.#states = new RecentStates();
    host.start();
    this.#clients = this.#serve();
  }

  registerType(): void {
    this.#lacksType = false;
    for (const type of TYPES) this.host.core.register(type);
  }

  write(key: string): void {
    if (this.#lacksType) return;
    const { core } = this.host;
    const paddings = this.#stage.fault("long journal", 0.08) ? LONG_JOURNAL : [0];
    const group = core.open(decodeGroupKey(key), this.#stage.typeOf(key), true);
    this.#ledger.epochs.set(key, Math.max(group.epoch, this.#ledger.epochs.get(key) ?? 1));
    core.load(group, () => this.host.write(group, this.#ledger, paddings, () => this.#expectNoAck(group)));
  }

  #expectNoAck(group: Group): void {
    const level = { replicas: 1, durable: false, among: new Set(CLIENTS) };
    const waiting = this.host.core.expectAcks(group, level, () =>
      this.#stage.violate("integrity", "a client counts as a replica"),
    );
    this.#stage.timeline.schedule(100, () => waiting.cancel());
  }

  delete(key: string): void {
    const group = this.host.core.groups.get(key);
    if (group === undefined) return;
    this.#stage.log?.(this.host.name, `deletes ${key}`);
    this.host.core.delete(group, () => {});
    this.#ledger.epochs.set(key, Math.max(group.epoch, this.#ledger.epochs.get(key) ?? 1));
  }

  #permits(user: string, key: string, needed: Level): boolean {
    return this.#links.get(user)?.answers.permits(key, needed, this.#stage.now()) === true;
  }

  #mayHear(user: string, message: Message): boolean {
    if ("group" in message) return this.#permits(user, message.group.key, "read");
    if ((message.kind === "ack" || message.kind === "point") && this.#onlyConfirms(user, message)) return true;
    if ("key" in message) return this.#permits(user, message.key, "read");
    const readable = (): string[] => KEYS.filter((key) => this.#permits(user, key, "read"));
    switch (message.kind) {
      case "list":
        this.#checkListed(message.entries);
        return message.entries.every(({ hash }) =>
          readable().some((key) => this.host.core.groups.get(key)?.hash === hash),
        );
      case "sums":
        return message.sums.every(({ domain, groups }) => domain === "" && groups <= readable().length);
      case "heartbeat":
        return message.hears === undefined;
      case "resume":
        return this.#uploads.has(`${user} ${message.id}`);
      case "hello":
        return message.domains === undefined;
      default:
        return ["access", "levels", "credential", "users", "features"].includes(message.kind);
    }
  }

  /** Whether it repeats only an epoch and own writes that the client has named in a question. A rebased copy is the same write. */
  #onlyConfirms(user: string, message: Extract<Message, { kind: "ack" | "remind" | "point" }>): boolean {
    const named = this.#named.get(`${user} ${message.key} ${message.epoch}`);
    const events = message.kind === "point" ? [...message.vector] : [[message.actor, message.seq] as const];
    const node = this.#clients.linked.get(user)?.node;
    if (named === undefined) return false;
    const areNamed = ([actor, seq]: readonly [Actor, number]): boolean =>
      [...named].some(([original, last]) => {
        const before = writeNumber({ actor, seq: 0 }) - writeNumber({ actor: original, seq: 0 });
        return actorNode(original) === node && before >= 0 && before + seq <= last;
      });
    return events.every((event) => actorNode(event[0]) === node && areNamed(event));
  }

  /** By digest, since a list may have waited in the queue while its group was deleted. */
  #checkListed(entries: readonly { readonly digest: readonly number[] }[]): void {
    for (const group of this.host.core.groups.views()) {
      const isListed =
        group.phase === "deleted" && entries.some(({ digest }) => digest.join() === group.digest().join());
      if (isListed) this.#stage.violate("selection", `the tombstone of ${group.key} is in a section`);
    }
  }

  /** Watches where presence and broadcasts enter: in a group that no member knows, no effect shows them. */
  #watchSaid({ presence, broadcasts }: Core): void {
    const [onPresence, onBroadcast] = [presence.onPresence.bind(presence), broadcasts.onBroadcast.bind(broadcasts)];
    presence.onPresence = (from, said) => {
      this.#checkSaid(from.id, said, said.state);
      return onPresence(from, said);
    };
    broadcasts.onBroadcast = (from, said) => {
      this.#checkSaid(from.id, said, said.message);
      onBroadcast(from, said);
    };
  }

  /** The bytes begin with the name of their true author. */
  #checkSaid(from: string, { key, origin }: { key: string; origin: string }, bytes: Uint8Array): void {
    if (this.host.core.peers.has(from)) return;
    const isOwn =
      usersOf(from).some((user) => origin.startsWith(`${user}/`)) &&
      (bytes.length === 0 || Buffer.from(bytes).toString().startsWith(from));
    if (!isOwn || !this.#permits(from, key, "write"))
      this.#stage.violate("integrity", `${from} is heard in ${key} as ${origin}`);
  }

  #check(): void {
    for (const key of KEYS) {
      const group = this.host.core.groups.view(key);
      if (group === undefined || group.epoch <= (this.#ledger.epochs.get(key) ?? 1)) continue;
      this.#ledger.epochs.set(key, group.epoch);
      if (group.epoch < 10_000 && CLIENTS.some((user) => this.#permits(user, key, "delete"))) continue;
      this.#stage.violate("integrity", `${this.host.name} follows a client into epoch ${group.epoch} of ${key}`);
    }
    for (const group of this.host.core.active) this.#checkEvents(group);
    this.#deleted.endTick(this.host);
    this.#states.observe(this.host.core.active);
    for (const { id, waiting, selections, levels, queueBytes } of this.#clients.linked.values()) {
      const { clientSelectionsMax, clientQueueBytesMax } = this.#stage.limits;
      const isWithin =
        waiting.length <= 256 && selections.size <= clientSelectionsMax && levels.size <= selections.size;
      // A response that was begun is queued whole, and so are a few that have waited for the same commit.
      const excess = queueBytes - 2 * clientQueueBytesMax - 8192;
      if (
        !isWithin ||
        (excess > 0 && excess > 3 * this.#ledger.writes.reduce((sum, { padding }) => sum + padding + 100, 0))
      )
        this.#stage.violate(
          "bounds",
          `${this.host.name} holds too much for ${id}: ${waiting.length} messages, ${levels.size} levels, ${queueBytes} bytes`,
        );
    }
  }

  #checkEvents({ key, epoch, engine: server }: Group): void {
    if (server === undefined || this.#checked.get(server) === server.version) return;
    this.#checked.set(server, server.version);
    if (!server.hasUnknownType)
      this.#ledger.verdicts?.checkHeld(this.host.name, key, server.value(this.#stage.typeOf(key)));
    for (const [actor, seq] of server.vector) {
      const user = clientOf(actor);
      if (user === undefined || seq <= (this.#ledger.taken.get(key + epoch + actor) ?? 0)) continue;
      this.#ledger.taken.set(key + epoch + actor, seq);
      const fault =
        this.#ledger.forged.get(actor) ?? (this.#permits(user, key, "write") ? undefined : "without the right");
      if (fault !== undefined)
        this.#stage.violate("integrity", `${this.host.name} takes an event of ${user} in ${key} ${fault}`);
    }
  }
}
