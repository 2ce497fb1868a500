// Waits until this node has what a session has seen of a group, or what other members hold of it.
import { formatGroupId } from "@coppice/storage";
import { checkAborted } from "@coppice/storage/basics";
import type { Core } from "../../core/core.ts";
import type { Group } from "../../core/directory/group.ts";
import { ALL_ACTORS, type Point, isReached } from "../../core/sync/consistency/catch-up.ts";
import type { Quorum } from "../../core/peers/quorum.ts";
import type { ReadHandle, ReadLevel } from "../../core/sync/consistency/member-reads.ts";
import { ReplicationError } from "../../error.ts";
import { invalid } from "../../basics/option-checks.ts";
import type { PeerId } from "../../transport.ts";
import { type WaitEnvironment, waitFor } from "../../basics/waiting.ts";
import { decodeSessionToken, holdersOf } from "./session-token.ts";
import { whoAnswered } from "./write.ts";

/** Names a group that this node may not know. */
export type GroupName = Pick<Group, "id" | "key" | "domain">;

export interface BarrierEnvironment extends WaitEnvironment {
  /** The members of the group's domain but this one, and how many there are. Throws `NO_MEMBERSHIP`. */
  roster(group: GroupName): { readonly others: readonly PeerId[]; readonly size: number };
  /** Of a member, for a domain without a roster. Throws `NO_MEMBERSHIP`. */
  voters?(group: GroupName, replicas: "majority" | "all"): Quorum | undefined;
  /** Whom to ask in place of the holders that a session token names. Default: those. */
  holders?(group: GroupName, named: readonly string[]): readonly PeerId[];
}

interface Deadline {
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
}

/** What a call must see of a group. */
export interface ReadDemand extends Deadline {
  readonly sessionTokens: readonly string[];
  readonly from: number | "majority" | "all" | undefined;
}

/** The group need not be loaded or known here, and it may be deleted: peers can have it all the same. */
export class ReadBarrier {
  readonly #core: Core;
  readonly #environment: BarrierEnvironment;
  readonly #name: GroupName;

  constructor(core: Core, environment: BarrierEnvironment, name: GroupName) {
    this.#core = core;
    this.#environment = environment;
    this.#name = name;
  }

  /** Resolves once everything is here that a session token covers. Rejects with `INVALID_TOKEN` or `TIMEOUT`. */
  async atLeast(token: string, deadline: Deadline): Promise<void> {
    const [core, name] = [this.#core, this.#name];
    const points = decodeSessionToken(token);
    const point = points.get(name.key);
    checkAborted(deadline.signal);
    if (point === undefined) return await this.#fromHolders(holdersOf(points), deadline);
    // Such a token names only some of its events.
    const peers = point.vector.get(ALL_ACTORS) > 0 ? core.peersOf(name).filter((peer) => !peer.isTransient).length : 0;
    if (peers > 0) await this.from(peers, deadline);
    if (isReached(core.groups.get(name.key), point)) return;
    await waitFor({
      ...deadline,
      environment: this.#environment,
      begin: (done) => core.reach(name, point, done),
      late: () => this.#behind(point, deadline.timeoutMs),
    });
  }

  /** The token may have omitted this group. */
  async #fromHolders(named: readonly string[], deadline: Deadline): Promise<void> {
    const among = new Set(named.length === 0 ? [] : (this.#environment.holders?.(this.#name, named) ?? named));
    if (among.size === 0) return;
    let handle: ReadHandle | undefined;
    const begin = (done: () => void): (() => void) => {
      handle = this.#core.readFrom(this.#name, { replicas: among.size, among }, done);
      return handle.cancel;
    };
    const late = (): Error => {
      const subject = `the session token is too full to name group ${formatGroupId(this.#name.id)}`;
      const who = Array.from(among, (id) => id || "every member").join(", ");
      const message = `${subject}, and a read from ${who} was not done within ${deadline.timeoutMs} ms; ${whoAnswered(handle)}`;
      return new ReplicationError("TIMEOUT", message);
    };
    await waitFor({ ...deadline, environment: this.#environment, begin, late });
  }

  #behind({ epoch, vector }: Point, timeoutMs: number): ReplicationError {
    const group = this.#core.groups.get(this.#name.key);
    const epochHere = group?.epoch ?? 1;
    const missing = epochHere < epoch ? [`epoch ${epoch} (here: ${epochHere})`] : [];
    for (const [actor, seq] of vector) {
      const known = group?.epoch === epoch ? group.vector.get(actor) : 0;
      if (known < seq) missing.push(`event ${seq} of ${actor} (known here: ${known})`);
    }
    const peers = this.#core.peersOf(this.#name).map(({ id }) => id);
    const who = peers.length === 0 ? "no peer is linked" : `asked ${peers.join(", ")}`;
    const message = `group ${formatGroupId(this.#name.id)} did not get ${missing.join(", ")} within ${timeoutMs} ms; ${who}`;
    return new ReplicationError("TIMEOUT", message);
  }

  /**
   * Resolves once everything is here that so many members hold now. Rejects with `NO_MEMBERSHIP` or `TIMEOUT`.
   *
   * @param due see {@link ReadLevel.due}
   */
  async from(members: unknown, deadline: Deadline, due?: ReadLevel["due"]): Promise<void> {
    const level = quorumOf(this.#environment, this.#name, members);
    if (level === undefined) throw invalid('from must be a positive integer, "majority" or "all"');
    let handle: ReadHandle | undefined;
    const begin = (done: () => void): (() => void) => {
      handle = this.#core.readFrom(this.#name, { ...level, due }, done);
      return () => handle?.cancel();
    };
    const late = (): Error => {
      const awaited = handle && [...handle.awaited].join(", ");
      const enoughAnswered = (handle?.answered().length ?? 0) >= level.replicas;
      const why = enoughAnswered ? ", but some of them are ephemeral, or their writes have not arrived" : "";
      const answers = level.voters?.explain(handle?.answered() ?? []) ?? whoAnswered(handle) + why;
      const who = awaited ? `it must also hear from ${awaited}` : answers;
      const peers = level.voters ? "the voters" : level.replicas === 1 ? "1 peer" : `${level.replicas} peers`;
      const message = `a read from ${peers} of group ${formatGroupId(this.#name.id)} was not done within ${deadline.timeoutMs} ms; ${who}`;
      return new ReplicationError("TIMEOUT", message);
    };
    await waitFor({ ...deadline, environment: this.#environment, begin, late });
  }
}

/** The peers beside this node that make a majority, all, or a number; undefined for anything else. Throws `NO_MEMBERSHIP`. */
export function quorumOf(environment: BarrierEnvironment, group: GroupName, replicas: unknown): Quorum | undefined {
  if (replicas === "majority" || replicas === "all") {
    const ofVoters = environment.voters?.(group, replicas);
    if (ofVoters !== undefined) return ofVoters;
    const { others, size } = environment.roster(group);
    const needed = replicas === "all" ? others.length : Math.floor(size / 2) + 1 - (size - others.length);
    return { replicas: Math.max(0, needed), among: new Set(others) };
  }
  if (typeof replicas !== "number" || !Number.isSafeInteger(replicas) || replicas <= 0) return undefined;
  return { replicas, among: undefined };
}
