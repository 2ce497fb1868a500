/**
 * Attachments of clients and paired devices: bytes on the line, memory, a write beside an upload, disk after a deletion, and
 * many small files. `bulk.ts` measures the speed of a large file.
 *
 * Run: `npm run bench -- attachments [--only SECTION,…] [--systems KIND,…] [--json FILE]`.
 */
import type { AttachmentRef } from "coppice/attachments";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { timeUntil, waitFor } from "./ageing/measure.ts";
import { KINDS, type Kind, Stage } from "./attachments/stage.ts";
import type { Figure } from "./replication/figure.ts";
import { SECTION_OPTIONS, choose, runSections } from "./replication/sections.ts";

type Row = readonly [name: string, value: number, unit: string, max?: number, note?: string];

/** The limit lets a kill fall into the middle of a transfer. */
const WIRED = { mbitPerSecond: 200, roundTripMs: 4 };

/** Runs a transfer of 100 MB, and kills the device after 40 MB and the hub after 60 MB. Resolves to the bytes on the line. */
async function withKills(stage: Stage, name: string, command: string, ref: AttachmentRef): Promise<number> {
  await waitFor("40 MB", () => stage.line.bytes > 40e6);
  await stage.kill(name);
  const done = (await stage.start(name)).ask(command, { ref });
  await waitFor("60 MB", () => stage.line.bytes > 60e6);
  await stage.kill("hub");
  await stage.start("hub");
  await done;
  await stage.line.quiet(1500);
  return stage.line.bytes;
}

async function line(kind: Kind): Promise<Row[]> {
  await using stage = new Stage(kind, WIRED);
  await stage.start("hub");
  const writer = await stage.start("writer");
  // The hub is off, so that the file is stored before the first kill.
  await stage.kill("hub");
  const ref = await writer.ask<AttachmentRef>("put", { path: stage.file(100) });
  await stage.start("hub");
  const up = await withKills(stage, "writer", "uploaded", ref);
  await stage.kill("writer");
  stage.line.reset();
  (await stage.start("reader")).ask("read", { ref }).catch(() => {});
  const down = await withKills(stage, "reader", "read", ref);
  const rows: Row[] = [
    ["upload of 100 MB with two kills: bytes on the line", up / ref.size, "x", 1.05],
    ["download of 100 MB with two kills: bytes on the line", down / ref.size, "x", 1.05],
  ];
  if (kind === "paired device") return rows;
  await stage.kill("reader");
  const visitor = await stage.start("visitor");
  await stage.line.quiet();
  stage.line.reset();
  await visitor.ask("read", { ref, start: 50e6, end: 50e6 + 10 });
  await stage.line.quiet();
  return [...rows, ["ten bytes from the middle", stage.line.bytes / 1000, "kB", 600]];
}

/** The peaks of the writer online, of a reader, of the writer offline, and of its next run, which uploads the queue. */
async function peaks(kind: Kind, megabytes: number): Promise<number[]> {
  await using stage = new Stage(kind, WIRED);
  const path = stage.file(megabytes);
  const found: number[] = [];
  const measure = async (name: string, run: (device: Awaited<ReturnType<Stage["start"]>>) => Promise<unknown>) => {
    const device = await stage.start(name, true);
    await run(device);
    found.push(await device.ask<number>("peakBytes"));
    await stage.kill(name);
  };
  let ref: AttachmentRef | undefined;
  await stage.start("hub");
  await measure("writer", async (writer) => writer.ask("uploaded", { ref: (ref = await writer.ask("put", { path })) }));
  await measure("reader", (reader) => reader.ask("read", { ref }));
  await stage.kill("hub");
  await measure("writer", async (writer) => (ref = await writer.ask("put", { path })));
  await stage.start("hub");
  await measure("writer", (writer) => writer.ask("uploaded", { ref }));
  return found;
}

