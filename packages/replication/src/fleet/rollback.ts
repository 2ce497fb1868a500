// Takes the events of clients whose claims are lost out of an append, and out of the groups in memory.
import { VersionVector } from "@coppice/crdt";
import { decodeGroupKey, formatGroupId } from "@coppice/storage";
import type { Group } from "../core/directory/group.ts";
import { Run } from "../core/events/run.ts";
import type { GroupEngine } from "../core/group/engine.ts";
import { membersOf } from "../core/member-protocol.ts";
import { ReplicationError } from "../error.ts";
import type { ClientClaims, LinkClaim } from "./client-claims.ts";
import type { FleetEnvironment } from "./environment.ts";
import type { Follower } from "./follower.ts";
import { type Part, entryOf } from "./parts.ts";
import { Reissue } from "./reissue.ts";

export class Rollback {
  readonly #environment: FleetEnvironment;
  readonly #follower: Follower;
  readonly #clients: ClientClaims;

  constructor(environment: FleetEnvironment, follower: Follower, clients: ClientClaims) {
    this.#environment = environment;
    this.#follower = follower;
    this.#clients = clients;
  }

  /**
   * The claims on which parts depend. A run that the journal has needs none. Nor does the edit of a document: it applies once
   * however often it arrives, and a live document cannot take it back.
   */
  claimsOf(parts: readonly Part[]): LinkClaim[] {
    const claims = new Set<LinkClaim>();
    for (const { followed, epoch, runs, engine } of parts) {
      if (engine?.isDocument === true) continue;
      for (const { actor } of followed.unstored(epoch, runs)) {
        const held = this.#clients.of(actor);
        if (held !== undefined) claims.add(held);
      }
    }
    return [...claims];
  }

  /**
   * Returns the parts without the events of lost claims. `caughtUp` waits for a round that reads a group. The journal often
   * has those events by then: the client has sent them to its new server, or only the reply to an append was lost.
   */
  async without(parts: readonly Part[], caughtUp: (key: string) => Promise<void>): Promise<Part[]> {
    const isAffected = (part: Part): boolean => this.claimsOf([part]).some(({ isLost }) => isLost);
    const read = new Set(parts.filter(isAffected));
    for (const { followed } of read) {
      followed.needsWhole = true;
      this.#follower.markStale(followed);
    }
    await Promise.all([...read].map(({ key }) => caughtUp(key)));
    const remaining = parts.flatMap((part) => (read.has(part) && isAffected(part) ? this.#rollBack(part) : [part]));
    for (const { followed } of read) [followed.needsWhole, followed.whole] = [false, undefined];
    return remaining;
  }

  #rollBack(part: Part): Part[] {
    const { key, type, epoch, followed } = part;
    const group = this.#environment.core.groups.get(key);
    const engine = group?.epoch === epoch && group.typeName === type ? group.engine : undefined;
    if (group !== undefined) this.#environment.core.pipeline.withdraw(group);
    const runs =
      group === undefined || engine === undefined ? this.#independent(part) : this.#reload(part, group, engine);
    if (runs.length > 0) return [{ ...part, runs, entry: entryOf(part, runs) }];
    // The part may also stand for the deletion that has preceded its epoch.
    return epoch > Math.max(1, followed.epoch) ? [{ ...part, runs, entry: undefined }] : [];
  }

  /** For a group that has left the epoch of its part: the runs that need nothing of a lost claim. */
  #independent({ key, epoch, followed, runs, engine }: Part): Run[] {
    const vector = followed.epoch === epoch ? followed.stored.clone() : new VersionVector();
    const kept = runs.filter((run) => {
      if (vector.covers(run.actor, run.lastSeq)) return true;
      if (this.#clients.of(run.actor)?.isLost === true || !run.canFollow(vector)) return false;
      vector.set(run.actor, run.lastSeq);
      return true;
    });
    if (engine !== undefined) this.#follower.intake.refuse(engine, { stored: vector, error: rejection(key) });
    return kept;
  }

  /**
   * Builds the group from the journal, and applies all other uncommitted runs again. Returns those of the part. The rest goes
   * into the next commit, as do the other groups of its transactions.
   */
  #reload({ followed, runs }: Part, group: Group, former: GroupEngine): Run[] {
    const { intake } = this.#follower;
    const later = former.takeFresh().map(({ run }) => run);
    const engine = intake.reload(followed, group);
    const reissue = new Reissue(former, engine);
    const apply = ({ bytes }: Run): Run[] => {
      // A run remembers that it was recorded, so the new state gets a copy.
      const run = Run.decode(bytes);
      if (former.incarnation.isOwn(run.actor)) return reissue.take(run);
      if (engine.vector.covers(run.actor, run.lastSeq) || this.#receive(group, engine, run)) return [run];
      reissue.omit(run);
      return [];
    };
    const kept = runs.flatMap(apply);
    for (const run of later) apply(run);
    const { issued } = former;
    if (issued !== undefined && !reissue.hasRejected) engine.incarnation.resume(issued, engine.vector);
    intake.refuse(former, { stored: engine.vector.clone(), error: rejection(group.key), successor: engine });
    if (reissue.hasRejected) intake.keep(former, "had writes that followed a withdrawn write of a client");
    return kept;
  }

  /** A client has seen only committed events, so its run follows none that is left out. */
  #receive(group: Group, engine: GroupEngine, run: Run): boolean {
    const held = this.#clients.of(run.actor);
    if (held === undefined || held.isLost) return false;
    if (!run.canFollow(engine.vector)) {
      // The other parts of its bundle must go, too.
      this.#clients.lose(held);
      return false;
    }
    engine.receive(run, held.link.peer, false);
    // The acknowledgement that was prepared has gone with the former state.
    const client = this.#clients.clientOf(held);
    if (client !== undefined) membersOf(this.#environment.core)?.confirmations.answer(client, group, run, true);
    return true;
  }
}

function rejection(key: string): Error {
  const what = `the write to group ${formatGroupId(decodeGroupKey(key))} does not count`;
  const why = "it followed an unconfirmed write of a client that has moved to another server";
  return new ReplicationError("STORAGE_FAILED", `${what}, because ${why}; try again`);
}
