// The role of a server in a fleet: a member without peers, whose directory holds only the groups that it needs.
import type { AnyCrdtType } from "@coppice/crdt";
import { type GroupId, encodeGroupId, encodeGroupPrefix, formatGroupId } from "@coppice/storage";
import { abortable } from "@coppice/storage/basics";
import type { Group } from "../../core/directory/group.ts";
import { selectionOf } from "../../core/directory/selections.ts";
import { isReached } from "../../core/sync/consistency/catch-up.ts";
import { ReplicationError } from "../../error.ts";
import { MemberRole } from "../member/member-role.ts";
import type { NodeServices } from "../member/node-services.ts";
import { activate, known, tryToLoad } from "../../node/groups.ts";
import type { NodeHooks, OpenOptions } from "../../node/role.ts";
import type { NodeParts } from "../../node/start-node.ts";
import { invalid } from "../../basics/option-checks.ts";
import type { GroupHost } from "../../node/replica/group-host.ts";
import type { Replica } from "../../node/replica/replica.ts";
import type { ReadDemand } from "../../node/replica/read-barrier.ts";
import { decodeSessionToken } from "../../node/replica/session-token.ts";
import { pause } from "../../basics/waiting.ts";
import { FleetHost } from "./fleet-host.ts";
import { FleetServer } from "./fleet-server.ts";
import type { FleetStore } from "./fleet-store.ts";
import { FleetSubdocuments } from "./subdocuments.ts";

const LOOK_AGAIN_MS = 50;

export class FleetRole extends MemberRole {
  readonly fleet: FleetServer;
  override readonly subdocuments: FleetSubdocuments;
  /** How to release each pinned selection. */
  readonly #pins = new Map<string, () => void>();

  constructor(parts: NodeParts, hooks: NodeHooks, services: NodeServices, store: FleetStore, pollMs: number) {
    const own: NodeHooks = {
      ...hooks,
      dividesCommits: false,
      unstoredRuns: ({ key, epoch }, runs) => this.fleet.follower.get(key)?.unstored(epoch, runs) ?? runs,
      effects: {
        ...hooks.effects,
        load: (group) => this.fleet.load(group),
        rechecked: (user, prefix) => {
          this.fleet.rechecked(user, prefix);
          hooks.effects?.rechecked?.(user, prefix);
        },
      },
    };
    super(parts, own, services);
    this.fleet = new FleetServer(this.driver, store, pollMs);
    this.subdocuments = new FleetSubdocuments(this.driver, this.deleteAlone, this.fleet);
  }

  override async close(isClean: boolean): Promise<void> {
    try {
      await super.close(isClean);
    } finally {
      await this.fleet.leave();
    }
  }

  override async open<Value, Mutator extends View, View>(
    id: GroupId,
    key: string,
    type: AnyCrdtType,
    options: OpenOptions,
  ): Promise<Replica<Value, Mutator, View>> {
    this.driver.core.register(type);
    await this.fleet.lookUp(key, false, options.signal);
    return await super.open(id, key, type, options);
  }

  /** The database has all that any server has committed. A session may name a write whose commit is still under way. */
  override async catchUp(id: GroupId, { sessionTokens, timeoutMs, signal }: ReadDemand): Promise<void> {
    const { driver, fleet } = this;
    const key = encodeGroupId(id);
    const points = sessionTokens.flatMap((token) => decodeSessionToken(token).get(key) ?? []);
    const endAt = performance.now() + timeoutMs;
    // The request has just looked the group up.
    await fleet.found(() => fleet.lookUp(key, false, signal));
    if (points.length === 0) return;
    for (;;) {
      const group = driver.core.groups.get(key);
      if (group?.isLoading === true) await tryToLoad(driver, group, signal);
      if (points.every((point) => isReached(group, point))) return;
      if (performance.now() >= endAt) {
        const message = `the session's writes to group ${formatGroupId(id)} did not reach the database within ${timeoutMs} ms`;
        throw new ReplicationError("TIMEOUT", message);
      }
      await pause(driver, LOOK_AGAIN_MS, signal);
      await fleet.lookUp(key, false, signal);
    }
  }

  override host(group: Group, type: AnyCrdtType): GroupHost {
    return new FleetHost(group, type, this, this.fleet);
  }

  /** The database knows the epoch of each group. */
  override deleteUnseen(id: GroupId, _type: string, _epoch: number, signal: AbortSignal | undefined): Promise<void> {
    return this.delete(id, signal);
  }

  override async pin(id: GroupId): Promise<void> {
    const selection = selectionOf(id);
    if (!this.#pins.has(selection)) this.#pins.set(selection, this.fleet.hold(selection));
    await this.fleet.lookUp(selection, true, undefined);
  }

  override whenPinned(id: GroupId, signal: AbortSignal | undefined): Promise<void> {
    return this.fleet.lookUp(selectionOf(id), true, signal);
  }

  override async unpin(id: GroupId): Promise<void> {
    const selection = selectionOf(id);
    this.#pins.get(selection)?.();
    this.#pins.delete(selection);
  }

  override async forget(): Promise<void> {
    throw invalid("a server of a fleet has no copies to forget: it drops unused groups from memory by itself");
  }

  override async snapshot(id: GroupId | undefined, signal: AbortSignal | undefined): Promise<void> {
    const { driver, fleet } = this;
    // The journal has everything, and a server should end quickly.
    if (fleet.isClosing) return await driver.settled();
    if (id !== undefined) {
      await fleet.find(id, signal);
      if (known(driver, id).phase === "stored") await activate(driver, known(driver, id), signal);
    }
    await super.snapshot(id, signal);
    await abortable(fleet.committer.compactor.done(), signal);
  }

  override selectBelow(id: GroupId): () => void {
    return this.fleet.hold(encodeGroupPrefix(id));
  }

  findBelow(id: GroupId, signal: AbortSignal | undefined): Promise<void> {
    return this.fleet.lookUp(encodeGroupPrefix(id), true, signal);
  }

  override knowBelow(id: GroupId, signal: AbortSignal | undefined): Promise<void> {
    return this.findBelow(id, signal);
  }

  override synced({ key }: Group, signal: AbortSignal | undefined): Promise<void> {
    return this.lookUp(key, signal);
  }

  lookUp(key: string, signal: AbortSignal | undefined): Promise<void> {
    return this.fleet.lookUp(key, false, signal);
  }
}
