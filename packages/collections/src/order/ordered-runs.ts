import { nextTurn } from "@coppice/storage/basics";
/** Many entries of an order that come at once: sorted as they come, and merged at the end. */

/** Entries in the order of their texts, each text once, with the keys of their rows. */
export interface Run {
  readonly texts: string[];
  readonly keys: string[];
}

/** How many entries are merged in one turn of the event loop. */
const MERGED_PER_TURN = 20_000;

/** The entries as a run. */
export function sortRun({ texts, keys }: Run): Run {
  const order = texts.map((_, index) => index).sort((a, b) => ((texts[a] as string) < (texts[b] as string) ? -1 : 1));
  const sorted: Run = { texts: [], keys: [] };
  for (const index of order) push(sorted, texts[index] as string, keys[index] as string);
  return sorted;
}

function push(run: Run, text: string, key: string): void {
  // An index function may name a value twice.
  if (run.texts.at(-1) === text) return;
  run.texts.push(text);
  run.keys.push(key);
}

/** Merges two runs, and says now and then that others may have their turn. */
function* merge(a: Run, b: Run): Generator<undefined, Run, undefined> {
  // `concat` allocates the arrays once. Growing them with `push` takes as long as the merge itself.
  const [texts, keys] = [a.texts.concat(b.texts), a.keys.concat(b.keys)];
  let [left, right, length] = [0, 0, 0];
  for (let count = 1; left < a.texts.length || right < b.texts.length; count++) {
    const isLeft =
      right === b.texts.length || (left < a.texts.length && (a.texts[left] as string) <= (b.texts[right] as string));
    const run = isLeft ? a : b;
    const at = isLeft ? left++ : right++;
    const text = run.texts[at] as string;
    if (length === 0 || texts[length - 1] !== text) {
      texts[length] = text;
      keys[length++] = run.keys[at] as string;
    }
    if (count % MERGED_PER_TURN === 0) yield;
  }
  texts.length = keys.length = length;
  return { texts, keys };
}

function* mergeAll(runs: readonly Run[]): Generator<undefined, Run, undefined> {
  const waiting = [...runs];
  for (;;) {
    // Those that were merged are let go of at once: together they would take several times the memory.
    const [first, second] = [waiting.shift(), waiting.shift()];
    if (first === undefined || second === undefined) return first ?? { texts: [], keys: [] };
    waiting.push(yield* merge(first, second));
  }
}

/** Merges runs at once. */
export function mergeNow(runs: readonly Run[]): Run {
  const merging = mergeAll(runs);
  let step = merging.next();
  while (step.done !== true) step = merging.next();
  return step.value;
}

/** Merges runs in many turns of the event loop. */
export async function mergeInTurns(runs: readonly Run[]): Promise<Run> {
  const merging = mergeAll(runs);
  let step = merging.next();
  while (step.done !== true) {
    // oxlint-disable-next-line no-await-in-loop -- that is what it is for
    await nextTurn();
    step = merging.next();
  }
  return step.value;
}
