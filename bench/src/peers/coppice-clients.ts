// A server and its clients over plain WebSockets, as the other systems have them; it publishes at once and checks rights.
import { webSocketClients } from "@coppice/replication/http";
import { webSocketTransport } from "coppice/websocket";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { DOMAIN, startClient, startHost } from "./coppice.ts";
import type { System } from "./system.ts";

export const system: System = {
  async host(directory) {
    const clients = webSocketClients();
    const host = await startHost(directory, {
      clients,
      access: { identify: (id) => ({ id, rules: { write: [[DOMAIN]] } }) },
      publish: "at-once",
    });
    const server = createServer();
    await once(server.listen(0, "127.0.0.1"), "listening");
    // Any host name, since a proxy that counts bytes may stand before it.
    server.on("upgrade", (request, socket, head) =>
      clients.upgrade(request, socket, head, { hosts: [request.headers.host ?? ""] }),
    );
    return { ...host, address: `ws://127.0.0.1:${(server.address() as AddressInfo).port}/` };
  },
  client: (address) => startClient(address, { transport: webSocketTransport([]), credential: "ann" }),
};
