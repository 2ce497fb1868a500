// A member in a process of its own. It uses the public packages only, as any program would.
import { createWriteStream } from "node:fs";
import { pipeline } from "node:stream/promises";
import { type AckLevel, type MutatorOf, type Node, createGroupStore, createNode, exportGroups } from "coppice";
import { openTable } from "coppice/collections";
import { levelStorage } from "coppice/level";
import { libp2pTransport } from "coppice/libp2p";
import { codeOf } from "../../harness/command.ts";
import { forwardNotice, serve } from "../../harness/serve.ts";
import { Random } from "../../simulation/random.ts";
import { GROUPS, ROWS, TYPES, type Views, kindOf, marksOf, stockEntry, viewGroups, withGroup } from "./groups.ts";

export interface ProgramOptions {
  readonly data: string;
  readonly listen: string;
  readonly announce: string;
  readonly peers: readonly string[];
  readonly snapshotIntervalMs: number;
  /** Members with a short tail of recent events exchange whole states, which is where collection can go wrong. */
  readonly tailBytesMax: number | undefined;
  readonly clockAheadMs: number;
  readonly plant: string | undefined;
}

/** A write that the checker asks for. */
export interface Order {
  readonly group: string;
  /** `remove` takes the mark out of the map or the set, and all marks out of the stock. */
  readonly action: "add" | "remove";
  readonly mark: string;
  /** Undefined for the default. */
  readonly ack: AckLevel | undefined;
  readonly timeoutMs: number;
}

export interface Outcome {
  /** The epoch that the group had at the moment of the write; undefined if it could not be opened. */
  epoch?: number;
  /** The marks that the write saw and removed. */
  removed: readonly string[];
  /** The code of the error, if the write was not acknowledged. */
  failure?: string;
}

export interface MemberCalls {
  write(order: Order): Promise<Outcome>;
  /** Gives every group a first state. The large ones keep journals short, so that events before a snapshot are kept. */
  fill(): Promise<void>;
  views(): Promise<Views>;
  backUp(file: string): Promise<void>;
  setClock(aheadMs: number): void;
  hasNoticed(code: string): boolean;
  /** These two resolve to whether they have succeeded in time. */
  leave(timeoutMs: number): Promise<boolean>;
  caughtUp(timeoutMs: number): Promise<boolean>;
  phase(): string | undefined;
  peers(): number;
  close(): Promise<void>;
}

type Mutator<Name extends keyof typeof TYPES> = MutatorOf<(typeof TYPES)[Name]>;

function add(group: string, mutator: unknown, mark: string, plant?: string): void {
  switch (kindOf(group)) {
    case "counter": {
      const { total, each } = mutator as Mutator<"counter">;
      const amount = plant === "double" ? 2 : 1;
      total.increment(amount);
      return each.at(mark).increment(amount);
    }
    case "map":
      return (mutator as Mutator<"map">).set(mark, mark);
    case "set":
      return plant === "drop" ? undefined : (mutator as Mutator<"set">).add(mark);
    case "log":
      return (mutator as Mutator<"log">).append(mark);
    case "text":
      return (mutator as Mutator<"text">).doc.getText("body").insert(0, `<${mark}>`);
    case "stock": {
      const { keys, amount } = stockEntry(mark);
      return keys.forEach((key) => (mutator as Mutator<"stock">).at(key).increment(amount));
    }
    default:
      throw new TypeError(`${group} is not written in one event`);
  }
}

function churn(counters: Mutator<"churn">, random: Random): void {
  const key = `key-${random.int(400)}`;
  if (random.chance(1 / 3)) counters.delete(key);
  else counters.at(key).increment();
}

async function fill(node: Node, write: MemberCalls["write"]): Promise<void> {
  const random = new Random(1, "fill");
  const noise = (bytes: number): string => Buffer.from(random.bytes(bytes)).toString("hex");
  await withGroup(node, "c/map", (map) =>
    map.mutate((mutator) => {
      for (let key = 0; key < 1500; key++) (mutator as Mutator<"map">).set(`fill-${key}`, noise(24));
    }),
  );
  await withGroup(node, "c/text", (text) =>
    text.mutate((mutator) => (mutator as Mutator<"text">).doc.getText("body").insert(0, noise(25_000))),
  );
  for (const group of GROUPS) {
    await write({
      group,
      action: "add",
      mark: group === "c/stock" ? "stock-0" : "first",
      ack: "log",
      timeoutMs: 120_000,
    });
  }
}

