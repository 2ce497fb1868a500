import { createReadStream } from "node:fs";
import { createGroupStore, createNode, importGroups, memoryStorage, planRestore } from "coppice";
import { coppice } from "../../harness/children.ts";
import { Turns } from "../../harness/waiting.ts";
import type { Cluster } from "./cluster.ts";
import { GROUPS, type GroupView, TYPES, type Views, viewGroups } from "./groups.ts";
import type { Member } from "./member.ts";
import { ownWrites } from "./oracle.ts";
import { judgeRestore } from "./restore-oracle.ts";

export interface Backup {
  readonly file: string;
  /** The data directory that it is of. */
  readonly storage: string;
  readonly startedMs: number;
  readonly views: Views;
}

/** A restore that the checker asks for. */
export interface RestoreOrder {
  readonly backup: Backup;
  readonly prefix: string;
  readonly atMs: number | undefined;
}

/** Takes backups and restores them as the runbook does, and judges both. */
export class Backups {
  readonly taken: Backup[] = [];
  readonly #cluster: Cluster;
  readonly #skipsRestores: boolean;
  /** Restores take turns, because only then is it defined which is the last. */
  readonly #turns = new Turns();
  #files = 0;

  constructor(cluster: Cluster, skipsRestores: boolean) {
    this.#cluster = cluster;
    this.#skipsRestores = skipsRestores;
  }

  /** Backs a member up while it writes. The file must have all that the member had acknowledged. */
  take(member: Member): Promise<Backup> {
    return member.turns.take(async () => {
      const [name, startedMs, { storage }] = [`backup-${++this.#files}.coppice`, Date.now(), member];
      const file = this.#cluster.path(name);
      this.#cluster.report.note(`${name} of ${storage}`);
      await member.process.call("backUp", file);
      const backup = { file, storage, startedMs, views: await viewBackup(file) };
      this.#cluster.judge(`${name} of ${storage}`, backup.views, ownWrites(storage, startedMs));
      this.#cluster.report.count("checks", "backups");
      this.taken.push(backup);
      return backup;
    });
  }

  /** Stops a member, restores groups in its directory, and starts it. The others go on writing. */
  restore(member: Member, order: RestoreOrder, stop: "kill" | "close"): Promise<void> {
    return this.#turns.take(() => member.turns.take(() => this.#restore(member, order, stop)));
  }

  async #restore(member: Member, order: RestoreOrder, stop: "kill" | "close"): Promise<void> {
    const { report, history } = this.#cluster;
    const { backup, prefix, atMs } = order;
    const groups = await restorable(order);
    if (groups.length === 0) return report.count("checks", "times out of reach");
    await member[stop]();
    const sinceMs = Date.now();
    const time = atMs === undefined ? "" : ` at ${new Date(atMs).toISOString()}`;
    report.note(`restoring ${prefix} on ${member.storage} from ${backup.file}${time}`);
    if (!this.#skipsRestores) await restoreDirectory(this.#cluster.path(member.storage), order);
    await this.#cluster.restart(member, (views) => {
      for (const group of groups) {
        const [view, saved] = [views[group] as GroupView, backup.views[group] as GroupView];
        const findings = judgeRestore(history.of(group), view, { saved, storage: backup.storage, atMs });
        this.#cluster.reportFindings(`${member.storage} after a restore${time}, ${group}`, findings);
        history.of(group).origins.push({ epoch: view.epoch, marks: new Set(Object.keys(view.marks)), sinceMs });
        report.note(`restored ${group}: epoch ${view.epoch}, ${Object.keys(view.marks).length} marks`);
      }
    });
    report.count("checks", atMs === undefined ? "restored groups" : "groups restored to a time", groups.length);
  }
}

async function viewBackup(file: string): Promise<Views> {
  const store = createGroupStore(memoryStorage());
  await store.open();
  await importGroups(store, createReadStream(file));
  await using node = await createNode({ types: Object.values(TYPES), storage: store });
  return await viewGroups(node);
}

/** The chosen groups, without those whose journals do not reach back to the time. */
async function restorable({ backup, prefix, atMs }: RestoreOrder): Promise<string[]> {
  if (atMs === undefined) return GROUPS.filter((group) => `${group}/`.startsWith(`${prefix}/`));
  const groups: string[] = [];
  for await (const { id, kind } of planRestore(createReadStream(backup.file), {
    at: atMs,
    prefix: prefix.split("/"),
  })) {
    if (kind === "state") groups.push((id as readonly string[]).join("/"));
  }
  return groups;
}

async function restoreDirectory(data: string, { backup, prefix, atMs }: RestoreOrder): Promise<void> {
  const command =
    atMs === undefined
      ? ["import", "--renew"]
      : ["restore", "--at", new Date(atMs).toISOString(), "--skip-unreachable"];
  // Without a slash, the command would look for ids that are strings.
  const below = prefix.includes("/") ? prefix : `${prefix}/`;
  const { isDone, output } = await coppice(...command, backup.file, "--data", data, "--prefix", below, "--overwrite");
  if (!isDone) throw new Error(`coppice ${command.join(" ")} failed: ${output}`);
}
