/**
 * Additions to protocol 1 that a node may use only towards a peer that has announced them in the message `features`.
 * The position of a name is its bit on the wire, so names are only ever appended.
 */
export const FEATURES = [
  // The node accepts groups with any number of actors.
  "many-actors",
  // The node takes small fragments, and knows the message `resume`. Up to 0.3.0, two members do not send it to each other.
  "resume",
  // The member takes part in fences, which tell a responder when a large response has arrived; see `SentResponses`.
  "fences",
  // Long version vectors are sent as the message `short`.
  "short-vectors",
  // The node replies to the question `summary`, and joins the difference that follows.
  "summary",
  // The member knows the message `links`, and `via` in events, presence and broadcasts.
  "sparse-relay",
  // Release 0.2.0 answers the message `known`, and collects deleted counters if all members announce this.
  "collection",
  // The member answers the message `known` with its lineage.
  "vouching",
  // A write of the client that this server lacks will count nowhere else. Other servers do not announce this to clients.
  "sole",
  // The server applies the message `bundle`, and the client knows the answer `full`.
  "bundle",
  // The member needs no regular heartbeats on a relayed link; see `quiet-links.ts`.
  "quiet",
  // Between members, a comparison of selected groups includes the deleted ones.
  "tombstones",
  // The member stores and passes on the message `standings`.
  "standings",
  // Between a client and its server, presence is repeated rarely, and the server knows `delay`; see `peers/presence.ts`.
  "leases",
  // A client's server knows `Events.after`, and the client knows `isUnconditional` in `access` and `levels`.
  "order",
  // The member passes on the message `deletions`, so a deletion without one was made among servers.
  "deletions",
] as const;

export type Feature = (typeof FEATURES)[number];

/** What this version announces. Without `collection`, release 0.2.0 does not collect what a copied directory may need. */
export const OWN_FEATURES: readonly Feature[] = FEATURES.filter((feature) => feature !== "collection");

/** The bits that announce these features. */
export function featureBits(features: readonly Feature[]): number {
  return features.reduce((bits, feature) => bits + 2 ** FEATURES.indexOf(feature), 0);
}

/** Those of this node's features that a peer has announced, too. Bits of later versions are ignored. */
export function sharedFeatures(own: readonly Feature[], bits: number): ReadonlySet<Feature> {
  return new Set(own.filter((feature) => Math.floor(bits / 2 ** FEATURES.indexOf(feature)) % 2 === 1));
}
