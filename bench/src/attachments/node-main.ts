// The process of one node: the hub, which holds everything, or a device. See `stage.ts`.
import { type BaseNode, createClient, createNode, lwwMap } from "coppice";
import { type AttachmentRef, type Attachments, attachmentTypes, openAttachments } from "coppice/attachments";
import { webSocketClients } from "coppice/http";
import { levelStorage } from "coppice/level";
import { libp2pTransport, pairing } from "coppice/libp2p";
import { sealed, sealedLog } from "coppice/sealed";
import { webSocketTransport } from "coppice/websocket";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { openAsBlob } from "node:fs";
import { createServer } from "node:http";
import { answerCommands } from "../replication/commands.ts";
import type { Kind } from "./stage.ts";

export interface Start {
  readonly kind: Kind;
  readonly directory: string;
  /** The port of the line to the hub. */
  readonly linePort: number;
  /** Only the hub listens. */
  readonly port?: number;
}

const SAMPLE_MS = 200;
const devices = pairing();
let node: BaseNode;
let files: Attachments;
let peakBytes = 0;

async function startClientOrServer({ directory, linePort, port }: Start): Promise<BaseNode> {
  const common = { types: [...attachmentTypes, sealedLog], storage: levelStorage(directory) };
  if (port === undefined)
    return createClient({
      ...common,
      user: "ann",
      credential: "ann",
      transport: webSocketTransport([`ws://127.0.0.1:${linePort}/`]),
    });
  const clients = webSocketClients();
  const identify = (id: string) => ({ id, rules: { delete: [["photos"], ["notes"]] } });
  const server = await createNode({ ...common, clients, access: { identify } });
  const http = createServer().on("upgrade", (request, socket, head) =>
    clients.upgrade(request, socket, head, { hosts: [request.headers.host ?? ""] }),
  );
  await once(http.listen(port, "127.0.0.1"), "listening");
  return server;
}

function startPaired({ kind, directory, linePort, port }: Start): Promise<BaseNode> {
  const addresses = { listen: [`/ip4/127.0.0.1/tcp/${port}`], announce: [`/ip4/127.0.0.1/tcp/${linePort}`] };
  return createNode({
    types: attachmentTypes,
    storage: levelStorage(directory),
    transport: libp2pTransport({ admission: devices, ...(port !== undefined && addresses) }),
    ...(kind === "lazy device" && port === undefined && { replicate: [["notes"]] }),
  });
}

function liveBytes(): number {
  globalThis.gc?.();
  // The buffers of a collection are freed by the next.
  globalThis.gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

/** The pause grows with the collection, which must not starve the transfer. */
function watchMemory(): void {
  const startMs = performance.now();
  peakBytes = Math.max(peakBytes, liveBytes());
  setTimeout(watchMemory, Math.max(SAMPLE_MS, 2 * (performance.now() - startMs))).unref();
}

answerCommands({
  async start(start: Start) {
    node = await (start.kind.endsWith("client") ? startClientOrServer(start) : startPaired(start));
    const isSealed = start.kind === "sealed client" && start.port === undefined;
    files = await openAttachments(
      node,
      ["photos"],
      isSealed ? { wrap: (type) => sealed(type, [new Uint8Array(32)]) } : {},
    );
  },
  invite: () => devices.invite(),
  join: ({ code }: { code: string }) => devices.join(code).then(() => {}),
  put: async ({ path }: { path: string }) => files.put(await openAsBlob(path)),
  uploaded: ({ ref }: { ref: AttachmentRef }) => files.uploaded(ref),
  /** Stores small files one after the other, and waits until the hub has all. */
  async putMany({ count, bytes }: { count: number; bytes: number }) {
    const refs: AttachmentRef[] = [];
    while (refs.length < count) refs.push(await files.put(new Blob([randomBytes(bytes)])));
    for (const ref of refs) await files.uploaded(ref);
  },
  heldGroups: () => [...node.groups({ prefix: ["photos"] })].length,
  /** Linux counts in blocks of 512 bytes. */
  writtenBytes: () => 512 * process.resourceUsage().fsWrite,
  async read({ ref, ...range }: { ref: AttachmentRef; start?: number; end?: number }) {
    let count = 0;
    for await (const bytes of files.read(ref, range)) count += bytes.length;
    return count;
  },
  delete: ({ ref }: { ref: AttachmentRef }) => files.delete(ref),
  /** Resolves to the milliseconds until the hub has confirmed a small write. */
  async write({ key }: { key: string }) {
    using notes = await node.open(["notes", "a"], lwwMap());
    const startMs = performance.now();
    await notes.mutate((map) => map.set(key, 1), { ack: { replicas: 1 }, timeoutMs: 120_000 });
    return performance.now() - startMs;
  },
  watchMemory,
  peakBytes: () => Math.max(peakBytes, liveBytes()),
});
