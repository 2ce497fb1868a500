// One member of the expiry benchmark; see `worker.ts` for how it takes commands.
import { randomBytes, randomUUID } from "node:crypto";
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { type Node, createNode, gCounter, lwwMap, orMap } from "coppice";
import { levelStorage } from "coppice/level";
import { libp2pTransport } from "coppice/libp2p";
import { answerCommands } from "../replication/commands.ts";

export interface Sample {
  readonly heapMb: number;
  readonly diskMb: number;
  readonly keys: number;
}

const [SESSIONS, WINDOWS] = [lwwMap<{ user: string; at: number; token: string }>(), orMap(gCounter)];
/** About an OAuth token. LevelDB first compacts after some 200 MB, and the run must cover several such cycles. */
const TOKEN_BYTES = 384;
let node: Node;
let home: string;

async function diskBytes(): Promise<number> {
  const files = await readdir(home, { recursive: true });
  // LevelDB may remove a file meanwhile.
  const stats = await Promise.all(files.map((file) => stat(join(home, file)).catch(() => undefined)));
  return stats.reduce((sum, each) => sum + (each?.size ?? 0), 0);
}

answerCommands({
  async start({ directory, peers, expireAfterMs }: { directory: string; peers: string[]; expireAfterMs: number }) {
    home = directory;
    node = await createNode({
      types: [SESSIONS, WINDOWS],
      storage: levelStorage(directory),
      transport: libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], allow: "any" }),
      policies: { sessions: { expireAfterMs }, limits: { expireAfterMs } },
    });
    for (const peer of peers) await node.connect(peer);
    return node.addresses()[0];
  },
  /** Each visitor gets a session and a window of a rate limit, in two writes. */
  async serve({ first, count }: { first: number; count: number }) {
    using sessions = await node.open(["sessions", "web"], SESSIONS);
    using windows = await node.open(["limits", "api"], WINDOWS);
    const writes = Array.from({ length: count }, (_, index) => `user-${first + index}`).flatMap((user) => [
      sessions.mutate((map) =>
        map.set(randomUUID(), { user, at: Date.now(), token: randomBytes(TOKEN_BYTES).toString("base64") }),
      ),
      windows.mutate((map) => map.at(user).increment()),
    ]);
    await Promise.all(writes);
  },
  async sample(): Promise<Sample> {
    using sessions = await node.open(["sessions", "web"], SESSIONS);
    using windows = await node.open(["limits", "api"], WINDOWS);
    gc?.();
    const keys = sessions.read((map) => map.size) + windows.read((map) => map.size);
    return { keys, heapMb: process.memoryUsage().heapUsed / 1e6, diskMb: (await diskBytes()) / 1e6 };
  },
  leave: () => node.leave(),
});
