// What a program does while its disk fails: a start, writes, a deletion, a backup, a stop with a reclaim, and a restore.
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { Readable } from "node:stream";
import { type GroupStorage, type Node, createGroupStore, createNode, exportGroups, importGroups } from "coppice";
import { codeOf } from "../harness/command.ts";
import type { Finding } from "../harness/report.ts";
import { until } from "../harness/waiting.ts";
import { BUFFER_BYTES, ENGINES, type EngineName, SEEDED_KEYS, map } from "./engines.ts";
import type { Fault } from "./shim.ts";

export interface Case extends Fault {
  readonly engine: EngineName;
}

/** What a storage must hold. */
export interface Contents {
  /** Of the group `orders`. */
  readonly keys: readonly string[];
  /** Undefined if the deletion of the group `large` was begun, but not acknowledged. */
  readonly isDeleted: boolean | undefined;
}

/** What the program was told. */
export interface Outcome {
  readonly acknowledged: Contents;
  readonly backup?: { readonly chunks: readonly Uint8Array[]; readonly contents: Contents };
  readonly isRestored?: true;
  readonly findings: readonly Finding[];
}

export const NOTHING_DONE: Outcome = { acknowledged: { keys: SEEDED_KEYS, isDeleted: false }, findings: [] };

export interface ScenarioEnvironment {
  /** Has the directories `data` and `restored`. */
  readonly root: string;
  /** How long a call may take. */
  readonly patienceMs: number;
  /** Called with each change, because the process may end at any moment. */
  readonly tell: (change: Partial<Outcome>) => void;
}

/** What a node reports as damaged or lost. While reads fail, it rightly calls a group `unread`. */
export function reportsOf(node: Node, doReadsFail = false): string[] {
  const conditions = node
    .conditions()
    .filter((it) => it.kind === "damaged" && !(doReadsFail && it.damage === "unread"));
  return conditions.map(({ message }) => message);
}

export async function restore(engine: EngineName, path: string, chunks: readonly Uint8Array[]): Promise<void> {
  const storage = createGroupStore(ENGINES[engine].open(path));
  await storage.open();
  try {
    await importGroups(storage, Readable.from(chunks));
  } finally {
    await storage.close();
  }
}

export class Scenario {
  readonly #case: Case;
  readonly #environment: ScenarioEnvironment;
  #outcome = NOTHING_DONE;
  #lastError: unknown;

  constructor(own: Case, environment: ScenarioEnvironment) {
    this.#case = own;
    this.#environment = environment;
  }

  async run(): Promise<void> {
    const { engine } = this.#case;
    const { root } = this.#environment;
    const storage = createGroupStore(ENGINES[engine].open(join(root, "data")));
    const onNotice = ({ code, message }: { code: string; message: string }): void => {
      if (code === "STORAGE_DAMAGED") this.#find("FALSE_REPORT", message);
    };
    let node: Node | undefined;
    await this.#insist("start", async () => (node = await createNode({ types: [map], storage, onNotice })));
    if (node !== undefined) await this.#use(node, storage);
    const { backup } = this.#outcome;
    if (backup === undefined) return;
    if (await this.#insist("restore", () => restore(engine, join(root, "restored"), backup.chunks)))
      this.#tell({ isRestored: true });
  }

  async #use(node: Node, storage: GroupStorage): Promise<void> {
    await this.#write(node, "small", 10);
    await this.#write(node, "fills the buffer", BUFFER_BYTES + 1000);
    await this.#write(node, "in the next log", 10);
    this.#acknowledge({ isDeleted: undefined });
    if (await this.#insist("delete", () => node.delete("large").then(() => node.sync())))
      this.#acknowledge({ isDeleted: true });
    await this.#insist("backup", async () => {
      const contents = this.#outcome.acknowledged;
      const chunks: Uint8Array[] = [];
      for await (const chunk of exportGroups(storage, { history: true })) chunks.push(chunk);
      this.#tell({ backup: { chunks, contents } });
    });
    await this.#write(node, "last", 10);
    for (const report of reportsOf(node, this.#case.isPermanent)) this.#find("FALSE_REPORT", report);
    await this.#call("stop", () => node.close());
  }

  async #write(node: Node, key: string, bytes: number): Promise<void> {
    const write = async (): Promise<void> => {
      const orders = await node.open("orders", map);
      await orders.mutate((it) => it.set(key, new Uint8Array(randomBytes(bytes))), { ack: "sync" });
    };
    if (await this.#insist("write", write)) this.#acknowledge({ keys: [...this.#outcome.acknowledged.keys, key] });
  }

  /** After a single failure, the disk is sound again, so a repeated call must succeed. */
  async #insist(step: string, call: () => Promise<unknown>): Promise<boolean> {
    let end = await this.#call(step, call);
    if (end !== "failed" || this.#case.isPermanent) return end === "done";
    await until(async () => (end = await this.#call(step, call)) !== "failed", this.#environment.patienceMs);
    if (end === "failed") this.#find("STUCK", `${step} keeps failing: ${String(this.#lastError)}`);
    return end !== "failed" && end !== "hung";
  }

  async #call(step: string, call: () => Promise<unknown>): Promise<"done" | "failed" | "hung"> {
    let hasEnded = false;
    const ending = call().then(
      () => "done" as const,
      (error: unknown) => {
        this.#judge(step, error);
        return "failed" as const;
      },
    );
    const waiting = until(() => hasEnded, this.#environment.patienceMs).then(() => "hung" as const);
    const end = await Promise.race([ending, waiting]);
    hasEnded = true;
    if (end === "hung") this.#find("HUNG", `${step} has not ended`);
    return end;
  }

  #judge(step: string, error: unknown): void {
    this.#lastError = error;
    const code = codeOf(error);
    if (code === "CORRUPT") this.#find("FALSE_REPORT", `${step}: ${String(error)}`);
    if (code === undefined || /^(E[A-Z]+$|LOCKED|INVALID_)/.test(code))
      this.#find("WRONG_ERROR", `${step}: ${code} ${String(error)}`);
  }

  #acknowledge(change: Partial<Contents>): void {
    this.#tell({ acknowledged: { ...this.#outcome.acknowledged, ...change } });
  }

  #find(kind: string, details: string): void {
    this.#tell({ findings: [...this.#outcome.findings, [kind, details]] });
  }

  #tell(change: Partial<Outcome>): void {
    this.#outcome = { ...this.#outcome, ...change };
    this.#environment.tell(change);
  }
}
