// A member with default settings and a gateway, which runs the commands of its parent.
import { createGroupStore, createNode } from "coppice";
import { changeFeed } from "coppice/feeds";
import { startGateway } from "coppice/http";
import { levelStorage } from "coppice/level";
import { libp2pTransport } from "coppice/libp2p";
import { yjsDoc } from "coppice/yjs";

const { folder, token, peer, hasFeed } = JSON.parse(process.argv[2]);
const [type, fed, notices, open] = [yjsDoc(), new Set(), [], []];
const feed = changeFeed({
  name: "all",
  prefix: ["notes"],
  allowStale: true,
  async handle(changes, node) {
    for (const { group } of changes) {
      (await node.open(group, type)).close();
      fed.add(group[1]);
    }
  },
});
const storage = createGroupStore(levelStorage(folder));
const node = await createNode({
  types: [type],
  storage,
  transport: libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], allow: "any" }),
  feeds: hasFeed ? [feed] : [],
  onNotice: ({ code }) => notices.push(code),
});
const gateway = await startGateway({ node, storage, types: [type], port: 0, tokens: new Map([[token, "admin"]]) });
if (peer !== undefined) await node.connect(peer);

const commands = {
  status: () => ({ fed: fed.size, held: [...node.groups()].filter(({ events }) => events > 0).length, notices }),
  recover: async () => (await node.recover()).recovered,
  async openAll() {
    try {
      for (const { id } of node.groups()) open.push(await node.open(id, type));
      return undefined;
    } catch ({ code }) {
      return code;
    }
  },
  closeAll: () => open.splice(0).forEach((replica) => replica.close()),
};
const answer = async (name) => process.send({ result: await commands[name]() });
process.on("message", (name) => void answer(name));
process.send({ url: gateway.url, address: node.addresses()[0] });
