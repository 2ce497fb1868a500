// Asks PostgreSQL to cancel a statement. A session that waits does not notice that its socket was closed.
import { type Socket, connect } from "node:net";
import type { Client } from "pg";

const CANCEL_REQUEST = 80_877_102;
const CANCEL_MS = 2000;
/** PgBouncer 1.18 exits if the connection of a request ends while it passes the request on, so the receiver gets time to end it. */
const LINGER_MS = 120_000;

/** Never rejects. Keep the client connected until it resolves: a pooler finds the session through that connection. */
export function cancelStatement(client: Client): Promise<void> {
  const { host, port, processID, secretKey } = client as Client & { processID: number; secretKey: number };
  const request = Buffer.alloc(16);
  for (const [at, value] of [16, CANCEL_REQUEST, processID, secretKey].entries()) request.writeInt32BE(value, 4 * at);
  // The name may lead to another server by now.
  const { remoteAddress = host } = client.connection.stream as Socket;
  const socket = host.startsWith("/") ? connect(`${host}/.s.PGSQL.${port}`) : connect(port, remoteAddress);
  socket.on("error", () => {}).resume();
  socket.write(request);
  return new Promise((resolve) => {
    const timer = setTimeout(() => {
      if (socket.connecting) socket.destroy();
      else socket.unref().setTimeout(LINGER_MS, () => socket.destroy());
      resolve();
    }, CANCEL_MS);
    socket.once("close", () => resolve(clearTimeout(timer)));
  });
}
