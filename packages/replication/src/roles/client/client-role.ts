// The role of a node with the option `credential`: it links to one server, which decides its permissions.
import { type GroupId, type NodeRecord, encodeGroupId, formatGroupId } from "@coppice/storage";
import { checkAborted } from "@coppice/storage/basics";
import { ClientSession } from "./client-session.ts";
import type { CredentialSource } from "../../clients/access/access-options.ts";
import type { LoginStatus } from "../../clients/protocol/own-credentials.ts";
import type { ServerLink } from "../../clients/protocol/link.ts";
import type { Group } from "../../core/directory/group.ts";
import { isRecounting } from "../../core/group/actor-layout.ts";
import { actorsWith } from "../../clients/common/write-ids.ts";
import { isRandomId, nodeDigits } from "../../core/node-name.ts";
import { RETAINED_INDEX } from "../../clients/protocol/writes/retained-runs.ts";
import { NOBODY } from "../../clients/protocol/writes/storage-user.ts";
import { ReplicationError } from "../../error.ts";
import { known, loadUnlessDeleted } from "../../node/groups.ts";
import { LocalRole } from "../../node/local-role.ts";
import { Probes } from "../../node/probes.ts";
import type { NodeHooks } from "../../node/role.ts";
import type { NodeParts } from "../../node/start-node.ts";
import type { SignalOptions } from "../../basics/option-checks.ts";
import type { PeerId } from "../../transport.ts";
import { waitFor } from "../../basics/waiting.ts";
import type { Watchers } from "../../basics/watchers.ts";
import { checkStorageUser } from "./own-storage.ts";
import { readLevels } from "./stored-levels.ts";
import { readOutbox } from "./stored-outbox.ts";

/** How long `open` waits for the server's answer before it goes on with what is known here. */
const ANSWER_MS = 2000;
/** How much longer it waits for a slow function `credential`, before it refuses a group that was forbidden last time. */
const LOGIN_MS = 10_000;

type Named = Pick<Group, "id" | "key">;

/** Reads what earlier runs have stored. Resolves with a function that makes the role. */
export async function prepareClient(
  parts: NodeParts,
  source: CredentialSource,
): Promise<(hooks: NodeHooks) => LocalRole> {
  const [levels, outbox] = await Promise.all([readLevels(parts.storage), readOutbox(parts.storage, parts.starts)]);
  const memory = { levels, outbox, opener: await checkStorageUser(parts, outbox) };
  return (hooks) => new ClientRole(new ClientSession(parts, source, memory, hooks), parts.pins, hooks);
}

class ClientRole extends LocalRole {
  declare readonly loginWatchers: Watchers<(status: LoginStatus) => void>;
  readonly #session: ClientSession;
  readonly #link: ServerLink;
  readonly #probes: Probes;

  constructor(session: ClientSession, pins: readonly string[], hooks: NodeHooks) {
    super(session.driver, pins, hooks);
    this.#session = session;
    this.#link = session.driver.serverLink as ServerLink;
    this.#probes = new Probes(session.driver, ANSWER_MS);
    this.loginWatchers = session.loginWatchers;
  }

  /**
   * A page cannot free its quota unless it starts. The count of starts only shows whether a guest or a release has run since the
   * outbox was written, so two runs of a client can share a number. A member relies on the mark of a clean stop, however.
   */
  override continueRun({ nodeId, starts, clean }: NodeRecord): boolean {
    const stored = this.#session.outbox;
    if (stored === undefined || nodeId !== this.driver.id || (clean && stored.start !== starts)) return false;
    this.#session.start = starts;
    return true;
  }

