// An honest client of an access world: what its application does, under the oracles of selection, delivery and confirmation.
import { isDeepStrictEqual } from "node:util";
import { DEFAULT_LIMITS, type Level, allows } from "@coppice/replication";
import { type Group, type Message, type OwnLevel, decodeMessage, mayOpen } from "@coppice/replication/testing";
import { decodeGroupKey, encodeGroupId, encodeGroupPrefix } from "@coppice/storage";
import { expanded } from "../features.ts";
import { type Accounts, ruleOf } from "./accounts.ts";
import { SaveState, claimOf } from "./confirmation.ts";
import { Fates } from "./fates.ts";
import { Host } from "./host.ts";
import type { Ledger, Write } from "./ledger.ts";
import { Login } from "./login.ts";
import { ModelStore } from "./model-store.ts";
import { OutboxFile } from "./outbox-file.ts";
import { KEYS, type Stage } from "./stage.ts";
import type { Port, WireEnd } from "./wire.ts";

/** Ahead and behind: slightly, within `clockSkewMaxMs`, and beyond it. */
const SKEWS_MS: readonly number[] = [0, -20_000, 20_000, -1.8e6, 1.8e6, -1e7, 1e7, 1e7];
/** Paddings that exceed the smaller `clientMessageBytesMax`: as a batch of one tick, and as a single event. */
const LARGE_BATCH: readonly number[] = Array.from({ length: 8 }, () => 500);
const LARGE_EVENT = 2500;
/** A server refuses a message in smaller fragments. */
const UPLOAD_FRAGMENT_BYTES_MIN = 1024;
const PIN = encodeGroupPrefix(["docs"]);

export class Device {
  readonly host: Host;
  readonly login: Login;
  fates: Fates;
  #saveState: SaveState;
  #outbox: OutboxFile;
  /** Takes up the storage of the other user, once that has one. */
  #switchBack: (() => void) | undefined;
  readonly #stage: Stage;
  readonly #accounts: Accounts;
  readonly #ledger: Ledger;
  readonly #open = new Map<string, Group>();
  readonly #everSelected = new Set<string>();
  /** The messages of the current frame, without those up to the last sketch that the client has recovered. */
  #frame: readonly Message[] = [];
  #isPinned = false;
  #levels: ReadonlyMap<string, OwnLevel> = new Map();
  /** Puts back the storage that an earlier process has left. */
  #restore: (() => void) | undefined;

  readonly port: Port = {
    linkUp: (link) => {
      this.fates.linked(link);
      this.#saveState.linkUp();
      this.host.core.linkUp(link);
      this.#fragmentUploads(link);
    },
    linkDown: (link) => {
      this.#saveState.linkDown();
      this.host.core.linkDown(link);
    },
    frame: (link, bytes) => {
      const messages = link.incoming.read(bytes);
      for (const message of messages) this.#received(message);
      this.#frame = messages;
      this.host.core.frame(link, bytes);
    },
    drained: (link) => this.host.core.drained(link),
  };

  constructor(stage: Stage, name: string, accounts: Accounts, ledger: Ledger) {
    this.#stage = stage;
    this.#accounts = accounts;
    this.#ledger = ledger;
    this.login = new Login(stage, name, accounts);
    this.#outbox = this.#newOutbox();
    this.host = new Host(stage, name, {
      options: () => ({
        // Only the server knows its limit.
        limits: { ...stage.limits, clientMessageBytesMax: DEFAULT_LIMITS.clientMessageBytesMax },
        selections: this.#isPinned ? [PIN] : [],
        client: {
          levels: this.#levels,
          levelsChanged: () => {},
          loginChanged: () => {},
          opener: { user: this.login.user },
          credentials: (give) => this.login.fetch(this.host.whileAlive(give)),
          readRetained: (id, done) => this.host.readRetained(id, done),
          ...this.#outbox.open(),
        },
      }),
      check: () => this.#check(),
      effects: {
        send: (link, frame) => {
          for (const message of (link as WireEnd).outgoing.read(frame)) {
            const whole = expanded(message, this.host.core);
            this.login.sent(whole, this.fates.sent(whole));
          }
          return (link as WireEnd).send(frame);
        },
        notice: (code, message, about) => {
          stage.log?.(name, `${code}: ${message}`);
          if (/MALFORMED|CONFLICT|REUSED|DAMAGED/.test(code)) stage.violate("protocol", `${name}: ${code}: ${message}`);
          if (about?.group === undefined || (code !== "WRITE_REFUSED" && code !== "SET_ASIDE")) return;
          this.fates.told(encodeGroupId(about.group));
        },
      },
    });
    this.fates = new Fates(stage, accounts, ledger, this.host);
    this.#saveState = new SaveState(stage, ledger, this.host);
    this.#watchRecovered();
    this.host.core.serverLink?.enter();
    if (stage.fault("wrong clock", 0.4)) this.setClock();
  }

