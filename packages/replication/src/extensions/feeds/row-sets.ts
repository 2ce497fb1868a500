// Chooses refused rows to send together, if a row that the sink never accepts may spoil the call with all of them.

const SETS_MAX = 8;

/**
 * Runs of neighbours, since rows that were changed together were set aside together. The list counts as a ring, so the
 * longest runs leave out one row each. Long and short runs alternate, and each attempt continues where the last has ended.
 */
export function rowSets(keys: readonly string[], attempt: number): string[][] {
  const ring = [...keys, ...keys];
  const count = keys.length * Math.max(0, keys.length - 2);
  return Array.from({ length: Math.min(count, SETS_MAX) }, (_, index) => {
    const at = (attempt * SETS_MAX + index) % count;
    const [turn, start] = [Math.floor(at / keys.length), at % keys.length];
    const length = turn % 2 === 0 ? keys.length - 1 - turn / 2 : 2 + (turn - 1) / 2;
    return ring.slice(start, start + length);
  });
}
