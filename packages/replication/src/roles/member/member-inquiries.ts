// An operator's questions about a group, put to the linked peers.
import { type Actor, type VersionVector, deadRows } from "@coppice/crdt";
import type { GroupId } from "@coppice/storage";
import { collectGarbage } from "../../core/group/collect-garbage.ts";
import type { Group } from "../../core/directory/group.ts";
import { formatDigest } from "../../core/group/digest.ts";
import type { CensusReport } from "../../core/sync/collection/census.ts";
import type { MemberProtocol } from "../../core/member-protocol.ts";
import type { Verdict } from "../../core/sync/verification.ts";
import { ReplicationError } from "../../error.ts";
import type { Driver } from "../../node/driver.ts";
import { activate, known } from "../../node/groups.ts";
import {
  type CollectionReport,
  type Lag,
  type VerificationReport,
  garbageOf,
  lagsOf,
} from "../../node/node-reports.ts";
import type { CollectMode, Deadline, Inquiries } from "../../node/role.ts";
import { rosterOf } from "../../node/settings.ts";
import { randomSample } from "../../basics/random-sample.ts";
import type { PeerId } from "../../transport.ts";
import { waitFor } from "../../basics/waiting.ts";
import type { NodeServices } from "./node-services.ts";
import { checkWriters } from "./rosters.ts";

export class MemberInquiries implements Inquiries {
  readonly #driver: Driver;
  readonly #members: MemberProtocol;

  constructor(services: NodeServices) {
    this.#driver = services.role.driver;
    this.#members = services.members;
  }

  async verify(id: GroupId, deadline: Deadline): Promise<VerificationReport> {
    const group = known(this.#driver, id);
    await activate(this.#driver, group, deadline.signal);
    const peers = await this.#gather<ReadonlyMap<PeerId, Verdict>>(deadline, (done) =>
      this.#members.verify(group, done),
    );
    const divergent = [...peers].filter(([, verdict]) => verdict === "divergent").map(([peer]) => peer);
    return { digest: formatDigest(group.digest()), peers, divergent };
  }

  async collect(id: GroupId, { dryRun, force }: CollectMode, deadline: Deadline): Promise<CollectionReport> {
    const { options, core } = this.#driver;
    const { collection } = this.#members;
    const group = known(this.#driver, id);
    const knowsMembers = collection.known.isComplete && !core.selection.isPartial;
    const usesRoster = options.rosters.has(group.domain) || !force || !knowsMembers;
    const { stable, isAccounted } = await this.#census(group, usesRoster, deadline);
    const before = garbageOf(group, stable);
    if (dryRun) return { collected: 0, before, after: before, stable: stable.toJSON() };
    const mayDrop = usesRoster
      ? (actor: Actor): boolean => force || isAccounted(actor)
      : collection.knownWriters(collection.known.former());
    const { engine } = group;
    const dead = engine && deadRows(engine.type, engine.state, mayDrop);
    // A type that collects by itself cannot spare an actor, so it needs a roster, and all must be accounted for.
    const mayCollect =
      dead !== undefined || (usesRoster && (force || [...group.vector].every(([actor]) => isAccounted(actor))));
    const collected =
      mayCollect && engine !== undefined
        ? collectGarbage(engine, stable, dead && (() => dead.drop(stable, mayDrop)))
        : 0;
    return { collected, before, after: garbageOf(group, stable), stable: stable.toJSON() };
  }

  /** Asks the members of the group's roster, or all known ones. Rejects with `NO_MEMBERSHIP` or `TIMEOUT`. */
  async #census(
    group: Group,
    usesRoster: boolean,
    deadline: Deadline,
  ): Promise<CensusReport & { stable: VersionVector }> {
    const { options, id, core } = this.#driver;
    const members = this.#members.collection.known;
    const others = usesRoster
      ? rosterOf(options, group.domain, id).others.filter((peer) => !members.isGone(peer))
      : this.#knownMembers(group);
    await activate(this.#driver, group, deadline.signal);
    const current = (): PeerId[] => [id, ...members.ids, ...core.peers.keys()];
    if (usesRoster) checkWriters(options, group, current());
    const report = await this.#gather<CensusReport>(deadline, (done) => this.#members.stability(group, others, done));
    const further = usesRoster ? [] : [...report.strangers, ...this.#knownMembers(group)];
    const missing = [...report.missing, ...further.filter((peer) => !others.includes(peer))];
    if (report.stable === undefined || missing.length > 0) {
      const message = `${missing.join(", ")} did not send their version vectors within ${deadline.timeoutMs} ms; nothing was collected`;
      throw new ReplicationError("TIMEOUT", message);
    }
    if (usesRoster) checkWriters(options, group, [...current(), ...report.strangers]);
    return { ...report, stable: report.stable };
  }

  /** All that this node has ever linked with, except those that are linked and do not replicate the group. */
  #knownMembers(group: Group): readonly PeerId[] {
    const { core } = this.#driver;
    const holders = new Set(this.linked(group));
    return [...this.#members.collection.known.ids].filter((peer) => holders.has(peer) || !core.peers.has(peer));
  }

  async holders(id: GroupId, deadline: Deadline): Promise<readonly PeerId[]> {
    const group = known(this.#driver, id);
    await activate(this.#driver, group, deadline.signal);
    const peers = await this.#gather<readonly PeerId[]>(deadline, (done) => this.#members.holders(group, done));
    return [this.#driver.id, ...randomSample(peers, peers.length)];
  }

  lags(group: Group | undefined): readonly Lag[] {
    return lagsOf(this.#driver.core, group);
  }

  linked(group: Group | undefined): readonly PeerId[] {
    const { core } = this.#driver;
    return group === undefined ? [...core.peers.keys()] : core.peersOf(group).map(({ id }) => id);
  }

  /** What `ask` calls back with. At the timeout it is stopped, which makes it call back with the answers so far. */
  async #gather<Result>(deadline: Deadline, ask: (done: (result: Result) => void) => () => void): Promise<Result> {
    const results: Result[] = [];
    const begin = (done: () => void): (() => void) => {
      const stop = ask((result) => {
        results.push(result);
        done();
      });
      return () => results.length === 0 && stop();
    };
    await waitFor({ environment: this.#driver, ...deadline, begin });
    return results[0] as Result;
  }
}
