// `npm run sim -- --access`: many access worlds, or one of them line by line.
import { AccessWorld } from "./world.ts";

const PROGRESS_SEEDS = 500;

function listed(counts: ReadonlyMap<string, number>): string {
  return [...counts].map(([kind, times]) => `${kind} ${times}`).join(", ");
}

/** Prints what the seeds came to; returns whether all oracles held. */
export async function runAccessSeeds(
  from: number,
  count: number,
  isTraced: boolean,
  hasChecks: boolean,
): Promise<boolean> {
  const faults = new Map<string, number>();
  const exceptions = new Map<string, number>();
  const soleExceptions = new Map<string, number>();
  let [violations, taken, rebased, longestMs, soleSeeds, rebasingSeeds] = [0, 0, 0, 0, 0, 0];
  for (let done = 1; done <= count; done++) {
    const seed = from + done - 1;
    const { violation, ...outcome } = new AccessWorld(seed, isTraced ? console.log : undefined, hasChecks).run();
    for (const [kind, times] of outcome.faults) faults.set(kind, (faults.get(kind) ?? 0) + times);
    taken += outcome.taken;
    rebased += outcome.rebased;
    if (outcome.rebased > 0) rebasingSeeds++;
    if (outcome.isSole) soleSeeds++;
    const counts = outcome.isSole ? soleExceptions : exceptions;
    for (const kind of outcome.exceptions) counts.set(kind, (counts.get(kind) ?? 0) + 1);
    longestMs = Math.max(longestMs, outcome.healingMs);
    if (violation !== undefined) {
      violations++;
      console.log(`seed ${seed} violates ${violation.oracle}: ${violation.message.slice(0, 600)}`);
    }
    if (done % PROGRESS_SEEDS === 0 || done === count)
      console.log(`${done} of ${count} seeds, ${violations} violations`);
    // What a weak reference points to stays alive until the turn ends.
    await new Promise(setImmediate);
  }
  console.log(`faults of ${faults.size} kinds: ${listed(faults)}`);
  console.log(`writes set aside in ${soleSeeds} seeds with a sole server: ${listed(soleExceptions)}`);
  console.log(`writes set aside in ${count - soleSeeds} seeds with two members: ${listed(exceptions)}`);
  console.log(`${rebasingSeeds} seeds rebase a write (${((100 * rebasingSeeds) / count).toFixed(1)} %)`);
  console.log(`${taken} events of clients taken, ${rebased} writes rebased, longest healing ${longestMs} ms`);
  if (violations > 0 && !isTraced)
    console.log(`replay: npm run sim -- --access${hasChecks ? " --checks" : ""} --from SEED --trace`);
  return violations === 0;
}
