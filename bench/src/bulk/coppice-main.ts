// One end of Coppice, with default options.
import { type BaseNode, type Node, createClient, createNode, lwwMap } from "coppice";
import { type AttachmentRef, type Attachments, attachmentTypes, openAttachments } from "coppice/attachments";
import { webSocketClients } from "coppice/http";
import { levelStorage } from "coppice/level";
import { libp2pTransport, pairing } from "coppice/libp2p";
import { webSocketTransport } from "coppice/websocket";
import { once } from "node:events";
import { openAsBlob } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Entry } from "../ageing/system.ts";
import { answerCommands } from "../replication/commands.ts";
import { hashOf, hashOfRows, mapSource } from "./data.ts";
import { type FileEnd, type MapEnd, type Start, inParallel } from "./end.ts";

/** The parent process has the time limit. */
const NO_TIMEOUT = { timeoutMs: 86_400_000 };
const types = [...attachmentTypes, lwwMap()];
const devices = pairing();
let node: BaseNode;
let files: Attachments | undefined;

function attachments(): Attachments {
  if (files === undefined) throw new Error("members have no attachments");
  return files;
}

async function startMember({ directory, link }: Start): Promise<Node> {
  const admission = link === "pairing" ? { admission: devices } : { allow: "any" as const };
  const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], ...admission });
  const member = (node = await createNode({ types, storage: levelStorage(directory), transport }));
  if (link === "pairing") files = await openAttachments(member, ["files"]);
  return member;
}

async function startServer({ directory }: Start): Promise<string> {
  const http = createServer();
  const identify = (id: string) => ({ id, rules: { delete: [["files"]] } });
  const clients = webSocketClients().attach(http);
  node = await createNode({ types, storage: levelStorage(directory), clients, access: { identify } });
  await once(http.listen(0, "127.0.0.1"), "listening");
  return `ws://127.0.0.1:${(http.address() as AddressInfo).port}/v1/link`;
}

async function startClient({ directory }: Start, address: string): Promise<void> {
  const transport = webSocketTransport([address]);
  node = await createClient({ types, storage: levelStorage(directory), user: "ann", credential: "ann", transport });
  files = await openAttachments(node, ["files"]);
  // This waits for the login.
  await files.list();
}

const end: FileEnd<AttachmentRef> & MapEnd = {
  async listen(start) {
    if (start.link === "clients") return await startServer(start);
    const member = await startMember(start);
    return start.link === "pairing" ? await devices.invite() : (member.addresses()[0] ?? "");
  },
  async connect({ address, ...start }) {
    if (start.link === "clients") return await startClient(start, address);
    const member = await startMember(start);
    await (start.link === "pairing" ? devices.join(address) : member.connect(address));
  },
  async put({ paths }) {
    const refs = await inParallel(paths.length, async (at) => attachments().put(await openAsBlob(paths[at] as string)));
    for (const ref of refs) await attachments().uploaded(ref);
    return refs;
  },
  receive: async () => {},
  hashFiles: ({ refs }) => inParallel(refs.length, (at) => hashOf(attachments().read(refs[at] as AttachmentRef))),
  fill({ count }) {
    const nextMap = mapSource();
    return inParallel(count, async (index) => {
      const rows = nextMap();
      using replica = await node.open(["maps", index], lwwMap<Entry[1]>());
      await replica.mutate((map) => rows.forEach(([key, row]) => map.set(key, row)));
      return hashOfRows(rows);
    });
  },
  caughtUp: () => (node as Node).caughtUp(NO_TIMEOUT),
  hashMaps: ({ count }) =>
    inParallel(count, async (index) => {
      using replica = await node.open(["maps", index], lwwMap<Entry[1]>());
      return hashOfRows(Object.entries(replica.value()));
    }),
  async close() {
    files?.close();
    await node.close();
  },
};
answerCommands(end);
