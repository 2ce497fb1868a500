// A lower bound for Coppice's clients: no CRDT and no rights, only JSON over `ws` and the two things that Coppice promises
// and the other systems do not. A client proves its key on each link, and the host stores its own writes before it sends them.
import { ClassicLevel } from "classic-level";
import { createPublicKey, generateKeyPairSync, randomBytes, sign, verify } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { WebSocket, WebSocketServer } from "ws";
import { type Entries, LoggedMap } from "./logged-map.ts";
import type { Client, Host, System } from "./system.ts";

type Login = readonly [key: string, signature: string, known: number];

async function host(directory: string): Promise<Host> {
  const database = new ClassicLevel(directory);
  const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
  await once(server, "listening");
  let written: Promise<void> | undefined;
  const store = (text: string): Promise<void> => database.put(String(map.log.length), text);
  const publish = (text: string, source?: WebSocket): void => {
    for (const socket of server.clients) if (socket !== source) socket.send(text);
  };
  const map: LoggedMap = new LoggedMap((text) => void (written = store(text).then(() => publish(text))));
  server.on("connection", (socket) => {
    const challenge = randomBytes(16);
    socket.send(challenge);
    socket.once("message", (login: Buffer) => {
      const [x, signature, known] = JSON.parse(String(login)) as Login;
      const key = createPublicKey({ key: { kty: "OKP", crv: "Ed25519", x }, format: "jwk" });
      if (!verify(null, challenge, key, Buffer.from(signature, "base64"))) return socket.terminate();
      socket.send(JSON.stringify(map.log.slice(known)));
      socket.on("message", (data: Buffer) => {
        const text = String(data);
        publish(text, socket);
        map.apply(JSON.parse(text) as Entries);
        setTimeout(() => void (written = store(text)), 1);
      });
    });
  });
  const address = `ws://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  return { address, open: async () => map, flush: async () => await written, close: () => database.close() };
}

async function client(address: string): Promise<Client> {
  const { publicKey, privateKey } = generateKeyPairSync("ed25519");
  const { x = "" } = publicKey.export({ format: "jwk" });
  let socket: WebSocket | undefined;
  const map = new LoggedMap((text) => socket?.send(text));
  return {
    open: async () => map,
    async connect() {
      socket = new WebSocket(address);
      const [challenge] = (await once(socket, "message")) as [Buffer];
      socket.on("message", (data: Buffer) => map.apply(JSON.parse(String(data)) as Entries));
      socket.send(
        JSON.stringify([x, sign(null, challenge, privateKey).toString("base64"), map.log.length] satisfies Login),
      );
    },
    disconnect: async () => socket?.close(),
  };
}

export const system: System = { host, client };
