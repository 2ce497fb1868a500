// The directory `rotten/` of a storage: damaged files of its engine, and which of them nobody was told of.
import { readdir, rm, stat } from "node:fs/promises";
import { basename, dirname, extname, join } from "node:path";
import type { RottenFile } from "../backend.ts";
import { makePrivateDirectory, readIfThere, unlessMissing, writePrivate } from "./private-file.ts";

/** For `rottenAt`, where only the loss is known. */
export const UNKNOWN_PLACE = -1;

/** A list of {@link Untold}. */
const UNTOLD = "untold.json";

interface Untold {
  readonly name: string;
  readonly bytes: number;
  readonly rottenAt: number;
}

/**
 * Keeps the file `path` in `aside`, and records that it must be reported. Both are on stable storage when this resolves, so the
 * engine may then destroy the file. One that is gone is only recorded.
 */
export async function keepRotten(
  path: string,
  rottenAt: number,
  aside: string,
  duplicate: (from: string, to: string) => Promise<void>,
): Promise<void> {
  const found = await stat(path).catch(unlessMissing);
  let name = basename(path);
  if (found !== undefined) {
    // The same damage gets the same name, however many opens fail.
    name = `${basename(path, extname(path))}-${Math.trunc(found.mtimeMs)}${extname(path)}`;
    await makePrivateDirectory(aside);
    await rm(join(aside, name), { force: true });
    await duplicate(path, join(aside, name));
  }
  const others = (await readUntold(aside)).filter((file) => file.name !== name);
  await writePrivate(join(aside, UNTOLD), JSON.stringify([...others, { name, bytes: found?.size ?? 0, rottenAt }]));
}

/** All that lies in `aside`, and the untold files that are gone from the engine's directory `home`. */
export async function listRotten(aside: string, home: string): Promise<readonly RottenFile[]> {
  const all = (await readdir(aside).catch(unlessMissing)) ?? [];
  const names = all.filter((name) => !name.startsWith(UNTOLD)).toSorted();
  const untold = all.includes(UNTOLD) ? await readUntold(aside) : [];
  const kept = names.map(async (name) => {
    const place = join(aside, name);
    const { rottenAt } = untold.find((file) => file.name === name) ?? {};
    return { place, bytes: (await stat(place)).size, rottenAt };
  });
  const gone = untold.filter(({ name }) => !names.includes(name));
  const others = gone.map(({ name, bytes, rottenAt }) => ({ place: join(home, name), bytes, rottenAt }));
  return [...(await Promise.all(kept)), ...others];
}

/** Somebody was told of all files that have rotted. */
export async function forgetUntold(aside: string): Promise<void> {
  await rm(join(aside, UNTOLD), { force: true });
}

/** The place for the damaged files of the engine whose file or directory is `path`. */
export function asideOf(path: string): string {
  return join(dirname(path), "rotten");
}

async function readUntold(aside: string): Promise<readonly Untold[]> {
  const text = await readIfThere(join(aside, UNTOLD));
  try {
    return JSON.parse(text ?? "[]") as readonly Untold[];
  } catch {
    return [];
  }
}
