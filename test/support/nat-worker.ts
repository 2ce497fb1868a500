// A device of a peer application in a process of its own; see nat-devices.ts.
import { createHash, randomBytes } from "node:crypto";
import { createNode, lwwMap, memoryStorage } from "coppice";
import { libp2pTransport, pairing } from "coppice/libp2p";
import { relays } from "coppice/relay";

const [relay = "", heartbeatMs] = process.argv.slice(2);
const devices = pairing();
const type = lwwMap<string>();
const node = await createNode({
  types: [type],
  storage: memoryStorage(),
  transport: libp2pTransport({
    listen: ["/ip4/0.0.0.0/tcp/4001"],
    admission: devices,
    relays: relays([relay]),
    ...(heartbeatMs !== undefined && { heartbeatMs: Number(heartbeatMs) }),
  }),
});
const map = await node.open("shared", type);

export interface DeviceState {
  readonly keys: number;
  readonly links: readonly ("direct" | "relayed")[];
}

export interface DeviceCommands {
  invite(): Promise<string>;
  join(code: string): Promise<unknown>;
  /** Sets `count` keys, each to that many bytes of random text. */
  write(prefix: string, count: number, bytes: number): Promise<void>;
  state(): DeviceState;
  /** Of all keys and values. */
  hash(): string;
}

const commands: DeviceCommands = {
  invite: () => devices.invite(),
  join: (code) => devices.join(code),
  async write(prefix, count, bytes) {
    for (let index = 0; index < count; index++) {
      const value = randomBytes(bytes).toString("base64").slice(0, bytes);
      await map.mutate((entries) => entries.set(`${prefix}-${index}`, value));
    }
  },
  state: () => ({
    keys: Object.keys(map.value()).length,
    links: node.peers().map(({ isRelayed }) => (isRelayed ? "relayed" : "direct")),
  }),
  hash() {
    const entries = Object.entries(map.value()).toSorted(([a], [b]) => (a < b ? -1 : 1));
    return createHash("sha256").update(JSON.stringify(entries)).digest("hex");
  },
};

process.on("message", ({ method, args }: { method: keyof DeviceCommands; args: never[] }) => {
  Promise.resolve((commands[method] as (...given: never[]) => unknown)(...args)).then(
    (result) => process.send?.({ result }),
    (error: unknown) => process.send?.({ error: String(error) }),
  );
});
process.on("disconnect", () => process.exit());
process.send?.({});
