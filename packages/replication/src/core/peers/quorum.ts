import type { PeerId } from "../../transport.ts";

/** Which peers a call waits for. */
export interface Quorum {
  /** How many distinct peers must answer. */
  readonly replicas: number;
  /** The peers that count; undefined means all. */
  readonly among: ReadonlySet<PeerId> | undefined;
  /** Of a call that counts voters; see `Quorums`. */
  readonly voters?: {
    /** Only answers with this stamp count. */
    readonly stamp: number;
    /** Calls back when the call must drop its answers, and count by another quorum. Returns how to stop. */
    follow(recount: (next: Quorum) => void): () => void;
    /** Says whom the call awaits. */
    explain(answered: readonly PeerId[]): string;
  };
}
