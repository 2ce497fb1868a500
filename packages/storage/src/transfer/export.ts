import "../dispose-symbols.ts";
import { concat } from "uint8arrays/concat";
import { checkOptions } from "../check-options.ts";
import { CODEC_DEFLATE } from "#platform";
import { StorageError, throwIfAborted } from "../error.ts";
import {
  type Block,
  BLOCK_BYTES_MAX,
  checkHeader,
  decodeBlock,
  encodeBlock,
  encodeHeader,
  HEADER_BYTES,
  LENGTH_BYTES,
} from "./export-format.ts";
import type { GroupId } from "../group-id.ts";
import type { GroupContents } from "../store/storage-types.ts";
import { packBody } from "../store/formats/packed-body.ts";
import { type ExportSource, type UnstoredGroup, exportContents } from "./export-contents.ts";
import { historyBlock } from "./history-block.ts";
import { type SpaceSource, spaceBlocks, spacesToExport } from "./space-blocks.ts";

export interface TransferProgress {
  readonly groups: number;
  /** The bytes of the stream so far. */
  readonly bytes: number;
}

/** The position at which an interrupted export continues; see {@link resumeExport}. */
export interface ExportResume {
  /** The length of the intact part: truncate the file to it, and append. */
  readonly bytes: number;
  readonly blocks: number;
  /** Key of the last group in it. */
  readonly after: string | undefined;
}

export interface ExportOptions {
  /** Only groups that match (see `encodeGroupPrefix`). */
  readonly prefix?: GroupId;
  /** Only this group. */
  readonly id?: GroupId;
  /** Continues an interrupted export that had the same other options. */
  readonly resume?: ExportResume;
  /** Whether to include each group's recent history, for a point-in-time restore. Default false. */
  readonly history?: boolean;
  /** @internal See `MomentOptions`. It has no effect with `id`. */
  readonly withoutChapters?: boolean;
  /** @internal Opens the spaces of a device whose program does not run here. */
  readonly spaceSource?: SpaceSource;
  /** Called periodically with the progress. */
  readonly onProgress?: (progress: TransferProgress) => void;
  /** Aborts the call, which then rejects with `ABORTED`. */
  readonly signal?: AbortSignal;
}

/**
 * Streams the groups of a storage, including tombstones, in a portable format. Each chunk is a complete block. The node
 * record and secrets are omitted. The groups are as they were stored when the first chunk was requested. If concurrent
 * writes replace more than 128 MiB that is still to be read, the remaining groups are newer.
 *
 * Without `prefix` and `id`, the export of a device also has its spaces, one after the other. It fails with `INVALID_OPTIONS`
 * unless `openSpaces` has opened them.
 */
export function exportGroups(storage: ExportSource, options: ExportOptions = {}): AsyncGenerator<Uint8Array> {
  return exportWithUnstored(storage, options, []);
}

/**
 * As {@link exportGroups}, with what a node has not stored of the selected groups.
 *
 * @internal For the other packages of this project.
 */
export async function* exportWithUnstored(
  storage: ExportSource,
  options: ExportOptions,
  unstored: readonly UnstoredGroup[],
): AsyncGenerator<Uint8Array> {
  const { spaceSource, ...named } = options;
  checkOptions("exportGroups", named, ["prefix", "id", "resume", "history", "withoutChapters", "onProgress", "signal"]);
  const { resume, onProgress, signal } = options;
  let index = resume?.blocks ?? 0;
  let bytes = resume?.bytes ?? HEADER_BYTES;
  const spaces =
    (options.prefix ?? options.id) === undefined ? await spacesToExport(storage, options, spaceSource) : [];
  // The header waits for the first page, so the moment is fixed, and an unreadable storage fails, before any output.
  const header = resume === undefined ? [encodeHeader()] : [];
  for await (const page of exportContents(storage, options, unstored)) {
    yield* header.splice(0);
    for (const contents of page) {
      if (resume?.after !== undefined && contents.key <= resume.after) continue;
      throwIfAborted(signal);
      const chunk = await encodeBlock(await blockOf(contents), index++);
      bytes += chunk.length;
      yield chunk;
      onProgress?.({ groups: index, bytes });
    }
  }
  yield* header;
  const groups = index;
  for await (const block of spaceBlocks(spaces)) {
    const chunk = await encodeBlock(block, index++);
    yield chunk;
    onProgress?.({ groups, bytes: (bytes += chunk.length) });
  }
  yield await encodeBlock({ kind: "end", blocks: index }, index);
}

