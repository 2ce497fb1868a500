// A device's request for a place at a relay.
import type { Connection } from "@libp2p/interface";
import { ReplicationError } from "../../../error.ts";
import { abortQuietly } from "../abort-quietly.ts";
import { relayLimited } from "../address.ts";
import {
  HOP_PROTOCOL,
  Hop,
  HopType,
  Limit,
  Reservation,
  Status,
  innerField,
  readMessage,
  sendMessage,
} from "./hop-message.ts";

const REQUEST_MS_MAX = 10_000;
const RENEWAL_MS_MIN = 250;
/** The expiry is a time on the relay's clock. Renewing at least this often makes a wrong clock here harmless. */
const RENEWAL_MS_MAX = 600_000;

/**
 * Makes or renews a reservation, and resolves to the delay until the next renewal. Fails with a `ReplicationError` if the relay
 * has answered: `RELAY_LIMITED`, or `DIAL_FAILED` for a refusal.
 */
export async function reserve(connection: Connection, self: string): Promise<number> {
  const signal = AbortSignal.timeout(REQUEST_MS_MAX);
  const stream = await connection.newStream(HOP_PROTOCOL, { signal }).catch((error: Error) => {
    if (error.name !== "UnsupportedProtocolError") throw error;
    throw new ReplicationError("DIAL_FAILED", "that node is not a relay; start one with `coppice relay`");
  });
  try {
    sendMessage(stream, [Hop.type, HopType.reserve]);
    const answer = await readMessage(stream, signal);
    const status = answer.get(Hop.status);
    if (status !== Status.ok) throw new ReplicationError("DIAL_FAILED", explain(status, self));
    // A limit of 0 is none.
    if (innerField(answer, Hop.limit, Limit.duration) || innerField(answer, Hop.limit, Limit.data))
      throw relayLimited(connection.remoteAddr);
    const remainingMs = Number(innerField(answer, Hop.reservation, Reservation.expire)) * 1000 - Date.now();
    return remainingMs > 0 ? Math.max(RENEWAL_MS_MIN, Math.min(remainingMs / 3, RENEWAL_MS_MAX)) : RENEWAL_MS_MAX;
  } finally {
    abortQuietly(stream, new Error("the request is settled"));
  }
}

function explain(status: unknown, self: string): string {
  if (status === Status.permissionDenied) return `it does not allow this node; add ${self} to the relay's --allow`;
  if (status === Status.reservationRefused || status === Status.resourceLimitExceeded)
    return "it is full; raise its --reservations-max, or use another relay";
  return `it answered with status ${String(status)}`;
}
