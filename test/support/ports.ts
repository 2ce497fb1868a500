import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:net";

/**
 * A port for a server that starts later, or starts again. It is below the range from which the system assigns ports, so that
 * no connection of another test takes it meanwhile.
 */
export async function unusedPort(): Promise<number> {
  for (let attempt = 0; attempt < 100; attempt++) {
    const port = randomInt(12_000, 32_000);
    const server = createServer().listen(port, "127.0.0.1");
    if ((await once(server, "listening").catch(() => undefined)) === undefined) continue;
    await once(server.close(), "close");
    return port;
  }
  throw new Error("found no unused port");
}

/** The flags of a daemon that must have the same addresses after a restart. */
export async function steadyAddresses(): Promise<string[]> {
  const [listen, http] = [await unusedPort(), await unusedPort()];
  if (listen === http) return await steadyAddresses();
  return ["--listen", `/ip4/127.0.0.1/tcp/${listen}`, "--http", `127.0.0.1:${http}`];
}
