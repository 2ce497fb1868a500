// One end of the floor, the least that a job takes in Node.js: each record crosses TLS, and is hashed and stored once at each end.
import { ClassicLevel } from "classic-level";
import { hash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { createReadStream } from "node:fs";
import type { AddressInfo } from "node:net";
import { pipeline } from "node:stream/promises";
import { type TLSSocket, connect, createServer } from "node:tls";
import type { Entry } from "../ageing/system.ts";
import { answerCommands } from "../replication/commands.ts";
import { hashOf, hashOfRows, mapSource } from "./data.ts";
import { type FileEnd, type MapEnd, inParallel } from "./end.ts";

type Stored = readonly [key: string, value: Buffer];

/** The size of a part of an attachment. */
const PART_BYTES = 256 * 1024;
/** A frame has the value's length, the key, the value's hash, and the value. */
const [KEY_AT, HASH_AT, VALUE_AT] = [4, 20, 52];
let db: ClassicLevel<string, Buffer>;
let accepted: Promise<TLSSocket>;
let received: Promise<void>;

const keyOf = (item: number, part = 0): string => [item, part].map((each) => String(each).padStart(8, "0")).join("");
const open = (directory: string): Promise<void> =>
  (db = new ClassicLevel(directory, { valueEncoding: "buffer" })).open();

async function* frames(records: AsyncIterable<Stored>): AsyncGenerator<Buffer> {
  for await (const [key, value] of records) {
    const head = Buffer.alloc(VALUE_AT);
    head.writeUInt32BE(value.length);
    head.write(key, KEY_AT, "latin1");
    head.write(hash("sha256", value), HASH_AT, "hex");
    yield* [head, value];
  }
}

async function storeFrames(socket: AsyncIterable<Buffer>): Promise<void> {
  let pieces: Buffer[] = [];
  let [size, needed] = [0, VALUE_AT];
  for await (const piece of socket) {
    pieces.push(piece);
    if ((size += piece.length) < needed) continue;
    let rest = Buffer.concat(pieces);
    const batch = db.batch();
    while (rest.length >= (needed = VALUE_AT + (rest.length < VALUE_AT ? 0 : rest.readUInt32BE()))) {
      const value = rest.subarray(VALUE_AT, needed);
      if (hash("sha256", value) !== rest.toString("hex", HASH_AT, VALUE_AT)) throw new Error("a record is damaged");
      batch.put(rest.toString("latin1", KEY_AT, HASH_AT), value);
      rest = rest.subarray(needed);
    }
    [pieces, size] = [[rest], rest.length];
    await batch.write();
  }
}

async function* storeFiles(paths: readonly string[]): AsyncGenerator<Stored> {
  for (const [file, path] of paths.entries()) {
    let part = 0;
    for await (const value of createReadStream(path, { highWaterMark: PART_BYTES }) as AsyncIterable<Buffer>) {
      const key = keyOf(file, part++);
      await db.put(key, value);
      yield [key, value];
    }
  }
}

const end: FileEnd<number> & MapEnd = {
  /** A store with records sends them to the end that connects. An empty one waits for `put`. */
  async listen({ directory }) {
    await open(directory);
    // A shared key needs no certificate.
    const psk = randomBytes(32);
    const server = createServer({ pskCallback: () => psk });
    accepted = once(server, "secureConnection").then(([socket]) => socket as TLSSocket);
    const hasRecords = (await db.keys({ limit: 1 }).all()).length > 0;
    if (hasRecords) void accepted.then((socket) => pipeline(frames(db.iterator()), socket));
    await once(server.listen(0, "127.0.0.1"), "listening");
    return `${(server.address() as AddressInfo).port} ${psk.toString("hex")}`;
  },
  async connect({ directory, address }) {
    await open(directory);
    const [port, key = ""] = address.split(" ");
    const pskCallback = () => ({ psk: Buffer.from(key, "hex"), identity: "floor" });
    const socket = connect({
      host: "127.0.0.1",
      port: Number(port),
      pskCallback,
      checkServerIdentity: () => undefined,
    });
    await once(socket, "secureConnect");
    received = storeFrames(socket);
  },
  async put({ paths }) {
    await pipeline(frames(storeFiles(paths)), await accepted);
    return [...paths.keys()];
  },
  receive: () => received,
  hashFiles: ({ refs }) => inParallel(refs.length, (at) => hashOf(db.values({ gte: keyOf(at), lt: keyOf(at + 1) }))),
  fill({ count }) {
    const nextMap = mapSource();
    return inParallel(count, async (index) => {
      const rows = nextMap();
      await db.put(keyOf(index), Buffer.from(JSON.stringify(rows)));
      return hashOfRows(rows);
    });
  },
  caughtUp: () => received,
  hashMaps: ({ count }) =>
    inParallel(count, async (index) => hashOfRows(JSON.parse(String(await db.get(keyOf(index)))) as Entry[])),
  close: () => db.close(),
};
answerCommands(end);
