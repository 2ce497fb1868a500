/**
 * The phase of this member. Everything that depends on whether a member is joining or leaving reads it here.
 *
 * | from             | to        | when                                                                | stored in          |
 * |------------------|-----------|---------------------------------------------------------------------|--------------------|
 * |                  | `new`     | it starts on a storage that has never been linked                   | `first-copy`       |
 * |                  | `copying` | that storage is empty, and it was given peers to dial               | `first-copy`       |
 * | `new`            | `copying` | a peer has more, so this member joins; see `first-copy.ts`          | `first-copy`       |
 * | `new`            | `member`  | it has fetched what its peers have, so it has founded the cluster   | `first-copy`       |
 * | `member`         | `copying` | in its first run, it dials into a cluster that has far more         | `first-copy`       |
 * | `member`         | `copying` | it is empty, and a peer that lacks data has groups                  | `first-copy`       |
 * | `copying`        | `member`  | its first copy is complete                                          | `first-copy`       |
 * | any of these     | `leaving` | `leave` begins. After a failure or a restart, it is as before       |                    |
 * | `leaving`        | `left`    | peers have confirmed all that it holds. A restart brings it back    | `standings`        |
 * | any but `left`   | `removed` | a member says so. Once it is admitted again, it is as before        | the transport's roll |
 */
import { ReplicationError, describeRemoval } from "../../error.ts";
import type { PeerId } from "../../transport.ts";
import type { Peer } from "../peers/peer.ts";
import type { Approach, JoiningPhase, StandingsMessage, Status } from "../wire/messages.ts";
import { DepartedPeers } from "./departed-peers.ts";
import { type CopyEnvironment, FirstCopy, type StoredCopy } from "./first-copy.ts";
import { KnownMembers } from "./known-members.ts";
import { Standings, type StandingsEffects, type StoredStandings } from "./standings.ts";
import { StatusExchange } from "./status-exchange.ts";
import { Survey, type SurveyEnvironment } from "./survey.ts";
import { type StoredVotes, Votes, type VotesEffects, type VotesEnvironment } from "./votes.ts";

/**
 * Where a member is in its life: `new` until it has met another, `copying` during its first copy, and then `member`. One that starts
 * empty and with peers begins as `copying`. It is `leaving` and `left` through `Node.leave`, and `removed` once a peer has said that it
 * was removed.
 */
export type MemberPhase = "new" | "copying" | "member" | "leaving" | "left" | "removed";

export interface StoredPhase extends StoredCopy {
  readonly phase: JoiningPhase;
}

export interface MembershipEnvironment extends SurveyEnvironment, CopyEnvironment, VotesEnvironment {
  /** Whether journals are being read whose events are in no digest yet. */
  isReading(): boolean;
  /** The processes for which this storage vouches; see `Lineage`. */
  vouched(): readonly string[];
}

export interface MembershipEffects extends StandingsEffects, VotesEffects {
  /** With `afterGroups`, the record must not reach stable storage before the groups that this node holds now. */
  savePhase(record: StoredPhase, afterGroups: boolean): void;
  /** The member that has said that this one was removed. */
  removedBy(): PeerId | undefined;
  approach(): Approach;
  /** See `Transport.namedPeers`. */
  namedPeers(): readonly string[];
}

/** What a member with a storage of its own starts with. */
export interface MembershipStart {
  readonly phase: StoredPhase | undefined;
  readonly standings: StoredStandings | undefined;
  readonly votes: StoredVotes | undefined;
  /** Whether no other member can have anything of this storage. */
  readonly wasNeverLinked: boolean;
  readonly isEphemeral: boolean;
}

