// Where a LevelDB has dead data, which of it is worth a compaction, and how a compaction is divided.

/** The groups from one key to another have about so many dead bytes. */
export type DeadRange = readonly [from: string, to: string, bytes: number];

/** The bytes of the tables between two keys. */
export type SizeOf = (from: string, to: string) => Promise<number>;

const RANGES_MAX = 64;
/** A range is compacted once this part of it is dead, which bounds the bytes that are rewritten for each deleted one. */
const DEAD_PART = 1 / 8;
/** The characters of keys are ASCII. */
const BASE = 128;

export function deadBytes(ranges: readonly DeadRange[]): number {
  return ranges.reduce((sum, [, , bytes]) => sum + bytes, 0);
}

/** Sorts ranges. If there are too many, it joins small neighbours; a large one stays apart. */
export function condense(ranges: readonly DeadRange[]): DeadRange[] {
  const sorted = ranges.toSorted(([one], [other]) => (one < other ? -1 : 1));
  if (sorted.length <= RANGES_MAX) return sorted;
  const bytesMax = (4 * deadBytes(sorted)) / RANGES_MAX;
  const joined: DeadRange[] = [];
  for (const range of sorted) {
    const last = joined.at(-1);
    if (last === undefined || last[2] + range[2] > bytesMax) joined.push(range);
    else joined[joined.length - 1] = span([last, range]);
  }
  return joined;
}

/** One range for several sorted ones. */
export function span(ranges: readonly DeadRange[]): DeadRange {
  return ranges.reduce(([from, to, bytes], next) => [from, to > next[1] ? to : next[1], bytes + next[2]]);
}

/** Neighbours among sorted ranges that are worth compacting as one, if there are any. */
export async function findWorthwhile(
  ranges: readonly DeadRange[],
  bytesMin: number,
  sizeOf: SizeOf,
  deadPart: number = DEAD_PART,
): Promise<readonly DeadRange[] | undefined> {
  if (deadBytes(ranges) < bytesMin) return undefined;
  const [from, to, bytes] = span(ranges);
  if (from === to || bytes >= deadPart * (await sizeOf(from, to))) return ranges;
  if (ranges.length === 1) return undefined;
  const half = ranges.length >> 1;
  const first = await findWorthwhile(ranges.slice(0, half), bytesMin, sizeOf, deadPart);
  return first ?? (await findWorthwhile(ranges.slice(half), bytesMin, sizeOf, deadPart));
}

/** A key up to which the tables have about `bytesMax` from `from` on. They have more only where one value is larger. */
export async function sliceEnd(from: string, to: string, bytesMax: number, sizeOf: SizeOf): Promise<string> {
  if ((await sizeOf(from, to)) <= bytesMax) return to;
  let [low, high] = [from, to];
  // LevelDB lists neither its tables' bounds nor deleted keys. Seven steps settle one character.
  for (let step = 0; step < 7 * 256; step++) {
    const middle = between(low, high);
    const bytes = await sizeOf(from, middle);
    if (bytes > bytesMax) high = middle;
    else if (bytes < bytesMax / 2) low = middle;
    else return middle;
  }
  return high;
}

/** The mean of two keys, read as fractions. */
function between(low: string, high: string): string {
  const digits = Array.from(
    { length: Math.max(low.length, high.length) + 1 },
    (_, at) => (low.charCodeAt(at) || 0) + (high.charCodeAt(at) || 0),
  );
  // Half of a digit is 64 of the next one.
  let carry = 0;
  for (let at = digits.length - 1; at >= 0; at--) {
    const sum = ((digits[at - 1] ?? 0) * BASE) / 2 + carry;
    digits[at] = sum % BASE;
    carry = Math.floor(sum / BASE);
  }
  while (digits.at(-1) === 0) digits.pop();
  return String.fromCharCode(...digits);
}
