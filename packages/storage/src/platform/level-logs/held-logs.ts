/**
 * Second names for LevelDB's logs while it opens. If it fails to list, open or read a log, it goes on without those writes and
 * deletes the log (`RecoverLogFile` in db_impl.cc). A held log survives that, and is put back for the next open.
 *
 *     000009.log.1234.9f3a11c0.held
 *
 * The name has the number of the database's last operation, and a random part for each open. LevelDB ignores such names, and syncs
 * them with its directory before it deletes anything.
 *
 * Replaying logs again, in their order, is harmless as long as nothing was written after them. The number tells that.
 */
import { randomBytes } from "node:crypto";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { linkOrCopy, unlessMissing } from "../private-file.ts";
import { readWhole } from "../read-errors.ts";
import { withLevelLock } from "./level-lock.ts";
import { type LogSurvey, surveyLogs } from "./log-survey.ts";
import { parseManifest } from "./manifest-file.ts";

const HELD = /^(\d+\.log)\.(\d+)\.\w+\.held$/;

interface HeldLog {
  readonly name: string;
  readonly log: string;
  readonly lastNumber: number;
}

/** Returns the second names. */
export async function holdLogs(path: string, { logs, lastNumber }: LogSurvey): Promise<readonly string[]> {
  const suffix = `.${lastNumber}.${randomBytes(4).toString("hex")}.held`;
  const names = logs.map((log) => log + suffix);
  try {
    // The newest first: no log may be replayed again without those that follow it.
    for (const log of logs.toReversed())
      await linkOrCopy(join(path, log), join(path, log + suffix)).catch(unlessMissing);
  } catch (error) {
    await releaseLogs(path, names).catch(() => undefined);
    throw error;
  }
  return names;
}

/** Removes these second names, or all. */
export async function releaseLogs(path: string, names?: readonly string[]): Promise<void> {
  for (const name of names ?? heldAmong(await readdir(path)).map((held) => held.name))
    await rm(join(path, name), { force: true });
}

/** Why it is not certain that LevelDB has just read all of these logs. Only its text file `LOG` tells. */
export async function findDoubt(path: string, logs: readonly string[]): Promise<string | undefined> {
  if (logs.length === 0) return undefined;
  const doubt = await findDoubtIn(path, "LOG", logs);
  // Another process renames it before it finds the database locked.
  return doubt && (await findDoubtIn(path, "LOG.old", logs)) && doubt;
}

async function findDoubtIn(path: string, file: string, logs: readonly string[]): Promise<string | undefined> {
  const text = (await readWhole(join(path, file)))?.toString() ?? "";
  const [ignored] = /(?<=ignoring error.*)IO error: .*/i.exec(text) ?? [];
  // The line of the deletion comes last, so it shows that `LOG` is complete.
  const isReplayed = (log: string): boolean =>
    ["Recovering log", "Delete type=0"].every((words) => new RegExp(`${words} #${Number.parseInt(log)}\\b`).test(text));
  const unconfirmed = logs.find((log) => !isReplayed(log));
  return ignored ?? (unconfirmed && `LevelDB has not confirmed that it read ${join(path, unconfirmed)}`);
}

/**
 * Puts back the logs that an unconfirmed open has consumed, under numbers that LevelDB has yet to replay. If that open is still under
 * way, this fails on its lock, and so leaves its `LOG` alone.
 */
export async function putLogsBack(path: string): Promise<void> {
  if (heldAmong((await readdir(path).catch(unlessMissing)) ?? []).length === 0) return;
  const putBack = async (): Promise<void> => {
    const consumed = await findConsumed(path);
    if (consumed.length === 0) return;
    const numbers = (await readdir(path)).map((name) => Number(/\d+/.exec(name)?.[0] ?? 0));
    let number = numbers.reduce((highest, next) => Math.max(highest, next));
    for (const name of consumed)
      await linkOrCopy(join(path, name), join(path, `${`${++number}`.padStart(6, "0")}.log`));
    await releaseLogs(path);
  };
  await withLevelLock(path, putBack, putBack);
}

async function findConsumed(path: string): Promise<readonly string[]> {
  const names = await readdir(path);
  const { lastNumber } = await surveyLogs(path);
  const { firstLog = 0 } = (await parseManifest(path)) ?? {};
  const current = heldAmong(names).filter((log) => log.lastNumber >= lastNumber);
  const isConsumed = ({ log }: HeldLog): boolean => !names.includes(log) || Number.parseInt(log) < firstLog;
  return current.some(isConsumed) ? [...new Map(current.map(({ log, name }) => [log, name])).values()] : [];
}

/** The oldest first. */
function heldAmong(names: readonly string[]): readonly HeldLog[] {
  const held = names.flatMap((name) => {
    const [, log, lastNumber] = HELD.exec(name) ?? [];
    return log === undefined ? [] : { name, log, lastNumber: Number(lastNumber) };
  });
  return held.toSorted((a, b) => Number.parseInt(a.log) - Number.parseInt(b.log));
}
