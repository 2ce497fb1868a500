// Ways in which one account uses a server as hard as it can. Each goes on until its process ends.
import { createClient, lwwMap, memoryStorage } from "coppice";
import { webSocketTransport } from "coppice/websocket";

type Pressure = (url: string, user: string) => Promise<unknown>;

const STORED = { ack: { replicas: 1 }, timeoutMs: 600_000 } as const;
const set = (value: unknown): unknown[] => [{ op: "set", args: ["k", value] }];

function loops(count: number, step: (turn: number) => PromiseLike<unknown>): void {
  let turn = 0;
  const loop = async (): Promise<void> => {
    for (;;) await step(turn++).then(undefined, () => {});
  };
  for (let index = 0; index < count; index++) void loop();
}

async function request(url: string, user: string, path: string, operations?: unknown[], key?: string): Promise<void> {
  const headers = { authorization: `Bearer ${user}`, "content-type": "application/json" };
  const response = await fetch(`${url}/v1/groups/notes%2F${user}%2F${path}`, {
    headers: { ...headers, ...(key !== undefined && { "idempotency-key": key }) },
    ...(operations !== undefined && { method: "POST", body: JSON.stringify({ type: "lwwmap", operations }) }),
  });
  await response.arrayBuffer();
}

function link(url: string, credential: string): ReturnType<typeof createClient> {
  const transport = webSocketTransport([`${url.replace("http", "ws")}/v1/link`]);
  return createClient({ storage: memoryStorage(), transport, credential, onNotice: () => {} });
}

export const PRESSURES: Readonly<Record<string, Pressure>> = {
  async events(url, user) {
    for (const device of [1, 2, 3, 4]) {
      const note = await (await link(url, user)).open(["notes", user, device], lwwMap());
      loops(2, (turn) => {
        for (let key = 0; key < 1000; key++) void note.mutate((map) => map.set(String(key), turn));
        return note.mutate((map) => map.set("turn", turn), STORED);
      });
    }
  },
  groups: async (url, user) => loops(32, (turn) => request(url, user, `g${turn}/operations`, set(turn))),
  keys: async (url, user) => loops(32, (turn) => request(url, user, "keys/operations", set(turn), `key-${turn}`)),
  async bodies(url, user) {
    const objects = Array.from({ length: 100_000 }, () => ({}));
    loops(4, (turn) => request(url, user, "bodies/operations", set([turn, objects])));
  },
  async responses(url, user) {
    await request(url, user, "large/operations", set(Array.from({ length: 50_000 }, (_, index) => ({ index }))));
    loops(8, () => request(url, user, "large/value"));
  },
  async watchers(url, user) {
    await request(url, user, "watched/operations", set(0));
    loops(200, () => request(url, user, "watched/watch"));
    loops(4, (turn) => request(url, user, "watched/operations", set(turn)));
  },
};