async function blockOf({ key, group, hasHistory }: GroupContents): Promise<Block> {
  const { meta, degraded, newest: snapshot, records } = group;
  if (meta.epoch % 2 === 0) return { kind: "deleted", key, meta };
  if (hasHistory) return await historyBlock(key, group);
  const first = records[0];
  return {
    kind: "group",
    key,
    meta,
    degraded,
    // Deflate, because every runtime reads it.
    body: snapshot && (await packBody(snapshot.body, CODEC_DEFLATE)),
    repeated: snapshot && first ? snapshot.journalPosition - first.position : 0,
    records,
  };
}

/**
 * Finds the end of the last complete block of an interrupted export. Throws `CORRUPT` if the bytes are not an export,
 * and `INVALID_OPTIONS` if the export is complete.
 */
export async function resumeExport(chunks: AsyncIterable<Uint8Array>): Promise<ExportResume> {
  await using input = new ChunkReader(chunks);
  await readHeader(input);
  let resume: ExportResume = { bytes: HEADER_BYTES, blocks: 0, after: undefined };
  for (;;) {
    const read = await readBlock(input, resume.blocks).catch(noDamage);
    // The spaces are exported again as a whole.
    if (read === undefined || read.block.kind === "space") return resume;
    if (read.block.kind === "end") throw new StorageError("INVALID_OPTIONS", "this export is complete");
    resume = { bytes: resume.bytes + read.bytes, blocks: resume.blocks + 1, after: read.block.key };
  }
}

function noDamage(error: unknown): undefined {
  if (!(error instanceof StorageError) || error.code !== "CORRUPT") throw error;
}

interface ReadBlock {
  readonly block: Block;
  readonly bytes: number;
}

/**
 * Blocks of a stream that is cut into chunks anyhow. Fails with `CORRUPT` where it is damaged, ends too early, or goes on
 * behind its end. The stream is closed then, too.
 */
export async function* readBlocks(
  chunks: AsyncIterable<Uint8Array>,
  tell?: (bytes: number) => void,
): AsyncGenerator<Block> {
  await using input = new ChunkReader(chunks);
  await readHeader(input);
  for (let index = 0; ; index++) {
    const read = await readBlock(input, index);
    if (read.block.kind === "end") await checkEnd(input, read.block.blocks, index);
    tell?.(read.bytes);
    yield read.block;
    if (read.block.kind === "end") return;
  }
}

async function readHeader(input: ChunkReader): Promise<void> {
  checkHeader((await input.take(HEADER_BYTES)) ?? new Uint8Array(0));
}

async function readBlock(input: ChunkReader, index: number): Promise<ReadBlock> {
  const head = await input.take(LENGTH_BYTES);
  const length = head && new DataView(head.buffer, head.byteOffset).getUint32(0, true);
  if (length !== undefined && length > BLOCK_BYTES_MAX) throw new StorageError("CORRUPT", `a block of ${length} bytes`);
  const body = length === undefined ? undefined : await input.take(length);
  if (body === undefined) throw new StorageError("CORRUPT", `the export ends within block ${index}`);
  return { block: decodeBlock(body, index), bytes: LENGTH_BYTES + body.length };
}

async function checkEnd(input: ChunkReader, blocks: number, found: number): Promise<void> {
  if (blocks !== found) throw new StorageError("CORRUPT", `the export has ${found} blocks instead of ${blocks}`);
  if ((await input.take(1)) !== undefined)
    throw new StorageError(
      "CORRUPT",
      "something follows the end of the export, perhaps messages; export again without `2>&1`",
    );
}

class ChunkReader implements AsyncDisposable {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #waiting: Uint8Array[] = [];
  #length = 0;

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#chunks.return?.();
  }

  /** The next `length` bytes; undefined when there are not so many. */
  async take(length: number): Promise<Uint8Array | undefined> {
    while (this.#length < length) {
      const next = await this.#chunks.next();
      if (next.done === true) return undefined;
      this.#waiting.push(next.value);
      this.#length += next.value.length;
    }
    const joined = this.#waiting.length === 1 ? (this.#waiting[0] as Uint8Array) : concat(this.#waiting, this.#length);
    this.#length -= length;
    this.#waiting = [joined.subarray(length)];
    return joined.subarray(0, length);
  }
}
