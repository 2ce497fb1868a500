// When a member may write the first list of voters. Two parts of one cluster must never each write a list without the other part.
import type { PeerId } from "../../transport.ts";
import type { Peer } from "../peers/peer.ts";
import type { VotersMessage } from "../wire/messages.ts";
import type { Membership } from "./membership.ts";

/** Up to this size, members form a full mesh. Voters answer only over direct links. */
export const VOTERS_MAX = 9;

export interface FoundingEnvironment {
  readonly self: PeerId;
  readonly own: Pick<Membership, "known" | "joining" | "lacksData">;
  readonly linked: ReadonlyMap<PeerId, Peer>;
  /** Whether it dials a cluster, of which it knows no former voters and no retired member. */
  readonly expectsCluster: boolean;
  /** The candidates that each peer has named last. They outlast that peer, which may have been the only link between two parts. */
  readonly reported: ReadonlyMap<PeerId, readonly PeerId[]>;
  toldBy(id: PeerId): VotersMessage | undefined;
}

/** The members that a first list may have to name, apart from this one. */
export function candidates({ own, linked, toldBy }: FoundingEnvironment): PeerId[] {
  const mayVote = (id: PeerId): boolean => {
    const peer = linked.get(id);
    return (
      peer === undefined || (!peer.isPartial && peer.hello?.domains === undefined && toldBy(id)?.mayVote !== false)
    );
  };
  return [...new Set([...own.known.ids, ...linked.keys()])].filter((id) => own.known.isLasting(id) && mayVote(id));
}

/**
 * What this member reports to its peers. A founder links with each candidate and gets its report. It need not link with another
 * member, such as one that leaves, so the strangers that those have named are passed on.
 */
export function report(environment: FoundingEnvironment): PeerId[] {
  const own = candidates(environment);
  const inherited = [...environment.reported].flatMap(([by, named]) => (own.includes(by) ? [] : named));
  return [...new Set([...own, ...inherited.filter((id) => isStranger(environment, id))])];
}

/** A member that only a peer knows could found a cluster of its own. */
function isStranger({ self, own, linked }: FoundingEnvironment, id: PeerId): boolean {
  return id !== self && !linked.has(id) && own.known.isLasting(id) && !own.known.isRetired(id);
}

/** The first voters, or whom they depend on. An empty `awaited` means the peers that this member dials. */
export function firstVoters(environment: FoundingEnvironment): { voters: PeerId[] } | { awaited: PeerId[] } {
  const { self, own, linked, expectsCluster, reported, toldBy } = environment;
  const others = candidates(environment);
  const strangers = [...reported.values()].flat().filter((id) => isStranger(environment, id));
  // Members that dial each other are all copying at first. Only one that dials nobody knows that it is the source.
  const isDecided = (id: PeerId): boolean => {
    const phase = linked.get(id)?.status?.phase;
    return toldBy(id)?.stamp === 0 && (phase === "member" || (phase === "copying" && !expectsCluster));
  };
  const awaited = [...new Set([...others.filter((id) => !isDecided(id)), ...strangers])];
  if (awaited.length > 0) return { awaited };
  const isReady = others.length === 0 ? !expectsCluster : own.joining === "member";
  if (!isReady || own.lacksData) return { awaited: others };
  return { voters: [self, ...others.filter((id) => linked.get(id)?.status?.phase === "member")] };
}
