// The rows that `replaceAll` has read aside, and the transaction that makes a table hold them and no others.
import { isEqualValue } from "@coppice/crdt";
import type { MutateOptions } from "@coppice/replication";
import { internalsOf } from "@coppice/replication/internal";
import { copyOf } from "../copy-of.ts";
import { rowKeyText } from "../order/row-key.ts";
import { type FindStored, type RowPart, type RowWrite, type planPart, planPut } from "./checked-row.ts";
import type { LoadMark } from "./load-source.ts";
import type { TableStore } from "./store.ts";
import { checkUnique, isNeedless, storeRow } from "./store-row.ts";
import { type GroupMutator, type TableGroup, byGroup } from "./table-group.ts";
import type { AnyRow } from "./table-index.ts";
import { type Author, type TableWrite, nothingWritten, transactWhole, writeRows } from "./transaction.ts";
import type { uniqueRefusals } from "./unique-refusals.ts";

interface WantedRow {
  readonly input: AnyRow;
  readonly part: RowPart | undefined;
  readonly load: LoadMark | undefined;
  readonly write: RowWrite;
  /** The stored row that the write was planned against, if it depends on one. */
  readonly basis: { readonly stored: AnyRow | undefined } | undefined;
}

/** How an import continues past bad lines. */
export interface Leniency {
  /** Whether a row stays although it was not added. */
  readonly isSpared: (row: AnyRow) => boolean;
  readonly maySpare: () => boolean;
  /** `replaceAll` has only whole rows, and fails as a whole. So it loads neither this nor the next. */
  readonly planPart: typeof planPart;
  /** Chooses the rows to refuse for their unique values. */
  readonly uniqueRefusals: typeof uniqueRefusals;
  /** Receives the error of an added row that cannot be stored. Unless it throws, the row of that key stays as it is. */
  readonly onRefused: (key: string, error: unknown) => void;
}

interface Planned {
  readonly group: TableGroup;
  readonly write: RowWrite;
}

export class Replacement {
  readonly #store: TableStore;
  readonly #leniency: Leniency | undefined;
  readonly #wanted = new Map<string, WantedRow>();

  constructor(store: TableStore, leniency: Leniency | undefined) {
    this.#store = store;
    this.#leniency = leniency;
  }

  /** Validates a row. It is copied, because a source may change one object again and again. */
  add(row: AnyRow, part?: RowPart, load?: LoadMark): void {
    const { definition, findStored } = this.#store;
    const input = copyOf(row);
    let basis: WantedRow["basis"];
    const write = this.#planRow(input, part, (checked) => (basis = { stored: findStored(checked) }).stored);
    this.#wanted.set(rowKeyText(definition, write.row), { input, part, load, write, basis });
  }

  /** @param load of the rows that were added without one */
  commit(author: Author, load: LoadMark | undefined, options: MutateOptions | undefined): TableWrite<void> {
    const store = this.#store;
    const { rows: table, definition } = store;
    const planned = this.#plan();
    const isUnwanted = (key: string, row: AnyRow): boolean => !this.#wanted.has(key) && !this.#leniency?.isSpared(row);
    for (const [key, error] of this.#leniency?.uniqueRefusals(table, planned, isUnwanted) ?? []) {
      planned.delete(key);
      this.#refuse(key, error);
    }
    // Opening a write needs the permission and leaves a version stamp, even if no row of the group differs.
    for (const [key, { group, write }] of planned)
      if (!group.hasUnconfirmed && !group.expires && isNeedless(group, key, write)) planned.delete(key);
    const unconfirmed = [...store.groups].filter((group) => group.hasUnconfirmed);
    return transactWhole(() => {
      // It also relies on the absence of all other rows.
      void nothingWritten(store.groups, undefined);
      const former = new Map<string, AnyRow | undefined>();
      for (const [group, rows] of byGroup(planned, ([, row]) => row.group)) {
        writeRows(author, group, (mutator, wrote) => {
          for (const [key, row] of rows) {
            if (!this.#write(mutator, key, row, this.#wanted.get(key)?.load ?? load)) continue;
            if (definition.unique.size > 0) former.set(key, table.intact(table.rows.get(key)));
            wrote(key);
          }
        });
      }
      // Deletions come last, because what an import spares depends on its bad lines.
      const unwanted = [...table.rows].filter(([key, row]) => isUnwanted(key, row));
      for (const [group, rows] of byGroup(unwanted, ([key, row]) => store.groupOfRow(key, row))) {
        writeRows(author, group, (mutator, wrote) => {
          for (const [key] of rows) if (mutator.delete(key)) wrote(key);
        });
      }
      for (const group of unconfirmed) writeRows(author, group, (mutator) => mutator.repeatDeletions?.());
      // Only now: values may have gone from one row to another.
      for (const [key, row] of former) checkUnique(table, key, table.rows.get(key), row);
      const internals = internalsOf(store.node);
      // It relies on the absence of the deleted partitions, too.
      const isWhole = store.isWhole && internals.isClient;
      return {
        spares: this.#leniency?.maySpare() || undefined,
        deletions: isWhole ? internals.deletionsIn(definition.name) : [],
      };
    }, options);
  }

  #planRow(input: AnyRow, part: RowPart | undefined, find: FindStored): RowWrite {
    const { definition, versionOf } = this.#store;
    const terms = { migrates: false, replaces: true, versionOf };
    return this.#leniency?.planPart(definition, input, part, find, terms) ?? planPut(definition, input, find, terms);
  }

  /** The write of each key, for the rows as they are stored by now. */
  #plan(): Map<string, Planned> {
    const store = this.#store;
    const planned = new Map<string, Planned>();
    for (const [key, { input, part, write, basis }] of this.#wanted) {
      try {
        const group = store.groupOfRow(key, write.row);
        const isCurrent = basis === undefined || isEqualValue(basis.stored, group.stored(key));
        planned.set(key, {
          group,
          write: isCurrent ? write : this.#planRow(input, part, () => group.stored(key)),
        });
      } catch (error) {
        this.#refuse(key, error);
      }
    }
    return planned;
  }

  /** Returns whether the row differed. */
  #write(mutator: GroupMutator, key: string, { group, write }: Planned, load: LoadMark | undefined): boolean {
    try {
      return storeRow(group, mutator, key, load === undefined ? write : { ...write, load }, false);
    } catch (error) {
      this.#refuse(key, error);
      return false;
    }
  }

  #refuse(key: string, error: unknown): void {
    if (this.#leniency === undefined) throw error;
    this.#leniency.onRefused(key, error);
  }
}
