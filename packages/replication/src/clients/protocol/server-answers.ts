/**
 * What the server has said about the selected groups under the present credentials.
 *
 * A permission may follow from a row that the device has written before. So a level that would refuse something counts only if it was
 * requested after the earlier writes were confirmed. Any other is *postponed*: the group stays unanswered, as it is offline, and its
 * level is requested again at its turn.
 */
import type { Peer } from "../../core/peers/peer.ts";
import { encodeMessage } from "../../core/wire/message-codec.ts";
import type { Level } from "../../core/wire/messages.ts";

/** A server sends nothing while `decide` fails, so only the time tells. */
const OVERDUE_MS = 10_000;

interface Verdict {
  /** Whether the level still refuses something. The writes may have been confirmed meanwhile, or be another user's. */
  refuses(): boolean;
  accept(): void;
}

interface Postponed extends Verdict {
  /** The place of the question, for a group without writes. */
  readonly place: number;
  /** `deselecting`: a level may still repeat the former decision. */
  phase: "waiting" | "deselecting" | "asking" | "answered";
}

export class ServerAnswers {
  /** By group key. */
  readonly levels: Map<string, Level | "unavailable"> = new Map();
  readonly #unconditional = new Set<string>();
  readonly #postponed = new Map<string, Postponed>();
  /** The groups since whose selection no write of another group was confirmed. */
  #current = new Set<string>();
  /** Since when each selection has been without an answer, on a link that was free to carry one. */
  #silentSince = new Map<string, number>();

  /** See `Access.isUnconditional`. */
  isUnconditional(key: string): boolean {
    return this.#unconditional.has(key);
  }

  isPostponed(key: string): boolean {
    return this.#postponed.has(key);
  }

  get hasPostponed(): boolean {
    return this.#postponed.size > 0;
  }

  isOverdue(key: string, now: number): boolean {
    return !this.levels.has(key) && !this.isPostponed(key) && now - (this.#silentSince.get(key) ?? now) >= OVERDUE_MS;
  }

  isCurrent(key: string): boolean {
    return this.#current.has(key);
  }

  set(key: string, level: Level | "unavailable", isUnconditional: boolean = false): void {
    this.levels.set(key, level);
    this.#postponed.delete(key);
    if (isUnconditional) this.#unconditional.add(key);
    else this.#unconditional.delete(key);
  }

  delete(key: string): void {
    for (const known of [this.levels, this.#unconditional, this.#postponed, this.#current]) known.delete(key);
  }

  /** A new link or user gets new levels for these groups. Returns the keys that had an answer. */
  restart(selected: Iterable<string>): string[] {
    const keys = [...this.levels.keys(), ...this.#postponed.keys()];
    for (const key of keys) this.delete(key);
    this.#current = new Set(selected);
    this.#silentSince.clear();
    return keys;
  }

  selected(key: string): void {
    this.#current.add(key);
  }

  /** The server has a write of this group. */
  confirmed(key: string): void {
    if (this.#current.size > Number(this.#current.has(key)))
      this.#current = new Set(this.#current.has(key) ? [key] : []);
  }

  postpone(key: string, place: number, verdict: Verdict): void {
    const known = this.#postponed.get(key) ?? { place, phase: "waiting" as const };
    if (known.phase === "asking") known.phase = "answered";
    this.#postponed.set(key, { ...known, ...verdict });
    this.levels.delete(key);
    this.#unconditional.delete(key);
  }

  /** The server has answered `unselected`. */
  deselected(key: string): void {
    const postponed = this.#postponed.get(key);
    if (postponed?.phase === "deselecting") postponed.phase = "asking";
  }

  /** Goes on with the postponed levels for which `isDue` finds no earlier write. */
  review(server: Peer, isDue: (key: string, place: number) => boolean): void {
    for (const [key, postponed] of this.#postponed) {
      const { phase, place } = postponed;
      if (phase === "deselecting" || phase === "asking") continue;
      if (!postponed.refuses()) postponed.accept();
      else if (!isDue(key, place)) postponed.phase = "waiting";
      else if (phase === "answered" || this.isCurrent(key)) postponed.accept();
      else {
        postponed.phase = "deselecting";
        reselect(server, key);
      }
    }
  }

  /** Repeats the questions that may be lost. */
  tick(server: Peer, now: number): void {
    const silent = server.isBlocked || server.isReceiving(now) ? [] : [...server.unanswered];
    this.#silentSince = new Map(silent.map((key) => [key, this.#silentSince.get(key) ?? now]));
    for (const [key, level] of this.levels) if (level === "unavailable") server.unanswered.add(key);
    if (server.isBlocked) return;
    for (const [key, { phase }] of this.#postponed) if (phase === "deselecting") reselect(server, key);
  }
}

/** A server keeps a decision for as long as the group is selected. */
function reselect(server: Peer, selection: string): void {
  for (const isSelected of [false, true]) server.post(encodeMessage({ kind: "select", isSelected, selection }));
}
