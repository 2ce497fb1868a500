// Finds the rows of an import with `replace` that unique indexes refuse, before anything is written.
import type { RowWrite } from "./checked-row.ts";
import { notUnique, rowAfter } from "./store-row.ts";
import type { AnyRow } from "./table-index.ts";
import type { TableRows } from "./table-rows.ts";

/**
 * The error for each key of `planned` that cannot be written. A row that has a value and keeps it comes first, then the
 * order of `planned`. A refused row stays as it is, so a row that was to take over one of its values is refused too.
 *
 * @param isDeleted whether a row of the table is removed by the same transaction
 */
export function uniqueRefusals(
  table: TableRows,
  planned: ReadonlyMap<string, { readonly write: RowWrite }>,
  isDeleted: (key: string, row: AnyRow) => boolean,
): Map<string, Error> {
  const { definition, indexes, rows } = table;
  const unique = [...definition.unique].map((name) => ({
    name,
    textsOf: (row: AnyRow | undefined) => indexes.get(name)?.uniqueTexts(row) ?? [],
    /** For each value, the row that has it in the end, and its key if the value is new to it. */
    owners: new Map<string, { readonly row: AnyRow; readonly taker?: string }>(),
  }));
  const refusals = new Map<string, Error>();
  if (unique.length === 0) return refusals;
  const next = new Map(Array.from(planned, ([key, { write }]) => [key, rowAfter(definition, write, rows.get(key))]));

  for (const [key, row] of rows) {
    if (isDeleted(key, row)) continue;
    for (const { textsOf, owners } of unique) {
      const kept = textsOf(next.get(key) ?? row);
      for (const text of textsOf(table.intact(row))) if (kept.includes(text)) owners.set(text, { row });
    }
  }

  const refuse = (first: string, error: Error): void => {
    const waiting = new Map([[first, error]]);
    for (const [key, reason] of waiting) {
      refusals.set(key, reason);
      const row = table.intact(rows.get(key));
      for (const { name, textsOf, owners } of unique) {
        for (const text of textsOf(next.get(key))) if (owners.get(text)?.taker === key) owners.delete(text);
        if (row === undefined) continue;
        for (const text of textsOf(row)) {
          const taker = owners.get(text)?.taker;
          if (taker !== undefined) waiting.set(taker, notUnique(definition, name, row));
          owners.set(text, { row });
        }
      }
    }
  };

  for (const [key, row] of next) {
    const taken = unique.flatMap(({ name, textsOf, owners }) => {
      const had = textsOf(table.intact(rows.get(key)));
      return textsOf(row).flatMap((text) =>
        had.includes(text) ? [] : [{ name, owners, text, other: owners.get(text) }],
      );
    });
    const clash = taken.find(({ other }) => other !== undefined);
    if (clash?.other !== undefined) refuse(key, notUnique(definition, clash.name, clash.other.row));
    else for (const { owners, text } of taken) owners.set(text, { row, taker: key });
  }
  return refusals;
}
