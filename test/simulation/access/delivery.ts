// The oracle of delivery, applied to the members' final value: no write twice, in another epoch, or out of order.
import { type Content, KEY_NAMES, markOf, timesIn } from "./content.ts";
import type { Ledger, Write } from "./ledger.ts";

/** A client ignores a difference of five seconds to its server's clock. */
const CLEARLY_LATER_MS = 6000;

/** What is wrong with the final content of a group. `Fates` judges the writes that are missing from it. */
export function findMisplaced(ledger: Ledger, key: string, epoch: number, content: Content): string | undefined {
  const present = ledger.writes.filter((write) => write.key === key && timesIn(content, write) > 0);
  for (const write of present) {
    const times = timesIn(content, write);
    if (times > 1) return `${write.kind} ${write.id} counts ${times} times`;
    if (write.epoch !== epoch) return `${write.id} of epoch ${write.epoch} is in epoch ${epoch}`;
  }
  const problems = [
    findReordered(present, content.log, "log"),
    findReordered(present, content.list, "list"),
    ...KEY_NAMES.map((name) =>
      findWrongWinner(
        present.filter(({ target }) => target === name),
        content.keys[name],
        ledger.writes.filter((write) => write.key === key),
      ),
    ),
  ];
  return problems.find((problem) => problem !== undefined);
}

/** Each writer adds at the end, so an entry stands behind those of the same writer that it saw. */
function findReordered(writes: readonly Write[], order: readonly string[], field: "log" | "list"): string | undefined {
  for (const { id, author, seen } of writes) {
    const at = order.indexOf(id);
    const overtaken = seen[field].find((other) => at >= 0 && other.startsWith(author) && order.indexOf(other) > at);
    if (overtaken !== undefined) return `${id} stands before ${overtaken} in the ${field}`;
  }
  return undefined;
}

export function mayHaveSeen(later: Write, earlier: Write): boolean {
  const isOfBatch = later.seen === earlier.seen && later.past.total() > earlier.past.total();
  return isOfBatch || later.seen.marks.includes(markOf(earlier.id));
}

/** Whether an earlier write of its batch had deleted the key already. That one may have been refused since. */
function isEmptyDeletion(all: readonly Write[], write: Write): boolean {
  const earlier = all.slice(0, all.indexOf(write));
  const last = earlier.findLast(({ seen, target }) => seen === write.seen && target === write.target);
  return write.kind === "delete" && last?.kind === "delete";
}

/** `writes`: the assignments and deletions of one key that the members have, in the order in which they were made. `all`: every write to the group. */
function findWrongWinner(
  writes: readonly Write[],
  value: string | undefined,
  all: readonly Write[],
): string | undefined {
  const live = writes.filter((write) => write.kind === "set" && !writes.some((other) => mayHaveSeen(other, write)));
  const winner = writes.find(({ id }) => id === value);
  // A rebased deletion also covers a value that its author has seen deleted by a write which a restore has lost.
  const isDeletedAgain = (set: Write): boolean =>
    writes.some(({ kind, events }) => kind === "delete" && events.length > 1) &&
    all.some((other) => other.kind === "delete" && other.target === set.target && mayHaveSeen(other, set));
  const removed = winner === undefined ? live.find((set) => !isDeletedAgain(set)) : undefined;
  if (winner === undefined) return removed && `${removed.id} is removed by a write that did not see it`;
  const isRebased = winner.events.length > 1;
  const successor = writes.find((write) => write.seen.keys[write.target] === winner.id && !isEmptyDeletion(all, write));
  // A deletion removes only the events that it saw, which may be one of two copies. A write that is rebased on a state without the
  // value does not replace it. A deletion is set aside then, unless a server had confirmed it before.
  const wasUnseen = ({ base, kind, wasLost }: Write): boolean =>
    (kind !== "delete" || wasLost === true) &&
    base !== undefined &&
    winner.events.every(({ actor, seq }) => base.get(actor) < seq);
  const isDeleted = writes.some(
    (write) => write.kind === "delete" && (write === successor || mayHaveSeen(write, winner)),
  );
  if (successor !== undefined && !(isDeleted && (isRebased || wasUnseen(successor))))
    return `${winner.id} outlives ${successor.id}, which replaced it`;
  // A write whose own clock was behind loses for that reason.
  const later = live.find(({ trueMs, stampMs }) => Math.min(trueMs, stampMs) > winner.trueMs + CLEARLY_LATER_MS);
  if (!isRebased || later === undefined) return undefined;
  return `the rebased ${winner.id} beats ${later.id}, which was ${later.trueMs - winner.trueMs} ms later`;
}
