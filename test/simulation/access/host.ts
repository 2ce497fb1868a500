// What members and clients of an access world have in common: a core on a store, which can crash and start again.
import { createActor, unixMs } from "@coppice/crdt";
import { Core, type CoreEffects, type CoreOptions, type Group, nodeBytes } from "@coppice/replication/testing";
import { type GroupCommit, type GroupId, type GroupNote, encodeGroupId } from "@coppice/storage";
import { drawProtocol } from "../features.ts";
import { Random } from "../random.ts";
import { type Content, TYPES, contentIn, drawOperation, perform } from "./content.ts";
import type { Ledger, Write } from "./ledger.ts";
import { ModelStore } from "./model-store.ts";
import { HEARTBEAT_MS, type Stage } from "./stage.ts";
import type { WireEnd } from "./wire.ts";

/** What makes a host a member or a client. */
export interface Role {
  options(incarnation: string): Partial<CoreOptions>;
  readonly effects: Partial<CoreEffects>;
  /** The core has handled something. */
  check(): void;
  /** A commit has reached the store. */
  stored?(): void;
}

const UPGRADE_SHARE = 0.2;

const nothing = (): void => {};

export class Host {
  readonly name: string;
  store: ModelStore = new ModelStore();
  core: Core;
  skewMs = 0;
  /** Until this time of the timeline no commit reaches the store. */
  failsUntil = 0;
  /** Names the present process on its links. */
  incarnation = "";
  readonly #stage: Stage;
  readonly #role: Role;
  readonly #node: Uint8Array;
  #starts = 0;

  constructor(stage: Stage, name: string, role: Role) {
    this.#stage = stage;
    this.name = name;
    this.#role = role;
    this.#node = nodeBytes(name);
    this.core = this.start();
    const tick = (): void => {
      this.core.tick();
      // As a stop does, and a page after a pause in typing.
      if (stage.fault("checkpoint", 0.3)) for (const group of this.core.active) this.core.checkpoint(group);
      stage.timeline.schedule(HEARTBEAT_MS, tick);
    };
    stage.timeline.schedule(stage.random.int(HEARTBEAT_MS), tick);
  }

