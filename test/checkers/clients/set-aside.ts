import type { History, Write } from "./history.ts";

/** The case of docs/reference/saving.md that best explains why a write was set aside. It is for the statistics only. */
export function causeOf(write: Write, history: History, missing: ReadonlySet<Write>): string {
  const earlier = [...missing].filter(({ id, group }) => id < write.id && group === write.group);
  const restores = history.restores.filter(({ to }) => write.tick < to);
  const creation = history.writes.find(({ createsRow, row }) => createsRow === true && row === write.row);
  const lacksRow = creation !== undefined && (missing.has(creation) || history.mayBeRestoredAway(creation));

  if (wasForbidden(write, history)) return "not permitted";
  if (restores.some(({ to }) => Math.min(write.confirmedAt, write.acknowledgedAt) < to))
    return "confirmed and then lost";
  if (lacksRow || earlier.some((other) => other === write.reverses)) return "depends on a lost write";
  if (write.changes.some(([{ kind }]) => kind === "counter" || kind === "log")) return "might count twice";
  if (restores.length > 0) return "confirmed and then lost";
  return earlier.some(({ row }) => row === write.row) ? "depends on a lost write" : "unexplained";
}

function wasForbidden({ author, group, tick, confirmedAt }: Write, { revocations }: History): boolean {
  const notices = author.notices.filter((it) => it.group === group && /level is|may not|permi/.test(it.message));
  return revocations
    .filter((it) => it.device === author.device.name && it.group === group && confirmedAt >= it.from)
    .some(({ from }) => notices.some((notice) => notice.tick > Math.max(tick, from)));
}
