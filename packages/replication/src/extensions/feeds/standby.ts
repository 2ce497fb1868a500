// What the servers of a fleet tell each other about a feed: its backlog, and whether another server should deliver it.
import type { FeedStatus } from "../../node/feed.ts";
import type { FeedBoard } from "./source.ts";

/** How long all calls must fail before a handover. It doubles with each handover, because the sink may be down for all servers. */
const [CUT_OFF_MS, CUT_OFF_MS_MAX] = [10_000, 120_000];
/** The head start of the servers that have not failed. The server that has just handed over waits twice as long. */
const HEAD_START_MS = 3000;
const [REPORT_LIFETIME_MS, OFFER_LIFETIME_MS] = [60_000, 3000];

export type BacklogStatus = Pick<FeedStatus, "pending" | "failing" | "refusedRows" | "lagMs" | "error">;

interface Report extends BacklogStatus {
  /** For how long all calls have failed, once that calls for a handover. */
  readonly cutOffMs?: number;
}

const IDLE: Report = { pending: 0, failing: 0, refusedRows: 0, lagMs: 0 };

export class Standby {
  readonly #feed: string;
  readonly #board: FeedBoard;
  #report = IDLE;
  /** When this server first saw that report. The lag grows from there, so no two clocks are compared. */
  #seenAt = 0;
  #handovers = 0;
  #claimAt = 0;

  constructor(feed: string, board: FeedBoard) {
    this.#feed = feed;
    this.#board = board;
  }

  /** The backlog as it was last reported. */
  status(): BacklogStatus {
    const { cutOffMs: _, ...status } = this.#report;
    return { ...status, lagMs: status.pending === 0 ? 0 : Math.round(status.lagMs + performance.now() - this.#seenAt) };
  }

  /** For a server without the claim. Returns whether it may try to take the claim. */
  async watch(): Promise<boolean> {
    const report = (await this.#board.read<Report>(`${this.#feed}/report`)) ?? IDLE;
    if (this.#differs(report)) {
      [this.#report, this.#seenAt] = [report, performance.now()];
      if (report.cutOffMs !== undefined) {
        if (this.#handovers > 0) this.#claimAt = this.#seenAt + HEAD_START_MS;
        await this.#board.post(`${this.#feed}/offer`, true, OFFER_LIFETIME_MS);
      }
    }
    return performance.now() >= this.#claimAt;
  }

  /** For the server with the claim. Returns whether it should give the claim up, because another has offered to deliver. */
  async report(status: BacklogStatus, failingSince: number | undefined): Promise<boolean> {
    const cutOffMs = Math.round(performance.now() - (failingSince ?? Infinity));
    const isCutOff = cutOffMs > Math.min(CUT_OFF_MS * 2 ** this.#handovers, CUT_OFF_MS_MAX);
    const report = { ...status, ...(isCutOff && { cutOffMs }) };
    if (this.#differs(report)) {
      await this.#board.post(`${this.#feed}/report`, report, REPORT_LIFETIME_MS);
      [this.#report, this.#seenAt] = [report, performance.now()];
    }
    if (!isCutOff || (await this.#board.read(`${this.#feed}/offer`)) === undefined) return false;
    this.#handovers++;
    this.#claimAt = performance.now() + 2 * HEAD_START_MS;
    return true;
  }

  succeeded(): void {
    this.#handovers = 0;
  }

  #differs(report: Report): boolean {
    return JSON.stringify(report) !== JSON.stringify(this.#report);
  }
}