  override async start(former: NodeRecord | undefined, signal: AbortSignal | undefined): Promise<void> {
    const { driver } = this;
    const { outbox } = this.#link;
    const stored = this.#session.outbox;
    await Promise.all([driver.setAside.load(), this.#readRetained()]);
    await super.start(former, signal);
    // A store with peers and no outbox was a member's, so its deletions are not a guest's.
    if (former?.peers.length && !stored) outbox.record.claim = NOBODY;
    this.#link.enter();
    const isRenamed = former?.nodeId !== driver.id;
    const isFirst = former !== undefined && (isRenamed || this.#link.isBeforeFirstLogin);
    const wasGuest = former !== undefined && isRenamed && this.#link.isBeforeFirstLogin;
    // A guest may also have come between two logins. It does not update the outbox, and does not mark its actors.
    const node = stored && stored.start !== former?.starts && nodeDigits(driver.id);
    const mayBeUnsent = (group: Group): boolean =>
      isFirst || (!!node && !this.#lacks(group.key, "read") && !actorsWith(group.vector, node).every(isRecounting));
    // A server takes no events of another node, and no snapshot, in which release 0.2.0 leaves a guest's writes. As lacking events
    // they count as unsent, until it has them, or they are rebased or set aside.
    for (const group of isFirst || node ? driver.core.groups.values() : [])
      if (group.hasJournalTail ? isRenamed : !group.isEmpty && mayBeUnsent(group)) {
        outbox.edit(group).lackedMs ??= 0;
        if (wasGuest) outbox.edit(group).isGuest = true;
      }
    if (wasGuest && isRandomId(former.nodeId)) outbox.record.guest = nodeDigits(former.nodeId);
    // The record must name this start, or the next one would not trust it.
    outbox.changed();
    if (!isFirst) return this.saveFiles();
    outbox.changedVitally();
    await new Promise<void>((resolve, reject) =>
      this.#link.beforeCommit((failure) => (failure === undefined ? resolve() : reject(failure))),
    );
  }

  async #readRetained(): Promise<void> {
    for (const note of await this.driver.listNotes(RETAINED_INDEX)) this.#link.retention.runs.take(note);
  }

  /** A failure is a notice. */
  protected override async saveFiles(): Promise<void> {
    await this.#session.saveLevels();
    await new Promise((resolve) => this.#link.outbox.whenSaved(resolve));
  }

  /** The next start would take a tombstone for an unsent deletion, so the confirmed ones go although they are open. */
  override checkpoint(): Promise<void> {
    const { writes, provisional } = this.#link;
    // Other tabs learn from these notes which of their writes were set aside.
    writes.epochs.dropTombstones((group) => [...provisional.notes.in(group).values()].some(({ listed }) => listed));
    return super.checkpoint();
  }

  override hold(key: string): () => void {
    return this.#link.hold(key);
  }

  protected override async probe(key: string, typeName: string, signal: AbortSignal | undefined): Promise<boolean> {
    const { driver } = this;
    const { answers, credentials } = this.#link;
    if (driver.core.peers.size === 0 || credentials.isRejected) return false;
    const isNowhere = await this.#probes.ask(key, typeName, signal);
    if (!answers.isPostponed(key)) return isNowhere;
    // The level follows this device's earlier writes. If they take longer, the group opens as it does offline.
    const begin = (done: () => void): (() => void) =>
      driver.subscriptions.ticks.add(() => answers.isPostponed(key) || done());
    await waitFor({ environment: driver, timeoutMs: ANSWER_MS, signal, begin });
    const mayRead = this.#link.answerTo(key) !== undefined && !this.#lacks(key, "read");
    return !driver.core.groups.has(key) && (isNowhere || (mayRead && (await this.#probes.ask(key, typeName, signal))));
  }

  protected override permit(
    group: Named,
    needed: "read" | "delete",
    signal: AbortSignal | undefined,
  ): Promise<void> | undefined {
    return this.#lacks(group.key, needed) ? this.#require(group, needed, signal) : undefined;
  }

  #lacks(key: string, needed: "read" | "delete"): boolean {
    const level = this.driver.core.levels.get(key);
    return needed === "read" ? level === "none" : level !== "delete";
  }

  /** Throws `FORBIDDEN` for a level that is too low. One from an earlier link, or earlier credentials, is asked for first. */
  async #require({ id, key }: Named, needed: "read" | "delete", signal: AbortSignal | undefined): Promise<void> {
    const { driver } = this;
    const { credentials } = this.#link;
    const isDecided = (): boolean => {
      if (!this.#lacks(key, needed)) return true;
      // Only reading is worth waiting for a link: a deletion is sent later.
      if (credentials.status === "offline") return needed !== "read";
      return credentials.isSettled && this.#link.answerTo(key) !== undefined;
    };
    const begin = (done: () => void): (() => void) => driver.subscriptions.ticks.add(() => isDecided() && done());
    if (!isDecided()) await waitFor({ environment: driver, timeoutMs: ANSWER_MS, signal, begin });
    // The server cannot have corrected the stored level before it has the credential.
    if (needed === "read" && credentials.isFetching && credentials.status === "pending" && !isDecided())
      await waitFor({ environment: driver, timeoutMs: LOGIN_MS, signal, begin });
    driver.core.levels.check({ id, key }, needed);
  }

  /** A connected client asks its server for the epoch in any case. */
  override deleteUnseen(id: GroupId, typeName: string, _epoch: number, signal: AbortSignal | undefined): Promise<void> {
    return this.delete(id, signal, typeName);
  }

  /** @param unseenType the type of the tombstone, if one is to be made although the group is not known */
  override async delete(id: GroupId, signal: AbortSignal | undefined, unseenType?: string): Promise<void> {
    const { groups, table } = this.driver.core;
    const key = encodeGroupId(id);
    const release = this.hold(key);
    try {
      // Asked for as a type that it cannot have, the server names the right one, and sends no content.
      const isNowhere = !groups.has(key) && (await this.probe(key, "-", signal));
      await this.#require({ id, key }, "delete", signal);
      if (unseenType !== undefined) {
        this.driver.core.checkWritable();
        checkAborted(signal);
        table.blank(id, unseenType);
      }
      if (isNowhere && !groups.has(key)) return;
      const group = known(this.driver, id);
      // Its journal may hold unconfirmed writes, which must outlast a refusal of the deletion.
      if (group.hasJournalTail) await loadUnlessDeleted(this.driver, group);
      await super.delete(group.id, signal);
    } finally {
      release();
    }
  }

  override get login(): LoginStatus {
    return this.#link.credentials.status;
  }

  override renewCredential(): void {
    this.#link.credentials.replace();
  }

  override connect(address: string, options: SignalOptions): Promise<PeerId> {
    return this.#session.dialler.connect(address, options);
  }

  override disconnect(peer: PeerId): Promise<void> {
    this.#session.dialler.clear();
    return super.disconnect(peer);
  }

  override expectsLink(): boolean {
    return this.#session.dialler.isMoving;
  }

  override expectsLevel(key: string): boolean {
    const { levels, selection } = this.driver.core;
    const isUnknown = levels.get(key) === undefined && this.#link.answerTo(key) === undefined;
    return isUnknown && this.login === "accepted" && selection.selections.has(key);
  }

  override checkServed(what: Named): void {
    const { credentials } = this.#link;
    this.driver.core.levels.check(what, "read");
    if (credentials.status === "refused" && credentials.isSettled) {
      throw new ReplicationError("FORBIDDEN", "the server has refused the credential of this client; log in again");
    }
    if (this.#link.answerTo(what.key) === "unavailable" && !this.expectsLink()) {
      throw new ReplicationError("NOT_REPLICATED", `the server does not serve group ${formatGroupId(what.id)}`);
    }
  }

  override servingState(): unknown {
    return [this.login, this.#link.credentials.isSettled, this.#session.refusals, this.expectsLink()];
  }
}
