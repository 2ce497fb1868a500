/**
 * Who votes, as far as one member knows. The list has a *seat* for each member that has voted or was forgotten. Of two seats of one
 * member the later wins, so lists only move forward, and all members reach the same one.
 */
import { bytesToHex, sha256, utf8ToBytes } from "../../basics/bytes.ts";
import type { PeerId } from "../../transport.ts";
import { SEAT_STATES, type Seat } from "../wire/messages.ts";

/** So many seats without a vote are remembered. */
const FORMER_MAX = 1000;

export type VoterSet = readonly PeerId[];

export class VoterList {
  /** Sorted. */
  voters: VoterSet = [];
  /** A hash of the voters' seats, and 0 without voters. A member that returns has another seat, so an earlier stamp does not recur. */
  stamp = 0;
  /** The sets of voters that may have acknowledged writes which this member lacks. */
  held: readonly VoterSet[] = [];
  readonly #seats = new Map<PeerId, Seat>();

  get seats(): Seat[] {
    return [...this.#seats.values()];
  }

  seatOf(peer: PeerId): Seat | undefined {
    return this.#seats.get(peer);
  }

  /** Returns the seats that were new. */
  merge(seats: readonly Seat[]): Seat[] {
    const news = seats.filter((seat) => isLater(seat, this.#seats.get(seat.peer)) && this.#seats.set(seat.peer, seat));
    if (news.length === 0) return news;
    const latestFirst = this.seats.toSorted((a, b) => b.serial - a.serial || (a.peer < b.peer ? -1 : 1));
    for (const { peer } of latestFirst.filter(({ state }) => state !== "votes").slice(FORMER_MAX))
      this.#seats.delete(peer);
    const voting = latestFirst.filter(({ state }) => state === "votes");
    const hash = sha256(utf8ToBytes(JSON.stringify(voting.map(({ peer, serial }) => [peer, serial]))));
    this.stamp = voting.length === 0 ? 0 : 1 + Number.parseInt(bytesToHex(hash.subarray(0, 6)), 16);
    this.voters = voting.map(({ peer }) => peer).toSorted();
    this.hold([this.voters]);
    return news.filter(({ peer }) => this.#seats.has(peer));
  }

  hold(sets: readonly VoterSet[]): void {
    const all = [...this.held, ...sets].filter(({ length }) => length > 0);
    this.held = [...new Map(all.map((set) => [JSON.stringify(set), set])).values()];
  }

  /**
   * The *guard*: the voters must include a majority of each held set, apart from its excused members. Then some voter has each write
   * that such a set has acknowledged, and no other part of the cluster can pass the guard too. Returns the members that are lacking.
   */
  lacking(held: readonly VoterSet[] = this.held, voters: VoterSet = this.voters): PeerId[] {
    const lacking = held.flatMap((set) => {
      const counted = set.filter((peer) => this.#seats.get(peer)?.isExcused !== true);
      const out = counted.filter((peer) => !voters.includes(peer));
      return 2 * out.length < counted.length ? [] : out;
    });
    return [...new Set(lacking)];
  }
}

function isLater(seat: Seat, known: Seat | undefined): boolean {
  const rank = ({ state, isExcused }: Seat): number =>
    SEAT_STATES.length * Number(isExcused) + SEAT_STATES.indexOf(state);
  return known === undefined || (seat.serial - known.serial || rank(seat) - rank(known)) > 0;
}
