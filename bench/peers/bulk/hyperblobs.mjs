// Hyperblobs on one Hypercore, which replicates with its own encryption over a plain loopback socket. There is no DHT.
import { once } from "node:events";
import { createReadStream } from "node:fs";
import net from "node:net";
import { pipeline } from "node:stream/promises";
import Hyperblobs from "hyperblobs";
import Hypercore from "hypercore";

let core;
let blobs;

async function open(directory, key) {
  core = new Hypercore(directory, key);
  await core.ready();
  blobs = new Hyperblobs(core);
}

function replicate(socket, isInitiator) {
  // The end that closes first resets the connection.
  const stream = core.replicate(isInitiator).on("error", () => {});
  socket.on("error", () => {});
  socket.pipe(stream).pipe(socket);
}

export async function listen({ directory }) {
  await open(directory);
  const server = net.createServer((socket) => replicate(socket, false));
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `${server.address().port} ${core.key.toString("hex")}`;
}

export async function connect({ directory, address }) {
  const [port, key] = address.split(" ");
  await open(directory, Buffer.from(key, "hex"));
  replicate(net.connect(Number(port), "127.0.0.1"), true);
  // Like a paired device, it fetches blocks as soon as they exist.
  core.download({ start: 0, end: -1 });
  await once(core, "peer-add");
}

export async function write(path) {
  const writer = blobs.createWriteStream();
  await pipeline(createReadStream(path), writer);
  return writer.id;
}

export async function receive({ refs }) {
  const end = refs.reduce((last, { blockOffset, blockLength }) => Math.max(last, blockOffset + blockLength), 0);
  await core.download({ start: 0, end }).done();
}

export const read = (ref) => blobs.createReadStream(ref);
export const close = () => core.close();
