// Read errors, which is how bad sectors, btrfs and ZFS show damage.
import { type FileHandle, open } from "node:fs/promises";
import { hasCode } from "../backend.ts";
import { unlessMissing } from "./private-file.ts";

const PAGE_BYTES = 4096;

/** Runs `read` on a file, unless it is missing. An error gets the `path`, which Node.js omits for a failed read. */
export async function withFile<Result>(
  path: string,
  read: (file: FileHandle) => Promise<Result>,
): Promise<Result | undefined> {
  const file = await open(path).catch(unlessMissing);
  if (file === undefined) return undefined;
  try {
    return await read(file);
  } catch (error) {
    throw Object.assign(error as Error, { path });
  } finally {
    await file.close();
  }
}

/** The last `bytesMax` bytes of a file, by default all; undefined if it is missing. */
export function readWhole(path: string, bytesMax: number = Infinity): Promise<Buffer | undefined> {
  return withFile(path, async (file) => {
    const { size } = await file.stat();
    const bytes = Buffer.allocUnsafe(Math.min(size, bytesMax));
    return bytes.subarray(0, await readInto(bytes, file, size - bytes.length));
  });
}

/** Fills `bytes` as far as the file reaches; how many it has. A read stops short before a bad page, which `readFile` takes for the end. */
export async function readInto(bytes: Uint8Array, file: FileHandle, position: number): Promise<number> {
  let length = 0;
  while (length < bytes.length) {
    const { bytesRead } = await file.read(bytes, length, bytes.length - length, position + length);
    if (bytesRead === 0) break;
    length += bytesRead;
  }
  return length;
}

export interface ReadablePart {
  /** With zeros for each page that cannot be read. */
  readonly bytes: Uint8Array;
  /** Where the first such page begins. */
  readonly unreadableAt: number | undefined;
}

/** What the disk still returns of a file. A missing one is empty. */
export async function readReadable(path: string): Promise<ReadablePart> {
  const whole = await readWhole(path).catch((error: unknown) => (hasCode(error, "EIO") ? null : Promise.reject(error)));
  const part = whole === null ? await withFile(path, readPages) : undefined;
  return part ?? { bytes: whole ?? new Uint8Array(0), unreadableAt: undefined };
}

async function readPages(file: FileHandle): Promise<ReadablePart> {
  const bytes = new Uint8Array((await file.stat()).size);
  let unreadableAt: number | undefined;
  for (let at = 0; at < bytes.length; at += PAGE_BYTES) {
    try {
      await readInto(bytes.subarray(at, at + PAGE_BYTES), file, at);
    } catch (error) {
      if (!hasCode(error, "EIO")) throw error;
      unreadableAt ??= at;
    }
  }
  return { bytes, unreadableAt };
}
