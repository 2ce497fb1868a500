// Retries the refused rows of several groups in one call, because rows of two partitions may exchange a unique value.
import type { Backlog, Pending } from "./backlog.ts";
import type { Caller } from "./caller.ts";
import { type Captured, type FeedEnvironment, capture, whileOpen } from "./capture.ts";
import type { Ledger } from "./ledger.ts";
import { rowSets } from "./row-sets.ts";
import { LASTING_FAILURES, stampOf } from "./transfer.ts";

/** Above this many failing groups, the sink itself is the likely cause. */
const GROUPS_MAX = 64;

export interface JointRetryEnvironment extends FeedEnvironment {
  readonly ledger: Ledger;
  readonly caller: Caller;
  readonly backlog: Backlog;
  readonly ended: AbortSignal;
  committed(keys: readonly string[]): Promise<void>;
  doubt(keys: readonly string[]): Promise<void>;
}

type Read = readonly [Pending, Captured];

/**
 * Call it when a group has failed by itself. Nothing is recorded as delivered: once the sink has accepted the rows together, it
 * accepts each group's own retry. Only the group with the first key acts, so its pauses space these calls. Never rejects.
 */
export async function retryJointly(environment: JointRetryEnvironment, failed: Pending): Promise<void> {
  const { backlog } = environment;
  if (failed.failures <= LASTING_FAILURES || backlog.failed.size > GROUPS_MAX) return;
  // A group that hangs must not hold up the changes of the others.
  const groups = [...backlog.failed].filter(({ isSilent, isLarge }) => isSilent !== true && isLarge !== true);
  groups.sort((a, b) => (a.key < b.key ? -1 : 1));
  if (groups.length < 2 || groups[0] !== failed) return;
  const giveBack = backlog.borrow(groups);
  const accepted = new Set<Pending>();
  try {
    const read = await readRows(environment, groups);
    const keys = [...read.keys()];
    for (const some of [keys, ...rowSets(keys, failed.failures - LASTING_FAILURES - 1)]) {
      const due = some.map((key) => read.get(key) as Read).filter(([pending]) => !accepted.has(pending));
      if (due.length > 1 && (await send(environment, due))) for (const [pending] of due) accepted.add(pending);
      if (groups.some(({ changedAt }) => changedAt !== undefined)) break;
    }
  } catch {
    // The groups' own retries meet the same failure, and report it.
  }
  giveBack(accepted);
}

/** The groups that lack only named rows, as many as fit into one call. */
async function readRows(environment: JointRetryEnvironment, groups: readonly Pending[]): Promise<Map<string, Read>> {
  const { sink, source, ledger, ended } = environment;
  const read = new Map<string, Read>();
  let room = sink.bytesMax;
  for (const pending of groups) {
    const add = (): void => {
      const captured = capture(environment, ledger, pending);
      const { due, rows, bytes } = captured;
      if (due.from !== undefined || rows.keys.length === 0 || bytes > room) return;
      room -= bytes;
      read.set(pending.key, [pending, captured]);
    };
    if (read.size < sink.batchSize) await whileOpen(environment, pending.key, ended, add).catch(() => {});
  }
  await environment.committed([...read.keys()]);
  await source.sync();
  return read;
}

/** Resolves to whether the sink has accepted the rows. */
async function send(environment: JointRetryEnvironment, read: readonly Read[]): Promise<boolean> {
  const { sink, ledger, caller } = environment;
  const rolledBack = (): string[] => read.filter(([, { holds }]) => !holds()).map(([{ key }]) => key);
  if (rolledBack().length > 0) return false;
  const origin = { tag: "", at: 0 };
  const changes = read.map(([pending, captured]) => {
    const [{ position, tag, at }, { change, rows }] = [stampOf(sink, ledger, pending, captured), captured];
    [origin.tag, origin.at] = [origin.tag + tag, Math.max(origin.at, at)];
    return rows.write({ ...change, version: "", users: [], position, keys: rows.keys }, rows.keys);
  });
  await ledger.reserve();
  const groups = read.map(([pending]) => pending);
  try {
    const call = caller.deliver({ groups, changes, origin, isRepeatable: true, isSuspect: true, isEmpty: false });
    const isAccepted = await call.then(
      () => true,
      () => false,
    );
    await environment.committed(groups.map(({ key }) => key));
    return isAccepted;
  } finally {
    await environment.doubt(rolledBack());
  }
}
