// Sets aside what a device may read of a group when a checkpoint that it cannot decrypt replaces it. The replicated state
// cannot keep those boxes, since it must be equal on all nodes. The device shows the copy until the key arrives.
import { type AnyCrdtType, type SealedState, sealedLog, sealedState } from "@coppice/crdt";
import { type SetAsideState, decodeGroupKey, formatGroupId } from "@coppice/storage";
import type { Group } from "../../core/directory/group.ts";
import { spansRestore } from "../../core/group/restored-epoch.ts";
import type { Driver } from "../../node/driver.ts";
import { removeSetAside } from "../../node/remove-set-aside.ts";
import { FIRST_SERIAL, FIRST_UNREAD_SERIAL, isCopy } from "../../node/replica/copy-serials.ts";

interface ReadableCopiesEnvironment {
  /** The types whose keys this device has for a group; undefined if its keys are not loaded yet. */
  readers(key: string): AnyCrdtType[] | undefined;
  hasRing(): boolean;
}

export class ReadableCopies {
  readonly #driver: Driver;
  readonly #keys: ReadableCopiesEnvironment;

  constructor(driver: Driver, keys: ReadableCopiesEnvironment) {
    this.#driver = driver;
    this.#keys = keys;
    if (driver.core.role.deletions !== undefined) this.#followDeletions();
    else if (driver.serverLink !== undefined) this.#followServer();
  }

  /** No change of a group tells that the server has confirmed its tombstone, or that the client has forgotten it. */
  #followServer(): void {
    const { core, subscriptions, setAside } = this.#driver;
    let checked = new Map<string, number | undefined>();
    subscriptions.ticks.add(() => {
      const former = checked;
      checked = new Map(setAside.endedCopies(core.groups).map((key) => [key, this.#settledEpoch(key)]));
      for (const [key, epoch] of checked) if (epoch !== former.get(key)) this.#dropDeleted(key).catch(() => {});
    });
  }

  /** The epoch before which a group is deleted for good. Undefined if there is none, or the server may still refuse the deletion. */
  #settledEpoch(key: string): number | undefined {
    const { core, serverLink } = this.#driver;
    const group = core.groups.view(key);
    if (serverLink === undefined) return core.role.deletions?.has(key) === true ? group?.epoch : undefined;
    if (group === undefined) return Infinity;
    return serverLink.writes.epochs.owes(group) ? undefined : group.epoch;
  }

  #followDeletions(): void {
    const { core, subscriptions, setAside } = this.#driver;
    const drop = (key: string): void => void this.#dropDeleted(key).catch(() => {});
    core.table.changeListeners.add((key) => core.groups.get(key)?.isEmpty === true && queueMicrotask(() => drop(key)));
    // An earlier run may have failed to, or have had no keys. The node has started by its first tick.
    const dropAll = (): void => {
      stop();
      if (core.role.deletions?.isDevice === true)
        setAside.load().then(
          () => new Set(setAside.keys).forEach(drop),
          () => {},
        );
    };
    const stop = subscriptions.ticks.add(dropAll);
  }

  /** A deletion takes the copies of its epoch along, unless it has spared that epoch's state, of which they are the readable part. */
  async #dropDeleted(key: string): Promise<void> {
    const driver = this.#driver;
    if (this.#settledEpoch(key) === undefined) return;
    await driver.setAside.load();
    const present = this.#settledEpoch(key);
    if (present === undefined || !driver.setAside.keys.includes(key)) return;
    const [id, states] = [decodeGroupKey(key), [] as SetAsideState[]];
    for await (const page of (await driver.committed()).listSetAside({ id })) states.push(...page);
    driver.core.pipeline.check();
    const spared = new Set(states.filter((state) => !isCopy(state)).map(({ epoch }) => epoch));
    // A client has no record of deletions, and a restore is none.
    const isRestored = (epoch: number): boolean =>
      driver.serverLink !== undefined && present !== Infinity && spansRestore(epoch, present);
    for (const { epoch, serial } of states)
      if (epoch < present && !spared.has(epoch) && !isRestored(epoch)) await removeSetAside(driver, id, epoch, serial);
    driver.tellTick();
  }

  /** Watches a group for as long as it is loaded. */
  guard(group: Group): void {
    const { engine, id, key } = group;
    if (engine?.typeName !== sealedLog.name) return;
    let serial: number | undefined;
    const store = (body: Uint8Array, at: number): void =>
      this.#driver.core.pipeline.supersede({ ...engine.meta(), journalPosition: 0, body, serial: at });
    const noticeLocked = (): void => {
      const message = `group ${formatGroupId(id)} cannot be decrypted; add the newest key`;
      // An open group reports its locked writes itself.
      if (group.handles === 0) this.#driver.notice("NO_KEY", message, { group: id });
    };
    sealedState.guard(engine.state as SealedState, {
      readers: () => this.#keys.readers(key),
      hasRing: () => this.#keys.hasRing(),
      isInUse: () => group.handles > 0,
      opened: () => this.dropNeedless(group),
      keepUnread: (body, copy) => {
        // With its keys loaded, the device may well have that of the checkpoint.
        if (this.#keys.readers(key) !== undefined) return store(body, FIRST_UNREAD_SERIAL + copy);
        noticeLocked();
        store(body, FIRST_SERIAL + copy);
      },
      keep: (body) => {
        noticeLocked();
        // Tabs arrive at the same serial, and so store one copy.
        serial ??= FIRST_SERIAL + engine.vector.total();
        store(body, serial);
      },
    });
  }

  /** Adds the copies of a loaded group to what it shows. Returns undefined if all its checkpoints are decrypted. */
  recall(group: Group): Promise<void> | undefined {
    const state = group.engine?.typeName === sealedLog.name ? (group.engine.state as SealedState) : undefined;
    if (state === undefined || !sealedState.hasLockedCheckpoint(state)) return undefined;
    const report = (error: unknown): void => {
      const message = `the readable copy of group ${formatGroupId(group.id)} was not read: ${String(error)}`;
      if (!this.#driver.isStopped) this.#driver.notice("STORAGE_FAILED", message, { group: group.id });
    };
    return this.#read(group)
      .then((copies) => sealedState.recall(state, [...copies.values()]))
      .catch(report);
  }

  /** The copies of a group's present epoch, by serial. */
  async #read({ id, epoch }: Group): Promise<Map<number, Uint8Array>> {
    const copies = new Map<number, Uint8Array>();
    for await (const page of (await this.#driver.committed()).listSetAside({ id })) {
      for (const { serial = 0, ...copy } of page) {
        if (copy.epoch === epoch && isCopy({ serial })) copies.set(serial, copy.body);
      }
    }
    return copies;
  }

  /** Removes the copies of a group that is readable again. After a failure, the next `open` does so. */
  dropNeedless(group: Group): void {
    this.#drop(group).catch(() => {});
  }

  async #drop(group: Group): Promise<void> {
    const { id, engine, epoch } = group;
    const driver = this.#driver;
    const state = engine?.state as SealedState;
    if (state.checkpoints.length === 0) return;
    for (const [serial, body] of await this.#read(group)) {
      if (!sealedState.supersedes(state, body)) continue;
      await removeSetAside(driver, id, epoch, serial);
      if (!sealedState.hasLockedCheckpoint(state)) delete state.recalled;
      driver.tellTick();
    }
  }
}
