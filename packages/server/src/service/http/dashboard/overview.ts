/** What a person wants to see of a node at a glance. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Condition, FeedStatus } from "@coppice/replication";
import { NodeInternals } from "@coppice/replication/internal";
import { isDialFailure, isFormerDialFailure } from "../../doctor/diagnose.ts";
import { remediesFor } from "../../doctor/remedies.ts";
import type { MembersBody } from "../../members/member.ts";
import { VERSION } from "../../../basics/version.ts";
import { type PeerBody, peerBody } from "../api.ts";
import type { GroupCounts, Sums } from "../groups/group-counts.ts";
import type { RouteContext } from "../groups/context.ts";
import type { LoggedNotice, NoticeLog } from "../../../basics/notice-log.ts";
import { type UsersOverview, usersOverview } from "./users.ts";

export interface Overview extends Sums, MembersBody, UsersOverview {
  readonly version: string;
  readonly peerId: string;
  /** The id of the node's fleet; the figures are then those of this server alone. */
  readonly fleet?: string;
  /** Whether an admin token can list changes here. */
  readonly hasHistory: boolean;
  readonly startedAt: string;
  readonly now: string;
  readonly addresses: readonly string[];
  /** Each with the remedies that `coppice doctor` prints for it. */
  readonly conditions: readonly (Condition & { readonly remedies: readonly string[] })[];
  /** Whether writes reach the storage; `late` when that was not known in time. */
  readonly storage: "ok" | "late" | "failed";
  /** Whether writes are refused with `CLOCK_SKEW`. */
  readonly isClockAhead: boolean;
  readonly watchers: number;
  readonly peers: readonly PeerBody[];
  readonly feeds: readonly FeedStatus[];
  readonly notices: readonly LoggedNotice[];
  /** Events a second, oldest first; each is the mean since the one before. */
  readonly rates: readonly number[];
}

const INTERVAL_MS = 2000;
/** Pages that poll within this time get the same overview. It is also the shortest time that a rate covers. */
const SHARED_MS = 1000;
/** After so long without a reader, the earlier rates are dropped. */
const GAP_MS = 30_000;
const SAMPLES_MAX = 120;
const NOTICES = 30;
const STORAGE_MS = 1000;

/** Takes overviews for pages that poll and for streams, once for all of them. */
export class OverviewFeed {
  readonly #context: RouteContext;
  readonly #internals: NodeInternals;
  readonly #counts: GroupCounts;
  readonly #notices: NoticeLog;
  readonly #hasHistory: boolean;
  readonly #startedAt = new Date().toISOString();
  readonly #listeners = new Set<(json: string) => void>();
  #rates: number[] = [];
  #last: { readonly events: number; readonly atMs: number } | undefined;
  #timer: NodeJS.Timeout | undefined;
  #takenAtMs = 0;
  #shared: Promise<string> | undefined;

  constructor(context: RouteContext, counts: GroupCounts, notices: NoticeLog, servesHistory: boolean) {
    this.#context = context;
    this.#internals = new NodeInternals(context.node);
    this.#hasHistory = servesHistory && this.#internals.history !== undefined;
    this.#counts = counts;
    this.#notices = notices;
  }

  /** The JSON of a recent overview. */
  async latest(): Promise<string> {
    this.#shared ??= this.#take().finally(() => setTimeout(() => (this.#shared = undefined), SHARED_MS).unref());
    return await this.#shared;
  }

  /** Tells of one at once, and then of each. Returns how to stop. */
  subscribe(listener: (json: string) => void): () => void {
    this.#listeners.add(listener);
    clearTimeout(this.#timer);
    void this.#tell();
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size === 0) clearTimeout(this.#timer);
    };
  }

  async #take(): Promise<string> {
    if (performance.now() - this.#takenAtMs > GAP_MS) [this.#last, this.#rates] = [undefined, []];
    this.#takenAtMs = performance.now();
    const { sums, atMs } = await this.#counts.take();
    this.#sample(sums.events, atMs);
    return JSON.stringify(await this.#overview(sums));
  }

  async #tell(): Promise<void> {
    const json = await this.#take();
    for (const listener of this.#listeners) listener(json);
    clearTimeout(this.#timer);
    if (this.#listeners.size === 0 || this.#context.closing.aborted) return;
    this.#timer = setTimeout(() => void this.#tell(), INTERVAL_MS);
    this.#timer.unref();
  }

  #sample(events: number, atMs: number): void {
    const last = this.#last;
    if (last !== undefined && atMs - last.atMs < SHARED_MS) return;
    this.#last = { events, atMs };
    if (last === undefined) return;
    this.#rates.push(Math.max(0, ((events - last.events) * 1000) / (atMs - last.atMs)));
    if (this.#rates.length > SAMPLES_MAX) this.#rates.shift();
  }

  async #overview(sums: Sums): Promise<Overview> {
    const { node, fleet, watchers, members } = this.#context;
    await members?.countMissed();
    const { health } = this.#internals;
    const probed = await Promise.race([
      health.probeStorage().then(() => "ok" as const),
      sleep(STORAGE_MS, "late" as const, { ref: false }),
    ]);
    const conditions = health.conditions();
    const facts = {
      now: Date.now(),
      conditions,
      members: members?.list() ?? [],
      notices: this.#notices.latest(Infinity),
    };
    const peers = node.peers().map(peerBody);
    // A deletion or a restore on another member needs no action, and the history lists it.
    const isCurrent = (notice: LoggedNotice): boolean =>
      notice.code !== "EPOCH_SUPERSEDED" &&
      members?.hasEnded(notice) !== true &&
      !facts.members.some((member) => isFormerDialFailure(notice, member)) &&
      !(isDialFailure(notice.code) && peers.some(({ id }) => id === notice.peer));
    return {
      version: VERSION,
      peerId: node.id,
      ...(fleet && { fleet: fleet.id }),
      hasHistory: this.#hasHistory,
      startedAt: this.#startedAt,
      now: new Date().toISOString(),
      addresses: node.addresses(),
      conditions: conditions.map((one) => ({ ...one, remedies: remediesFor(one, facts, fleet !== undefined) })),
      storage: conditions.some(({ kind }) => kind === "cannot-store") ? "failed" : probed,
      isClockAhead: conditions.some(({ kind }) => kind === "clock-wrong"),
      ...sums,
      watchers: watchers.taken,
      peers,
      members: facts.members,
      rosterProblems: members?.rosterProblems() ?? [],
      ...usersOverview(node, this.#context.userWrites),
      feeds: this.#internals.feeds(),
      notices: distinct(facts.notices.filter(isCurrent)).slice(0, NOTICES),
      rates: this.#rates,
    };
  }
}

/** A client retries a held-back write, and its notices would hide all others. */
function distinct(notices: readonly LoggedNotice[]): LoggedNotice[] {
  const isSame = (one: LoggedNotice, other: LoggedNotice): boolean =>
    one.code === other.code && one.message === other.message && one.peer === other.peer;
  return notices.filter((notice, index) => notices.findIndex((other) => isSame(notice, other)) === index);
}