/** Until `start`, it is a plain `member` that stores and sends nothing, which suits the server of a fleet. */
export class Membership {
  readonly known: KnownMembers;
  readonly survey: Survey;
  readonly departed: DepartedPeers;
  standings: Standings | undefined;
  votes: Votes | undefined;
  isEphemeral = false;
  /** See {@link MembershipStart}. What a member may conclude from that ends with its run. */
  wasNeverLinked = false;
  /** Whether it has been level with its peers at some time in this run, as a `member`. */
  hasCaughtUp = false;
  /** Whether its storage holds only a part of a restore or import. */
  hasUnfinishedImport = false;
  #isStandingDown = false;
  readonly #environment: MembershipEnvironment;
  readonly #copy: FirstCopy;
  readonly #exchange: StatusExchange;
  /** The peers that are linked for the first time, until their status has come. */
  readonly #strangers = new WeakSet<Peer>();
  #effects: MembershipEffects | undefined;
  #joining: JoiningPhase = "member";
  /** `retiring` is the last part of `leaving`, which takes no writes. */
  #departure: "leaving" | "retiring" | "left" | undefined;
  #stored: StoredPhase | undefined;
  #isReading = true;
  #isCompleting = false;

  constructor(environment: MembershipEnvironment) {
    const { core } = environment;
    this.#environment = environment;
    this.known = new KnownMembers(core);
    this.survey = new Survey(environment);
    this.departed = new DepartedPeers(core, this.known);
    this.#copy = new FirstCopy(environment, this.survey, this.known, () => this.#named());
    this.#exchange = new StatusExchange(core, () => this.#status());
  }

