/** Small, because spare rows count as memory of the others; copying columns is cheap. */
const GROWTH = 1.125;

/** The length of a column with room for more than this many rows. */
export function roomFor(rows: number): number {
  return Math.max(16, Math.ceil(GROWTH * rows));
}

export function copied<Column extends Uint32Array | Uint16Array>(column: Column, into: Column): Column {
  into.set(column.subarray(0, into.length));
  return into;
}
