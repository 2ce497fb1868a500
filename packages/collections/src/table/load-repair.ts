// Watches a group for rows that several members have loaded from one source, and removes the repeated loads.
import { hasRepeatedLoads, removeRepeatedLoads } from "@coppice/crdt";
import { ReplicationError } from "@coppice/replication";
import { internalsOf } from "@coppice/replication/internal";
import type { TableGroup } from "./table-group.ts";

const ROWS_PER_EVENT = 1000;
/** Then another member repairs the rows, or this one when it opens the table again. */
const NOT_WRITABLE = new Set(["CLOSED", "FORBIDDEN", "GROUP_DELETED"]);

export class LoadRepair {
  readonly #group: TableGroup;
  readonly #keys = new Set<string>();

  constructor(group: TableGroup) {
    this.#group = group;
  }

  /** Repairs a row later in this turn, before subscribers are notified of it. */
  check(key: string): void {
    if (!this.#group.replica.read((view) => hasRepeatedLoads(view, key))) return;
    if (this.#keys.size === 0) queueMicrotask(() => this.#repair());
    this.#keys.add(key);
  }

  #repair(): void {
    const { node, id, table } = this.#group;
    const keys = [...this.#keys];
    this.#keys.clear();
    try {
      for (let at = 0; at < keys.length; at += ROWS_PER_EVENT) this.#write(keys.slice(at, at + ROWS_PER_EVENT));
    } catch (error) {
      if (error instanceof ReplicationError && NOT_WRITABLE.has(error.code)) return;
      const message = `repeated loads of the table ${table.definition.name} were not removed: ${String(error)}`;
      internalsOf(node).notice("GROUP_DEGRADED", message, id);
    }
    this.#group.tell();
  }

  /** It leaves no version stamp and no undo step, and subscribers see it as part of the remote change. */
  #write(keys: readonly string[]): void {
    const group = this.#group;
    const open = group.begin(undefined, undefined);
    try {
      for (const key of keys) removeRepeatedLoads(open.mutator, key);
    } catch (error) {
      open.rollback();
      throw error;
    }
    void open.commit(undefined);
    for (const key of keys) group.refresh(key, "remote");
    group.refreshOthers(keys);
  }
}