function lifeCycleOf(node: Node): Pick<MemberCalls, "leave" | "caughtUp" | "phase" | "peers"> {
  const succeeds = async (call: Promise<unknown>): Promise<boolean> => {
    try {
      return await call.then(() => true);
    } catch (error) {
      if (codeOf(error) === "TIMEOUT" || codeOf(error) === "NO_MEMBERSHIP") return false;
      throw error;
    }
  };
  return {
    leave: (timeoutMs) => succeeds(node.leave({ timeoutMs })),
    caughtUp: (timeoutMs) => succeeds(node.caughtUp({ timeoutMs })),
    phase: () => node.phase,
    peers: () => node.peers().length,
  };
}

async function start(options: ProgramOptions): Promise<MemberCalls> {
  const { data, listen, announce, peers, snapshotIntervalMs, tailBytesMax, plant } = options;
  let { clockAheadMs } = options;
  const noticed = new Set<string>();
  const store = createGroupStore(levelStorage(data));
  const node = await createNode({
    types: Object.values(TYPES),
    storage: store,
    transport: libp2pTransport({ listen: [listen], announce: [announce], peers, allow: "any", heartbeatMs: 1500 }),
    peerExchange: false,
    idleGraceMs: 300,
    ...(plant === "no-sync" && { durability: "log" }),
    snapshotIntervalMs,
    ...(tailBytesMax !== undefined && { limits: { tailBytesMax } }),
    now: () => Date.now() + clockAheadMs,
    onNotice(notice) {
      noticed.add(notice.code);
      forwardNotice(notice);
    },
  });
  const table = await openTable(node, ROWS);
  // Only groups in memory are collected, so this one stays open.
  await node.open(["c", "stock"], TYPES.stock);

  async function write({ group, action, mark, ack, timeoutMs }: Order): Promise<Outcome> {
    const outcome: Outcome = { removed: [] };
    const kind = kindOf(group);
    try {
      await withGroup(node, group, (replica) => {
        // Nothing is awaited from here to the write, so the epoch and the removed marks are exact.
        outcome.epoch = replica.status.epoch;
        const mutate = (fn: (mutator: unknown) => void): PromiseLike<unknown> =>
          replica.mutate(fn, { ...(ack && { ack }), timeoutMs });
        if (kind === "rows")
          return Promise.all([table.put({ id: mark }), table.change(mark, ({ hits }) => hits.increment())]);
        if (kind === "churn") {
          const random = new Random(0, mark);
          return Promise.all(Array.from({ length: 60 }, () => mutate((it) => churn(it as Mutator<"churn">, random))));
        }
        if (action === "add")
          return mutate((mutator) => add(group, mutator, mark, mark === "first" ? undefined : plant));
        const value = replica.value() as object;
        const present = kind === "set" ? (value as string[]) : Object.keys(value);
        const keys = present.filter((key) => kind === "stock" || key === mark);
        outcome.removed = kind === "stock" ? Object.keys(marksOf(kind, value)) : keys;
        return mutate((mutator) => keys.forEach((key) => (mutator as Mutator<"map" | "set" | "stock">).delete(key)));
      });
    } catch (error) {
      const code = codeOf(error);
      if (code === undefined) throw error;
      outcome.failure = code;
    }
    return outcome;
  }

  return {
    write,
    fill: () => fill(node, write),
    views: () => viewGroups(node),
    backUp: (file) => pipeline(exportGroups(store, { history: true }), createWriteStream(file)),
    setClock: (aheadMs) => void (clockAheadMs = aheadMs),
    hasNoticed: (code) => noticed.has(code),
    ...lifeCycleOf(node),
    close: () => node.close(),
  };
}

await serve(start);