  /** Call it after `known` is restored and the stored groups are listed, and before the first link. */
  start({ phase, standings, votes, wasNeverLinked, isEphemeral }: MembershipStart, effects: MembershipEffects): void {
    this.#effects = effects;
    this.#stored = phase;
    this.#joining = phase?.phase ?? (wasNeverLinked ? "new" : "member");
    // Only its settings have said that a cluster exists, so an operator can take that back. Its own writes cannot.
    const hasFoundNothing = phase?.phase === "copying" && phase.groups === 0;
    if (hasFoundNothing || (this.#joining === "new" && this.#environment.core.groups.size === 0))
      this.#joining = this.#named().length > 0 ? "copying" : "new";
    else if (phase?.phase === "copying") this.#copy.resume(phase);
    this.wasNeverLinked = wasNeverLinked && (phase === undefined || hasFoundNothing);
    this.isEphemeral = isEphemeral;
    this.standings = new Standings({ ...this.#environment, known: this.known, own: this, effects }, standings);
    this.votes = new Votes(this.#environment, this, effects, votes);
    this.#store(effects);
  }

  get phase(): MemberPhase {
    if (this.#departure !== "left" && this.#effects?.removedBy() !== undefined) return "removed";
    return this.#departure === "retiring" ? "leaving" : (this.#departure ?? this.#joining);
  }

  /** How far it has joined, also while it is leaving or removed. */
  get joining(): JoiningPhase {
    return this.#joining;
  }

  /** Whether groups may exist that it knows nothing of, or only a part of. It then states no absence, and is no source for others. */
  get lacksData(): boolean {
    return this.#joining === "copying" || this.hasUnfinishedImport;
  }

  /** Whether a comparison with a peer shows what a group holds. Devices may have only each other for a long time. */
  trusts(peer: Peer): boolean {
    return !this.lacksData || (peer.status?.phase ?? "copying") !== "copying" || this.approach === "pairs";
  }

  get approach(): Approach {
    return this.#effects?.approach() ?? "waits";
  }

  /** Whether its peers must not count on it. Two members that leave together would otherwise rely on each other. */
  get isTransient(): boolean {
    return this.isEphemeral || this.#departure !== undefined || this.#isStandingDown;
  }

  /** Why it takes no writes. A paired device goes on working alone after its removal. */
  refusal(): ReplicationError | undefined {
    if (this.#departure === "retiring" || this.#departure === "left")
      return new ReplicationError("CLOSED", "this member is leaving; write to another one");
    const remover = this.#effects?.removedBy();
    if (remover !== undefined && this.approach !== "pairs")
      return new ReplicationError("CLOSED", describeRemoval(this.#environment.self, remover));
    if (!this.#isStandingDown) return undefined;
    return new ReplicationError("CLOSED", "this member is being removed; write to another one");
  }

  /** Ends the writes ahead of a removal, or takes them again. It is no step of leaving, which may begin or fail meanwhile. */
  standDown(isStandingDown: boolean): void {
    this.#isStandingDown = isStandingDown;
    this.standings?.announce();
  }

  /** Takes a step of leaving. Without one, the member stays. After `left`, the process must never write again. */
  depart(step: "leaving" | "retiring" | "left" | undefined): void {
    this.#departure = step;
    this.#exchange.tellChange();
    this.standings?.announce();
  }

  /** Declares a member gone, on all members. Returns as `Node.forgetMember` does. */
  forget(id: PeerId, force: boolean): boolean {
    const { core, self } = this.#environment;
    if (id === self || core.peers.members.has(id)) return false;
    const wasKnown = this.standings?.forget(id) === true || this.votes?.list.voters.includes(id) === true;
    return this.votes?.remove(id, "forgotten", force) === true || wasKnown;
  }

  /** The lasting members that this node expects, and that have no link or cannot store. */
  absent(): PeerId[] {
    const { core, self, rosters } = this.#environment;
    const all = new Set([...this.known.ids, ...[...rosters.values()].flat()]);
    const isPresent = (id: PeerId): boolean => core.peers.members.get(id)?.canStore === true;
    return [...all].filter((id) => id !== self && !isPresent(id) && this.known.isLasting(id));
  }

  /** Those of them that are linked neither to this member nor to one of its peers. */
  unreached(): PeerId[] {
    const { members } = this.#environment.core.peers;
    const links = [...members.values()].map((peer) => this.#environment.linksOf(peer));
    return this.absent().filter((id) => !members.has(id) && !links.some((linked) => linked.has(id)));
  }

  /** Whom its first copy waits for, by id or address. This node need not have met them. */
  absentSources(): PeerId[] {
    return this.#joining === "copying" ? this.#copy.absentSources() : [];
  }

  /** How many groups it has yet to fetch, at least. */
  lacking(): number {
    return Math.max(this.survey.backlog().groups, this.#joining === "copying" ? this.#copy.lacking() : 0);
  }

  /** Call it with each hello. */
  greeted(peer: Peer): void {
    if (this.#effects === undefined) return;
    // Before the peer is stored: a storage that knows members and has no record is that of a member.
    if (this.#stored === undefined) this.#store(this.#effects);
    this.standings?.greeted(peer);
    this.#exchange.tell(peer);
  }

  /** Both hellos are known. */
  greet(peer: Peer): void {
    if (!this.known.ids.has(peer.id)) this.#strangers.add(peer);
    this.known.add(peer.id);
    this.departed.returned(peer);
    this.standings?.greet(peer);
    this.votes?.quorums.note(peer);
    this.votes?.advance();
  }

  onStatus(peer: Peer, status: Status): void {
    if (this.#effects === undefined || peer.hello === undefined) return;
    const isStranger = this.#strangers.delete(peer);
    this.survey.onStatus(peer, status);
    // Two replacements that start together may meet each other before they meet their cluster.
    const mayHaveErred = this.#joining === "member" && this.wasNeverLinked && this.approach === "dials";
    const isOfCluster = status.phase === "copying" || (isStranger && !peer.isTransient);
    // So may the members of an empty cluster be given an unfinished restore.
    const getsPart = status.phase === "copying" && !peer.isTransient && this.#isEmptyMember();
    if (((mayHaveErred && isOfCluster) || getsPart) && this.#copy.beginsAgainAt(peer)) this.#joining = "copying";
    if (this.#joining === "new" && this.#joins(peer)) this.#joining = "copying";
    if (this.#joining === "copying") this.advance();
    if (status.isQuestion) this.#exchange.tell(peer);
  }

  onStandings(peer: Peer, message: StandingsMessage): void {
    this.standings?.take(peer, message);
    if (this.known.hasLeft(peer.id) && this.#joining === "copying") this.#environment.compare(peer);
    this.advance();
  }

  beat(): void {
    if (this.#effects === undefined) return;
    this.standings?.beat();
    this.#exchange.beat();
    this.votes?.beat();
  }

  /** Takes the transitions that are due. Each tick calls it, and so may a caller that wants the latest phase. */
  advance(): void {
    const { survey } = this;
    survey.update();
    if (this.#effects === undefined) return;
    if (this.#joining !== "member") survey.hasten();
    if (this.#joining === "new") {
      const sources = survey.sources();
      if (sources.some((peer) => this.#joins(peer))) this.#joining = "copying";
      else if (sources.length > 0 && survey.isLevel) this.#joining = "member";
    }
    if (this.#joining === "copying" && this.#copy.advance()) this.#complete();
    this.hasCaughtUp ||= this.#joining === "member" && survey.isLevel && survey.sources().length > 0;
    this.#store(this.#effects);
    this.#exchange.tellChange();
    this.votes?.advance();
    // A source that leaves must stay until this member knows that it has all of it.
    this.standings?.confirm(
      (peer) =>
        this.#joining !== "copying" || !(survey.awaits(peer) || this.#isCompleting) || this.known.isEphemeral(peer.id),
    );
  }

  #named(): readonly string[] {
    return this.approach === "dials" ? (this.#effects?.namedPeers() ?? []) : [];
  }

  #isEmptyMember(): boolean {
    const { groups, selection } = this.#environment.core;
    return (
      this.#joining === "member" && !selection.isPartial && !groups.hasJournalTails && this.survey.ownGroups() === 0
    );
  }

  #joins(peer: Peer): boolean {
    // Its own groups cannot be counted while it reads its journals, and a job that dials a server brings no cluster.
    if (this.#environment.isReading() || (this.known.isEphemeral(peer.id) && this.approach !== "dials")) return false;
    return this.#copy.beginsAt(peer);
  }

  /** The last groups are in no sum before their commit, so a peer that compared earlier would miss them. */
  #complete(): void {
    const { storage } = this.#environment.core;
    if (this.#isCompleting) return;
    this.#isCompleting = true;
    storage.whenSettled(() => {
      this.#isCompleting = false;
      if (storage.failure === undefined) this.#joining = "member";
    });
  }

  #store(effects: MembershipEffects): void {
    const [phase, former] = [this.#joining, this.#stored];
    if (phase === "new" && former === undefined && this.#environment.core.peers.members.size === 0) return;
    if (phase !== "copying" && phase === (former?.phase ?? "member")) return;
    const { groups, sources } = phase === "copying" ? this.#copy.record() : { groups: 0, sources: [] };
    if (phase === former?.phase && groups === former.groups && sources.length === former.sources.length) return;
    this.#stored = { phase, groups, sources };
    effects.savePhase(this.#stored, phase === "member" && this.#environment.core.groups.size > 0);
  }

  #status(): Omit<Status, "kind" | "isQuestion" | "domains"> {
    const environment = this.#environment;
    const isCopying = this.#joining === "copying";
    const hops = isCopying && !this.#isCompleting ? this.#copy.hops() : 0;
    this.#isReading &&= environment.isReading();
    const whenSound = this.#isReading ? "reading" : "sound";
    return {
      phase: this.lacksData ? "copying" : this.#joining,
      storage: environment.core.storage.failure === undefined ? whenSound : "failing",
      expected: isCopying ? this.#copy.record().groups : 0,
      hops: this.hasUnfinishedImport ? 1 : hops,
      members: this.known.lasting().length + Number(!this.isEphemeral),
      successors: this.#departure === undefined ? [] : this.#successors(),
    };
  }

  #successors(): PeerId[] {
    const sources = this.#joining === "copying" ? this.#copy.record().sources : [];
    return [...new Set([...this.known.lasting(), ...sources])].filter((id) => !this.known.isRetired(id));
  }
}
