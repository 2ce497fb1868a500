// Which writes of rows must be set aside because of what a rebase has omitted before them. The rules change nothing.
// `omissions.ts` defines the terms and the setting of the examples.
import type { KnownDifferences } from "./row-differences.ts";
import { type RowOperation, type RowWrite, isMove } from "./row-write.ts";

/** Whether the write would lose a row, duplicate one, or bring an omitted value back. */
export function isBarred(write: RowWrite, differences: KnownDifferences): boolean {
  if (usesUnreliableRow(write, differences)) return true;
  const replacesAllRows = write.intent.replaces?.some((path) => path.length === 0);
  if (replacesAllRows) return isReplacementBarred(write, differences);
  return write.rows.some((row) => isOperationBarred(row, write, differences));
}

// Rules for every write

function usesUnreliableRow(write: RowWrite, differences: KnownDifferences): boolean {
  return (
    carriesOmittedChange(write, differences) ||
    movesReturningRow(write, differences) ||
    movesExchangedRow(write, differences) ||
    overwritesChangedTarget(write, differences)
  );
}

/** Example: add 5 to a (refused); move a to x with its stock. Row x would begin with the refused 5. */
function carriesOmittedChange({ intent, deleted }: RowWrite, { changed }: KnownDifferences): boolean {
  return intent.carries === true && [...deleted].some((key) => changed.has(key));
}

/** Example: another node updates a (lost); move a to x. When that node sends its update again, both a and x would exist. */
function movesReturningRow({ intent, deleted }: RowWrite, { returning }: KnownDifferences): boolean {
  return intent.removes === true && [...deleted].some((key) => returning.has(key));
}

/** Example: swap the texts of a and b (refused); move a to x. Both b and x would have the text of b, and that of a would be gone. */
function movesExchangedRow({ intent, deleted }: RowWrite, { exchanged }: KnownDifferences): boolean {
  return intent.removes === true && [...deleted].some((key) => exchanged.has(key));
}

/**
 * A put leaves the merged fields as they are, so its writer relies on their values.
 *
 * Example: move a to x (refused); add 5 to x (set aside); move b onto x. Row x would lack the stock that the writer saw.
 */
function overwritesChangedTarget({ whole }: RowWrite, { absent, changed }: KnownDifferences): boolean {
  return [...whole].some((key) => absent.get(key) === "reserved" && changed.has(key));
}

// Rules for a replacement of all rows

/**
 * A replacement takes over the omitted deletions, so it usually counts. It thereby completes the omitted moves within this map.
 *
 * Example: add 5 to a; move a to x with its stock (refused); replace all rows by b and x. The copy deletes a, and inserts x with
 * a stock of 5.
 */
function isReplacementBarred(write: RowWrite, differences: KnownDifferences): boolean {
  return (
    completesHalfMove(differences) ||
    maySpareWrongRow(write, differences) ||
    completesMoveOfChangedRow(differences) ||
    reusesUndeletedKey(write, differences)
  );
}

/** Example: move a to another group (refused); replace all rows by b. Row a would be in neither group. */
function completesHalfMove({ hasHalfMove }: KnownDifferences): boolean {
  return hasHalfMove;
}

/**
 * An import spares the rows of its bad lines. It chooses them among the rows that the writer shows.
 *
 * Example: delete a (refused); import b and a bad line. The copy would delete a, although the bad line may stand for it.
 */
function maySpareWrongRow({ intent }: RowWrite, { exchanged, undeleted }: KnownDifferences): boolean {
  return intent.spares === true && exchanged.size + undeleted.size > 0;
}

/**
 * Example: add 5 to a (refused); move a to x with its stock (set aside); replace all rows by b and x. Row x would take over the
 * initial values of the move, which include the refused 5.
 */
function completesMoveOfChangedRow({ changed, undeleted, absent }: KnownDifferences): boolean {
  return [...changed].some((key) => undeleted.get(key) === "moved" || absent.get(key) === "reserved");
}

/**
 * After a plain deletion, this applies only if the replacement itself may move rows.
 *
 * Example: move a to x (refused); replace all rows by a, b and x. The new row a would keep the merged fields of the moved row.
 */
function reusesUndeletedKey({ intent, whole }: RowWrite, { undeleted }: KnownDifferences): boolean {
  return [...undeleted].some(([key, cause]) => whole.has(key) && (cause === "moved" || isMove(intent)));
}

// Rules for each operation of any other write

function isOperationBarred(row: RowOperation, write: RowWrite, differences: KnownDifferences): boolean {
  const { key, effect } = row;
  if (write.intent.removes && write.deleted.has(key)) return movesAbsentRow(key, differences);
  if (write.whole.has(key))
    return (
      insertsAtOrigin(row, differences) ||
      movesOntoUndeletedRow(key, write, differences) ||
      putsReservedKey(key, write, differences)
    );
  return effect === "delete" ? deletesReservedKey(key, differences) : changesAbsentRow(key, differences);
}

/** Example: move a to x (refused); move x to y. The row would be at both a and y. */
function movesAbsentRow(key: string, { absent }: KnownDifferences): boolean {
  return absent.has(key);
}

/** Example: move a to x (refused); insert a. The insertion would overwrite the row that the writer meant to keep as x. */
function insertsAtOrigin({ key, effect }: RowOperation, { undeleted }: KnownDifferences): boolean {
  return effect === "insert" && undeleted.get(key) === "moved";
}

/**
 * An undo is treated like a move, because it may move a row back.
 *
 * Example: delete a (refused); move b to a. The result would mix the plain fields of b with the merged fields of a.
 */
function movesOntoUndeletedRow(key: string, { intent }: RowWrite, { undeleted }: KnownDifferences): boolean {
  return (isMove(intent) || intent.undoes !== undefined) && undeleted.has(key);
}

/** Example: move a to x (refused); put x. The row would be at both a and x. */
function putsReservedKey(key: string, { intent }: RowWrite, { absent }: KnownDifferences): boolean {
  return !isMove(intent) && absent.get(key) === "reserved";
}

/**
 * The deletion of any other absent row counts, because that row is gone as intended.
 *
 * Example: move a to x (refused); delete x. The deletion would be confirmed, but the row would still be at a.
 */
function deletesReservedKey(key: string, { absent }: KnownDifferences): boolean {
  return absent.get(key) === "reserved";
}

/** Example: insert x and update a in one transaction (refused); update x. The update would insert x without the change of a. */
function changesAbsentRow(key: string, { absent }: KnownDifferences): boolean {
  return absent.has(key);
}
