/** What has happened in a core since its start. Plain numbers, so that counting costs next to nothing. */
export interface Counts {
  /** States of peers that brought something new. */
  statesJoined: number;
  acksReceived: number;
  framesRejected: number;
  unloads: number;
  /** Rows of deleted counters that were collected automatically. */
  rowsCollected: number;
  /** Keys and rows that this node has removed for their age. */
  keysExpired: number;
  /** Messages broadcast here, received from other nodes, and dropped for a limit or a full queue. */
  broadcastsSent: number;
  broadcastsReceived: number;
  broadcastsDropped: number;
}

export function noCounts(): Counts {
  return {
    statesJoined: 0,
    acksReceived: 0,
    framesRejected: 0,
    unloads: 0,
    rowsCollected: 0,
    keysExpired: 0,
    broadcastsSent: 0,
    broadcastsReceived: 0,
    broadcastsDropped: 0,
  };
}
