// A server with default limits, whose users write below their own name. Prints its address.
import { builtinTypes, createNode, lwwMap } from "coppice";
import { automergeDoc } from "coppice/automerge";
import { startGateway, webSocketClients } from "coppice/http";
import { levelStorage } from "coppice/level";
import { yjsDoc } from "coppice/yjs";

const custom = { ...lwwMap(), name: "custom", apply: (_, delta) => JSON.parse(Buffer.from(delta)) };
const types = [...builtinTypes, yjsDoc(), automergeDoc(), custom];
const clients = webSocketClients();
const tables = Array.from({ length: 30 }, (_, index) => [`table${index}`]);
const access = {
  identify: (id) => ({ id, rules: { read: [["public"]], delete: [["notes", id], ["automerge"], ...tables] } }),
};
const node = await createNode({ types, clients, access, storage: levelStorage(process.argv[2]) });
process.stdout.write((await startGateway({ node, types, clients, port: 0 })).url);
