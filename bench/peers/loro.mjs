// Loro is a library of types. This is the least that makes a service of it: updates over one WebSocket, and in LevelDB.
import { ClassicLevel } from "classic-level";
import { LoroDoc, VersionVector } from "loro-crdt";
import { once } from "node:events";
import { WebSocket } from "ws";
import { listen } from "./listen.mjs";

/** A message is its kind, the length of a document's name, the name, and a version vector or an update. */
const [REQUEST, UPDATE] = [0, 1];

function encode(kind, name, bytes) {
  return Buffer.concat([Buffer.of(kind, name.length), Buffer.from(name), bytes]);
}

function decode(message) {
  const end = 2 + message[1];
  return { kind: message[0], name: message.toString("latin1", 2, end), bytes: message.subarray(end) };
}

function sharedMap(document, forget) {
  const map = document.getMap("map");
  return {
    set(entries) {
      for (const [key, value] of entries) map.set(key, value);
      document.commit();
    },
    get: (key) => map.get(key),
    onChange: (listener) => void document.subscribe(listener),
    free() {
      forget?.();
      map.free();
      document.free();
    },
  };
}

/** The stored updates by document, from one scan. */
async function readUpdates(database) {
  const entries = await database.iterator({ highWaterMarkBytes: 1 << 20 }).all();
  return { count: entries.length, updates: Map.groupBy(entries, ([key]) => key.split(" ")[0]) };
}

async function host(directory) {
  const database = new ClassicLevel(directory, { valueEncoding: "view" });
  const stored = await readUpdates(database);
  const { server, address } = await listen();
  const documents = new Map();
  const writes = new Set();
  const publish = (name, bytes, source) => {
    for (const socket of server.clients) if (socket !== source) socket.send(encode(UPDATE, name, bytes));
    const write = database.put(`${name} ${stored.count++}`, bytes).then(() => writes.delete(write));
    writes.add(write);
  };
  const open = (name) => {
    if (documents.has(name)) return documents.get(name);
    const document = new LoroDoc();
    for (const [, update] of stored.updates.get(name) ?? []) document.import(update);
    stored.updates.delete(name);
    document.subscribeLocalUpdates((bytes) => publish(name, bytes));
    documents.set(name, document);
    return document;
  };
  server.on("connection", (socket) =>
    socket.on("message", (message) => {
      const { kind, name, bytes } = decode(message);
      const document = open(name);
      if (kind === UPDATE) {
        publish(name, bytes, socket);
        document.import(bytes);
      } else {
        const from = VersionVector.decode(bytes);
        const missing = document.export(from.length() === 0 ? { mode: "snapshot" } : { mode: "update", from });
        socket.send(encode(UPDATE, name, missing));
      }
    }),
  );
  return {
    address,
    open: async (name) => sharedMap(open(name), () => documents.delete(name)),
    list: async () => [...new Set([...documents.keys(), ...stored.updates.keys()])],
    flush: async () => void (await Promise.all(writes)),
    close: () => database.close(),
  };
}

async function client(address) {
  const documents = new Map();
  let socket;
  const request = (name) => socket.send(encode(REQUEST, name, documents.get(name).version().encode()));
  return {
    async open(name) {
      const document = new LoroDoc();
      document.subscribeLocalUpdates((bytes) => socket.send(encode(UPDATE, name, bytes)));
      documents.set(name, document);
      request(name);
      return sharedMap(document);
    },
    async connect() {
      socket = new WebSocket(address).on("message", (message) => {
        const { name, bytes } = decode(message);
        documents.get(name)?.import(bytes);
      });
      await once(socket, "open");
      for (const name of documents.keys()) request(name);
    },
    disconnect: async () => socket.close(),
  };
}

/** @type {import("../src/peers/system.ts").System} */
export const system = { host, client };
