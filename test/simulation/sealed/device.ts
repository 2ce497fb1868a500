// A device of a sealed world: a client with keys, which checks every value that it shows.
import { type AnyCrdtType, type Cipher, CrdtError, sealedLog, sealedType } from "@coppice/crdt";
import { type Group, retrySoon } from "@coppice/replication/testing";
import { decodeGroupKey, encodeGroupId } from "@coppice/storage";
import { Host } from "../access/host.ts";
import { OutboxFile } from "../access/outbox-file.ts";
import type { Stage } from "../access/stage.ts";
import type { Port, WireEnd } from "../access/wire.ts";
import {
  CONTROL_KEY,
  CONTROL_MARK,
  INNER,
  type Mutator,
  SECRET_MARK,
  type Shown,
  TAIL_BYTES_MIN,
  type Write,
  findFlaw,
  perform,
} from "./content.ts";
import { type Keeper, type KeeperTraits, MESSAGE_BYTES_MAX } from "./keeper.ts";
import type { Marks } from "./marks.ts";

export type Keys = readonly [Uint8Array, ...Uint8Array[]];

export interface Surroundings extends KeeperTraits {
  readonly stage: Stage;
  readonly marks: Marks;
  readonly keeper: Keeper;
  readonly cipher: Cipher;
  readonly writes: Write[];
}

export function typeWith(cipher: Cipher, keys: Keys, key: string): AnyCrdtType {
  const sealing = { cipher, keysOf: () => keys, nameOf: String, tailBytesMin: TAIL_BYTES_MIN };
  return sealedType(INNER, sealing).forGroup?.(key) as AnyCrdtType;
}

export class Device {
  readonly host: Host;
  /** For the next `open`. */
  keys: Keys;
  readonly #world: Surroundings;
  readonly #outbox: OutboxFile;
  /** The open groups; without a type while they are loading. */
  readonly #open = new Map<string, { readonly group: Group; type?: AnyCrdtType; keys?: Keys }>();
  readonly #checked = new WeakMap<object, number>();

  readonly port: Port = {
    linkUp: (link) => this.host.core.linkUp(link),
    linkDown: (link) => this.host.core.linkDown(link),
    frame: (link, bytes) => this.host.core.frame(link, bytes),
    drained: (link) => this.host.core.drained(link),
  };

  constructor(world: Surroundings, name: string, keys: Keys) {
    const { stage, marks } = (this.#world = world);
    this.keys = keys;
    this.#outbox = new OutboxFile(stage);
    this.host = new Host(stage, name, {
      options: () => ({
        types: [sealedLog, INNER],
        limits: { ...stage.limits, clientMessageBytesMax: MESSAGE_BYTES_MAX },
        selections: [],
        client: {
          opener: {},
          levels: new Map(),
          levelsChanged: () => {},
          loginChanged: () => {},
          credentials: (give) =>
            void stage.timeline.schedule(
              1,
              this.host.whileAlive(() => give([name])),
            ),
          readRetained: (id, done) => this.host.readRetained(id, done),
          ...this.#outbox.open(),
        },
      }),
      stored: () => marks.searchStore(this.host),
      check: () => this.#check(),
      effects: {
        send: (link, frame) => {
          marks.search("frame", frame, `of ${name}`);
          return (link as WireEnd).send(frame);
        },
        notice: (code, message, about) => {
          stage.log?.(name, `${code}: ${message}`);
          if (!world.forges && /MALFORMED|CONFLICT|REUSED|DAMAGED/.test(code))
            stage.violate("protocol", `${name}: ${message}`);
          if (about?.group !== undefined && (code === "WRITE_REFUSED" || code === "SET_ASIDE"))
            this.#excuse(world.keeper.host, encodeGroupId(about.group));
        },
      },
    });
  }

  /** Own writes that a host has not stored may be lost. */
  #excuse({ store }: Host, key?: string): void {
    for (const write of this.#world.writes) {
      const isMeant = write.author === this.host.name && (key ?? write.key) === write.key;
      if (isMeant && !store.vectorOf(write.key, 1).covers(write.actor, write.seq)) write.mayBeLost = true;
    }
  }

  /** As `Node.open` does with `allowLocked`. A group that is open gets the present keys, as from a second handle. */
  open(key: string): void {
    const { core, name } = this.host;
    const known = this.#open.get(key);
    if (known?.keys === this.keys) return;
    const type = key === CONTROL_KEY ? INNER : typeWith(this.#world.cipher, this.keys, key);
    const handle = known ?? { group: core.open(decodeGroupKey(key), type, false) };
    if (known === undefined) handle.group.handles++;
    this.#open.set(key, Object.assign(handle, { keys: this.keys }));
    core.load(handle.group, () => {
      if (this.#open.get(key) !== handle) return;
      this.#world.stage.log?.(name, `opens ${key} with ${this.keys.length} keys`);
      core.table.unlock(handle.group, type, true);
      retrySoon(core.serverLink?.writes.records, handle.group);
      Object.assign(handle, { type });
    });
  }

  close(key: string): void {
    const group = this.#open.get(key)?.group;
    if (group === undefined) return;
    this.#world.stage.log?.(this.host.name, `closes ${key}`);
    this.#open.delete(key);
    group.handles--;
    this.host.core.released(group);
  }

  shown(key: string): Shown | undefined {
    const { group, type } = this.#open.get(key) ?? {};
    return type && (group?.engine?.value(type) as Shown | undefined);
  }

  /** Returns whether it has written. */
  write(key: string): boolean {
    const { stage, writes } = this.#world;
    const { group, type } = this.#open.get(key) ?? {};
    if (type === undefined) this.open(key);
    if (type === undefined || group?.engine === undefined || this.host.core.pipeline.failure !== undefined)
      return false;
    const [id, slot, past] = [writes.length, stage.random.pick(["x", "y"]), this.shown(key)?.ids ?? []];
    const text = (key === CONTROL_KEY ? CONTROL_MARK : SECRET_MARK).padEnd(stage.random.int(200), ".");
    const isRolledBack = stage.fault("rollback", 0.1);
    try {
      const stamp = group.engine.mutate(type, (mutator: Mutator) => {
        const made = perform(mutator, id, slot, text);
        if (isRolledBack) throw new RangeError("rolled back");
        return made;
      });
      writes.push({ ...stamp, id, key, slot, past, author: this.host.name, mayBeLost: false });
      stage.log?.(this.host.name, `writes ${id} to ${key} as ${stamp.actor}:${stamp.seq}`);
    } catch (error) {
      if (!isRolledBack && !(error instanceof CrdtError && error.code === "NO_KEY")) throw error;
      return false;
    }
    const presence = type.messages?.seal(Buffer.from(SECRET_MARK), "presence");
    if (presence !== undefined && stage.random.chance(0.1)) this.host.core.presence.set(group, presence);
    return true;
  }

  /** Cut its link first. */
  crash(): void {
    this.#world.stage.log?.(this.host.name, "starts again");
    this.#excuse(this.host);
    this.#outbox.crash(false);
    this.#open.clear();
    this.host.start();
  }

  #check(): void {
    const { stage, writes, refuses } = this.#world;
    for (const [key, { group, type }] of this.#open) {
      const { engine: server } = group;
      if (type === undefined || server === undefined || this.#checked.get(server) === server.version) continue;
      this.#checked.set(server, server.version);
      const flaw = findFlaw(this.shown(key) as Shown, key, writes, refuses);
      if (flaw !== undefined) stage.violate("integrity", `${this.host.name} shows in ${key} ${flaw}`);
    }
  }
}
