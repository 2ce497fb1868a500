/** What a person wants to see of a node at a glance. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Condition, FeedStatus } from "@coppice/replication";
import { NodeInternals } from "@coppice/replication/internal";
import type { MembersBody } from "../../members/member.ts";
import { VERSION } from "../../version.ts";
import { type PeerBody, peerBody } from "../api.ts";
import type { GroupCounts, Sums } from "../groups/group-counts.ts";
import type { RouteContext } from "../groups/context.ts";
import type { LoggedNotice, NoticeLog } from "../../notice-log.ts";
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
  readonly conditions: readonly Condition[];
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
const SAMPLES_MAX = 120;
const NOTICES = 30;
const STORAGE_MS = 1000;

/** Takes an overview every two seconds for as long as somebody looks, once for all who do. */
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

  constructor(context: RouteContext, counts: GroupCounts, notices: NoticeLog, servesHistory: boolean) {
    this.#context = context;
    this.#internals = new NodeInternals(context.node);
    this.#hasHistory = servesHistory && this.#internals.history !== undefined;
    this.#counts = counts;
    this.#notices = notices;
  }

  /** Tells of one at once, and then of each. Returns how to stop. */
  subscribe(listener: (json: string) => void): () => void {
    this.#listeners.add(listener);
    if (this.#listeners.size === 1) {
      // What was before nobody looked says nothing of the rate now.
      this.#last = undefined;
      this.#rates = [];
    }
    clearTimeout(this.#timer);
    void this.#tell();
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size === 0) clearTimeout(this.#timer);
    };
  }

  async #tell(): Promise<void> {
    const { sums, atMs } = await this.#counts.take();
    this.#sample(sums.events, atMs);
    const json = JSON.stringify(await this.#overview(sums));
    for (const listener of this.#listeners) listener(json);
    clearTimeout(this.#timer);
    if (this.#listeners.size === 0 || this.#context.closing.aborted) return;
    this.#timer = setTimeout(() => void this.#tell(), INTERVAL_MS);
    this.#timer.unref();
  }

  #sample(events: number, atMs: number): void {
    const last = this.#last;
    this.#last = { events, atMs };
    if (last === undefined || atMs <= last.atMs) return;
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
    return {
      version: VERSION,
      peerId: node.id,
      ...(fleet && { fleet: fleet.id }),
      hasHistory: this.#hasHistory,
      startedAt: this.#startedAt,
      now: new Date().toISOString(),
      addresses: node.addresses(),
      conditions,
      storage: conditions.some(({ kind }) => kind === "cannot-store") ? "failed" : probed,
      isClockAhead: conditions.some(({ kind }) => kind === "clock-wrong"),
      ...sums,
      watchers: watchers.taken,
      peers: node.peers().map(peerBody),
      members: members?.list() ?? [],
      rosterProblems: members?.rosterProblems() ?? [],
      ...usersOverview(node, this.#context.userWrites),
      feeds: this.#internals.feeds(),
      notices: distinct(this.#notices.latest(Infinity)).slice(0, NOTICES),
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