async function memory(kind: Kind): Promise<Row[]> {
  const [small, large] = [await peaks(kind, 20), await peaks(kind, 200)];
  return ["upload", "download", "queued offline", "that queue after a kill"].map((name, index): Row => {
    const [less = 0, more = 0] = [small[index], large[index]];
    const note = `${kind}, ${Math.round(more / 1e6)} MB and ${Math.round(less / 1e6)} MB`;
    return [`${name}: peak live memory, 200 MB over 20 MB`, more / less, "x", 2, note];
  });
}

async function beside(kind: Kind): Promise<Row[]> {
  await using stage = new Stage(kind, { mbitPerSecond: 2, roundTripMs: 80 });
  await stage.start("hub");
  const writer = await stage.start("writer");
  await writer.ask("write", { key: "first" });
  await writer.ask("put", { path: stage.file(100) });
  let slowestMs = 0;
  for (let n = 0; n < 20; n++) {
    slowestMs = Math.max(slowestMs, await writer.ask<number>("write", { key: `note ${n}` }));
    await sleep(500);
  }
  return [["the slowest of 20 small writes beside 100 MB at 2 Mbit/s", slowestMs / 1000, "s", 3]];
}

async function disk(kind: Kind): Promise<Row[]> {
  await using stage = new Stage(kind);
  await stage.start("hub");
  const [writer, reader] = [await stage.start("writer"), await stage.start("reader")];
  const ref = await writer.ask<AttachmentRef>("put", { path: stage.file(100) });
  await writer.ask("uploaded", { ref });
  await reader.ask("read", { ref });
  await writer.ask("delete", { ref });
  const fullest = (): number =>
    Math.max(...["hub", "writer", "reader"].map((name) => stage.diskBytes(name))) / ref.size;
  const ms = await timeUntil(() => fullest() < 0.2, 150_000);
  return [["the fullest disk after deleting 100 MB", fullest(), "x", 0.2, `${kind}, after ${Math.round(ms / 1000)} s`]];
}

async function small(kind: Kind): Promise<Row[]> {
  // `bulk` measures paired devices. The other kinds also erase their copies.
  if (kind === "paired device") return [];
  await using stage = new Stage(kind);
  const nodes = [await stage.start("hub"), await stage.start("writer")] as const;
  const written = async (): Promise<number> =>
    (await nodes[0].ask<number>("writtenBytes")) + (await nodes[1].ask<number>("writtenBytes"));
  const [count, bytes, before, startMs] = [1000, 20_000, await written(), performance.now()];
  await nodes[1].ask("putMany", { count, bytes });
  const seconds = (performance.now() - startMs) / 1000;
  // The proofs and the erasing write too. The index stays.
  for (let second = 0; (await nodes[1].ask<number>("heldGroups")) > 1; second++) {
    if (second > 600) throw new Error("the writer has not erased its copies");
    await sleep(1000);
  }
  return [
    ["storing and uploading 1 000 files of 20 kB", seconds, "s"],
    ["the disk writes of both nodes for those", ((await written()) - before) / (count * bytes), "x"],
  ];
}

const commandLine = parseArgs({ options: { ...SECTION_OPTIONS, systems: { type: "string" } }, allowPositionals: true });
const kinds = choose("kind", commandLine.values.systems?.split(",") ?? KINDS, KINDS);

async function forEachKind(measure: (kind: Kind) => Promise<Row[]>): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const kind of kinds)
    for (const [name, value, unit, max, note] of await measure(kind)) {
      const goal = max === undefined ? {} : { goal: { text: `<= ${max} ${unit}`, isMet: value <= max } };
      figures.push({ name, value, unit, measures: `node: ${kind}`, ...goal, ...(note !== undefined && { note }) });
    }
  return figures;
}

const sections = Object.entries({ line, memory, beside, disk, small });
await runSections(new Map(sections.map(([name, measure]) => [name, () => forEachKind(measure)])), commandLine);