  #newOutbox(): OutboxFile {
    return new OutboxFile(this.#stage, (key, remaining) => this.fates.released(key, remaining));
  }

  /** A write in fragments counts as sent once it is queued: the client cannot know how much of it has arrived. */
  #fragmentUploads(link: WireEnd): void {
    const server = this.host.core.peers.get(link.peer);
    if (server === undefined) return;
    server.fragmentBytes = Math.max(UPLOAD_FRAGMENT_BYTES_MIN, this.#stage.fragmentBytes);
    const answer = server.answer.bind(server);
    server.answer = (bytes, key) => {
      const message = bytes.length > server.fragmentBytes ? decodeMessage(bytes) : undefined;
      if (message !== undefined) this.fates.sent(message);
      answer(bytes, key);
    };
  }

  /** A sketch counts as received once the client has recovered its vector. */
  #watchRecovered(): void {
    const link = this.host.core.serverLink;
    if (link === undefined) return;
    const take = link.take.bind(link);
    link.take = (server, message) => {
      if (message.kind === "vector") this.#receivedSketch(message);
      return take(server, message);
    };
  }

  #receivedSketch(recovered: Extract<Message, { kind: "vector" }>): void {
    const index = this.#frame.findIndex(
      (each) => (each.kind === "short" || each.kind === "vector") && each.group.key === recovered.group.key,
    );
    const wasWhole = this.#frame[index]?.kind === "vector";
    if (index < 0) return;
    this.#frame = this.#frame.slice(index + 1);
    if (wasWhole) return;
    this.#received(recovered);
    // The rest of the frame is newer than this answer, and may acknowledge what it lacks.
    for (const later of this.#frame) this.#saveState.received(later);
  }

  #received(message: Message): void {
    this.#saveState.received(message);
    if (message.kind === "credential") this.#outbox.knowsLimit = true;
    const claim = claimOf(message);
    if (claim !== undefined) this.fates.confirmed(claim);
  }

  setClock(): void {
    this.host.skewMs = this.#stage.random.pick(SKEWS_MS);
    this.#stage.log?.(this.host.name, `has a clock that is ${this.host.skewMs} ms ahead`);
  }

  /** The other user signs in. The storage must refuse that user, whose own storage the application then opens. */
  changeUser(): void {
    const { host, login } = this;
    this.#stop(false);
    login.change();
    const { record } = this.#outbox;
    if (record !== undefined && mayOpen(record, { user: login.user }, true))
      this.#stage.violate("secrecy", `${login.user} may open the storage of ${login.other}`);
    const own = [this.fates, this.#saveState, this.#outbox, host.store, this.#levels, this.#restore] as const;
    if (this.#switchBack === undefined) {
      this.fates = new Fates(this.#stage, this.#accounts, this.#ledger, host);
      this.#saveState = new SaveState(this.#stage, this.#ledger, host);
      [this.#outbox, host.store, this.#levels, this.#restore] = [
        this.#newOutbox(),
        new ModelStore(),
        new Map(),
        undefined,
      ];
    } else this.#switchBack();
    this.#switchBack = () => {
      [this.fates, this.#saveState, this.#outbox, host.store, this.#levels, this.#restore] = own;
    };
    this.#start();
  }

  /** For a while the running client gets the other user's credentials. Only its first login can tell it which account is its own. */
  confuseUsers(): void {
    const { timeline, random } = this.#stage;
    if (this.#outbox.record?.user === undefined) return;
    this.login.confusedUntil = timeline.now + random.pick([100, 2000]);
    this.host.core.serverLink?.credentials.replace();
  }

  #may(key: string, needed: Level): boolean {
    return allows(this.host.core.levels.get(key) ?? "delete", needed);
  }

  /** As `Node.open` does. */
  open(key: string): void {
    const { core } = this.host;
    const release = core.serverLink?.hold(key);
    this.#everSelected.add(key);
    const finish = this.host.whileAlive(() => {
      if (this.#may(key, core.groups.get(key)?.phase === "deleted" ? "delete" : "read")) {
        const group = core.open(decodeGroupKey(key), this.#stage.typeOf(key), true);
        this.#stage.log?.(this.host.name, `opens ${key} in epoch ${group.epoch}`);
        if (!this.#open.has(key)) group.handles++;
        this.#open.set(key, group);
        core.load(group, () => {});
      }
      release?.();
    });
    if (core.groups.has(key) || core.peers.size === 0) return finish();
    this.#stage.timeline.schedule(
      300,
      core.probe(key, this.#stage.typeOf(key).name, () => void this.#stage.soon.push(finish)),
    );
  }

  close(key: string): void {
    const group = this.#open.get(key);
    if (group === undefined) return;
    this.#stage.log?.(this.host.name, `closes ${key}`);
    this.#open.delete(key);
    group.handles--;
    this.host.core.presence.leaveGroup(group);
    this.host.core.released(group);
  }

  write(key: string): void {
    const { core } = this.host;
    const group = this.#open.get(key);
    if (group === undefined || group.phase === "deleted") return this.open(key);
    core.load(group, () => {});
    if (!this.#may(key, "write")) return;
    const stage = this.#stage;
    const paddings = stage.fault("large batch", 0.05)
      ? LARGE_BATCH
      : [stage.fault("large event", 0.04) ? LARGE_EVENT : 0];
    const before = group.vector.total();
    try {
      this.host.write(group, this.#ledger, paddings, (write) => this.#wrote(group, write));
    } catch (error) {
      const isTooLarge = paddings.some((padding) => padding > stage.limits.clientMessageBytesMax);
      if (!isTooLarge || (error as { code?: unknown }).code !== "LIMIT_EXCEEDED") throw error;
      if (group.vector.total() > before)
        stage.violate("delivery", `a refused write of ${this.host.name} made an event`);
    }
  }

  #wrote(group: Group, write: Write): void {
    const { core, name } = this.host;
    const stage = this.#stage;
    write.user = this.login.user;
    this.fates.wrote(write, !this.#outbox.knowsLimit);
    if (stage.random.chance(0.1)) core.presence.set(group, Buffer.from(write.id));
    if (!stage.random.chance(0.3)) return;
    const waiting = core.expectAcks(
      group,
      { replicas: 1, durable: stage.random.chance(0.3), among: undefined },
      (refusal) => {
        if (
          refusal === undefined &&
          !write.events.some((event) => this.#ledger.wasStored(write.key, write.epoch, event))
        )
          stage.violate("confirmation", `${name} has an acknowledgement of ${write.id}, which no member has stored`);
      },
    );
    stage.timeline.schedule(stage.random.pick([500, 40_000]), () => waiting.cancel());
  }

  delete(key: string): void {
    const group = this.host.core.groups.get(key);
    if (group === undefined || group.phase === "deleted" || !this.#may(key, "delete")) return;
    this.#stage.log?.(this.host.name, `deletes ${key}`);
    this.host.core.delete(group, this.fates.deleted(key));
    this.#saveState.deleted(key, group.epoch);
  }

  togglePin(): void {
    this.#isPinned = !this.#isPinned;
    this.#stage.log?.(this.host.name, this.#isPinned ? "pins" : "unpins");
    for (const key of KEYS) if (key.startsWith(PIN)) this.#everSelected.add(key);
    if (this.#isPinned) this.host.core.selection.pin(PIN);
    else this.host.core.selection.unpin(PIN, undefined);
  }

  /** As `Node.forget` does. */
  forget(key: string): void {
    const { core } = this.host;
    this.close(key);
    const group = core.groups.get(key);
    if (group?.phase !== "active" || core.selection.replicates(key) || core.serverLink?.writes.owes(group) === true)
      return;
    this.#stage.log?.(this.host.name, `forgets ${key}`);
    this.fates.forgot(key);
    core.forget(group, () => {});
  }

  crash(isCleared: boolean): void {
    this.#stop(isCleared);
    this.#restore = this.#backUp();
    this.#start();
  }

  /** Starts on a copy of the storage from its last crash. */
  restore(): void {
    this.#stop(false);
    this.#stage.log?.(this.host.name, "is restored");
    this.#restore?.();
    this.#start();
  }

  #backUp(): () => void {
    const [store, levels] = [this.host.store.clone(), this.#levels];
    const parts = [this.fates.backUp(), this.#outbox.backUp()];
    return () => {
      [this.host.store, this.#levels] = [store.clone(), levels];
      for (const restore of parts) restore();
    };
  }

  #stop(isCleared: boolean): void {
    this.#stage.log?.(this.host.name, "starts again");
    this.fates.crashed(isCleared, this.#outbox.hasFailed);
    this.#outbox.crash(isCleared);
    // The levels are written apart from the groups, so they may be older.
    if (this.#stage.random.chance(0.7)) this.#levels = new Map(this.host.core.levels.entries);
    if (isCleared) [this.host.store, this.#levels, this.#isPinned] = [new ModelStore(), new Map(), false];
    this.#open.clear();
    this.login.confusedUntil = 0;
  }

  #start(): void {
    this.host.start();
    this.host.core.serverLink?.enter();
    this.#watchRecovered();
  }

  #check(): void {
    this.fates.endTick();
    this.#saveState.check();
    const unselected = KEYS.find((key) => !this.#everSelected.has(key) && this.host.core.groups.has(key));
    if (unselected !== undefined) this.#stage.violate("selection", `${this.host.name} never selected ${unselected}`);
  }

  /** What is not yet as it must be in the end, as oracle and message; `member` has all that the members have. */
  unsettled(member: Host): readonly [string, string] | undefined {
    const { core, name } = this.host;
    const user = this.#accounts.newest.get(this.login.user);
    if (user === undefined || core.serverLink?.credentials.status !== "accepted")
      return ["selection", `${name} is not logged in`];
    for (const key of KEYS) {
      const isOpen = this.#open.has(key);
      const level = ruleOf(user, key) ?? this.#accounts.levelOf(user.id, key);
      if (isOpen && core.levels.get(key) !== level)
        return ["selection", `${name} has not heard that it has ${level} of ${key}`];
      const isCompared = level !== "none" && (isOpen || (this.#isPinned && ruleOf(user, key) !== undefined));
      const outcome = { epoch: member.core.groups.get(key)?.epoch ?? 1, content: member.contentOf(key) };
      const missing = this.fates.findMissing(key, outcome, isCompared);
      if (missing !== undefined) return ["delivery", missing];
      // A rebase that is still to come could make a write count twice.
      const group = core.groups.get(key);
      if (group !== undefined && core.serverLink.writes.isLacking(group))
        return ["delivery", `${name} still holds events of ${key} that its server lacks`];
      if (!isCompared) continue;
      const [ours, theirs] = [this.host.stateOf(key), member.stateOf(key)];
      if (!isDeepStrictEqual(ours, theirs))
        return ["selection", `${name} has ${key} as ${JSON.stringify(ours)}, members as ${JSON.stringify(theirs)}`];
    }
    return undefined;
  }
}
