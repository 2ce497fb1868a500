// What `Node.clients` reports.
import type { Client } from "../../clients/serving/client.ts";
import type { PeerId } from "../../transport.ts";

/** A connected client, as its server sees it. */
export interface ClientStatus {
  readonly id: PeerId;
  /** The user of each valid credential. */
  readonly users: readonly string[];
  /** When the first of these credentials expires, in Unix milliseconds; undefined for never. */
  readonly expiresAt: number | undefined;
  /** How many groups and prefixes it has selected. */
  readonly selections: number;
  /** Events accepted from it. */
  readonly events: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  /** Bytes that wait to be sent to it. */
  readonly queueBytes: number;
}

export function clientStatus({ id, login, selections, counts, queueBytes }: Client): ClientStatus {
  const users = login.rights.map(({ user }) => user.id);
  const expiresAt = Number.isFinite(login.expiresAt) ? login.expiresAt : undefined;
  return { id, users, expiresAt, selections: selections.size, ...counts, queueBytes };
}