  /** Makes a function that does nothing once this process has crashed. */
  whileAlive<Arguments extends unknown[]>(run: (...given: Arguments) => void): (...given: Arguments) => void {
    const starts = this.#starts;
    return (...given) => (starts === this.#starts ? run(...given) : undefined);
  }

  /** Starts a process; the former one is gone with all that it had not committed. */
  start(): Core {
    const { random, limits } = this.#stage;
    this.#starts++;
    this.incarnation = Buffer.from(random.bytes(8)).toString("hex");
    const actor = createActor(this.#node, random.bytes(8));
    const snapshotIntervalMs = random.chance(0.5) ? 300 : undefined;
    const isAtOnce = random.chance(0.2);
    const core = new Core({
      self: this.name,
      effects: this.#effects(),
      now: () => this.#stage.now() + this.skewMs,
      random: random.float,
      actor: (fresh) => (fresh ? createActor(this.#node, random.bytes(8)) : actor),
      rosters: new Map(),
      checkMembership: nothing,
      types: TYPES,
      domains: undefined,
      durability: () => {
        this.#stage.guard.step(this.#stage.timeline.now);
        return "log";
      },
      publishesAtOnce: () => isAtOnce,
      limits,
      syncIntervalMs: 2 * HEARTBEAT_MS,
      heartbeatMs: HEARTBEAT_MS,
      snapshotIntervalMs: () => snapshotIntervalMs,
      idleGraceMs: random.pick([100, 60_000]),
      ...drawProtocol(this.#stage.seed),
      smallStateBytes: 0,
      ...this.#role.options(this.incarnation),
    });
    this.core = core;
    for (const { row, records, journalEnd, nextPosition } of this.store.groups.values()) {
      const isAtEnd = journalEnd?.position === nextPosition;
      core.addStored(isAtEnd ? { ...row, journalEnd } : row, records.length > 0);
    }
    this.#mayBeUpgraded();
    for (const note of this.store.notes.values())
      if (note.name.startsWith("w")) core.serverLink?.provisional.notes.take(note, false);
      else if (note.name.startsWith("o")) core.serverLink?.provisional.sequence.take(note);
    for (const note of this.store.notes.values()) if (note.name === "i") core.serverLink?.retention.runs.take(note);
    for (const group of core.groups.values()) if (group.hasJournalTail) core.load(group, nothing);
    return core;
  }

  /** Releases up to 0.4.0 leave their unsent writes without marks of their order. */
  #mayBeUpgraded(): void {
    if (!new Random(this.#stage.seed, `upgrade ${this.name} ${this.#starts}`).chance(UPGRADE_SHARE)) return;
    for (const [key, { name }] of this.store.notes) if (name.startsWith("o")) this.store.notes.delete(key);
  }

  #effects(): CoreEffects {
    const endTick = this.whileAlive(() => {
      this.core.endTick();
      this.#role.check();
    });
    return {
      send: (link, frame) => (link as WireEnd).send(frame),
      drop: (peer) => this.#stage.violate("protocol", `${this.name} ends its link to ${peer}`),
      wake: () => void this.#stage.soon.push(endTick),
      load: (group) => this.#onDisk(() => this.core.loaded(group, this.store.load(group.key))),
      locate: (group) => this.#onDisk(() => this.core.located(group, this.store.load(group.key))),
      commit: (commit) => this.#onDisk(() => this.#commit(commit)),
      pause: nothing,
      resume: nothing,
      changed: nothing,
      written: nothing,
      presenceChanged: nothing,
      broadcast: nothing,
      moved: nothing,
      discovered: nothing,
      notice: nothing,
      ...this.#role.effects,
    };
  }

  /** Reads a group's retained runs, as a client's session does. */
  readRetained(id: GroupId, done: (notes: readonly GroupNote[] | undefined) => void): void {
    const prefix = `${encodeGroupId(id)}r`;
    const notes = [...this.store.notes].flatMap(([key, note]) => (key.startsWith(prefix) ? note : []));
    this.#onDisk(() => done(notes));
  }

  #onDisk(run: () => void): void {
    const stage = this.#stage;
    stage.timeline.schedule(stage.random.between(0, stage.fault("slow disk", 0.2) ? 200 : 4), this.whileAlive(run));
  }

  #commit(commit: GroupCommit): void {
    const stage = this.#stage;
    const isDown = stage.timeline.now < this.failsUntil;
    const hasFailed = isDown || stage.fault("failed commit", 0.02);
    if (!hasFailed || (!isDown && stage.random.chance(0.5))) {
      this.store.commit(commit);
      this.#role.stored?.();
    }
    this.#stage.log?.(
      this.name,
      `${hasFailed ? "fails to commit" : "has committed"} ${Object.entries(commit)
        .flatMap(([part, list]) => (list.length > 0 ? part : []))
        .join()}`,
    );
    this.core.committed(hasFailed ? new Error("the disk failed") : undefined);
  }

  /**
   * Makes one event for each padding within one tick, if the group is loaded and the disk works. `wrote` is called after
   * each of them. Throws what `mutate` throws.
   */
  write(
    { engine: server, key, epoch }: Group,
    ledger: Ledger,
    paddings: readonly number[],
    wrote: (write: Write) => void,
  ): void {
    if (server === undefined || this.core.pipeline.failure !== undefined) return;
    const stage = this.#stage;
    const type = stage.typeOf(key);
    const seen = contentIn(type, server.value(type));
    for (const padding of paddings) {
      const operation = drawOperation(stage.random, type, this.name, ledger.writes, Object.keys(seen.rows), padding);
      const past = server.vector.clone();
      server.mutate(type, (mutator) => perform(type, mutator, operation, stage.random));
      const times = { trueMs: stage.now(), stampMs: unixMs(server.meta().time) };
      const events = server.issued === undefined ? [] : [server.issued];
      const write = { ...operation, ...times, author: this.name, user: undefined, key, epoch, past, seen, events };
      ledger.writes.push(write);
      stage.log?.(
        this.name,
        `writes ${JSON.stringify({ ...operation, key, epoch, events, aheadMs: times.stampMs - times.trueMs })}`,
      );
      wrote(write);
    }
  }

  /** The content of a group, which is loaded for that and stays loaded; undefined while it is not. */
  contentOf(key: string): Content | undefined {
    const group = this.core.groups.get(key);
    if (group === undefined || (group.isEmpty && !group.hasJournalTail)) return undefined;
    this.core.load(group, nothing);
    group.watchers = 1;
    const value = group.engine?.value(this.#stage.typeOf(key));
    return value === undefined ? undefined : contentIn(this.#stage.typeOf(key), value);
  }

  /** The digest and content of a group, for comparison; the same for all groups that hold nothing. */
  stateOf(key: string): unknown {
    const group = this.core.groups.get(key);
    if (group === undefined || (group.isEmpty && !group.hasJournalTail)) return "nothing";
    return { epoch: group.epoch, digest: group.digest().join(), ...this.contentOf(key) };
  }
}
