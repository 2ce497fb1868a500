import type { VersionVector } from "@coppice/crdt";
import type { Group } from "../directory/group.ts";

/** A request of a peer: its epoch and version vector of the group. */
export interface WaitingRequest {
  readonly epoch: number;
  readonly vector: VersionVector;
  /** Only the whole state answers it, not the events that make up that state. */
  readonly needsState?: boolean | undefined;
}

/** The requests of one peer that are not answered yet. */
export class PeerResponses {
  /** Waiting requests by group key, in order of arrival. */
  readonly waiting: Map<string, WaitingRequest> = new Map();
  /** Keys of requests that were repeated, because a reader waits there. They are answered first. */
  readonly urgent: Set<string> = new Set();
  /** Groups that are being read from storage for this peer. */
  readonly reading: Set<Group> = new Set();
  /** Whether a large state is being encoded for it; other responses wait for that. */
  isEncoding = false;
  /** What that state holds, until the transport has taken all of it. */
  coming: (WaitingRequest & { readonly key: string }) | undefined;

  /** Lets a request wait. A large state takes longer than a peer waits, and is not to be sent for each repetition. */
  wait(key: string, request: WaitingRequest): void {
    const { epoch, vector } = request;
    const coming = this.coming?.key === key && this.coming.epoch === epoch ? this.coming : undefined;
    if (this.waiting.get(key)?.needsState === true && this.waiting.get(key)?.epoch === epoch) return;
    if (request.needsState === true && coming?.needsState !== true) return void this.waiting.set(key, request);
    const known = coming?.vector.clone();
    known?.merge(vector);
    this.waiting.set(key, { epoch, vector: known ?? vector });
  }
}
