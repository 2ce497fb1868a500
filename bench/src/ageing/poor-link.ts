// Members and clients on the connections of a phone: throttled, or breaking again and again.
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { LineOptions } from "../peers/counting-proxy.ts";
import type { Figure } from "../replication/figure.ts";
import { type Quantity, figures, forEachSystem, timeUntil, waitFor } from "./measure.ts";
import { SLOW, type Stage } from "./stage.ts";
import type { Client, Document, Entry, Row } from "./system.ts";

const TILE_BYTES = 50_000;

/** Two devices. One of them is behind the poor line, and the other reaches the server directly. */
type Ends = readonly [writer: Client, reader: Client];

/** Writes random bytes, which do not compress, as one event. */
function putPhoto(document: Document, key: string, bytes: number): void {
  const tile = (n: number): Entry => [`${key} ${n}`, { bytes: new Uint8Array(randomBytes(TILE_BYTES)) }];
  document.put([...Array.from({ length: bytes / TILE_BYTES }, (_, n) => tile(n)), [key, { bytes }]]);
}

async function openBoth([writer, reader]: Ends, id: string): Promise<readonly [Document, Document]> {
  const [written, read] = [await writer.open(id), await reader.open(id)];
  written.put([["first", { n: 1 }]]);
  await waitFor("the first write", () => read.has("first"));
  return [written, read];
}

type Line = Awaited<ReturnType<Stage["client"]>>["line"];

/** A row that measures an upload and a download. */
function bothWays(quantity: Quantity, speed: LineOptions, measure: (ends: Ends, line: Line) => Promise<number>): Row {
  return async (select) => {
    const all: Figure[] = [];
    for (const way of ["upload", "download"]) {
      const results = await forEachSystem(select("coppice-table", "member-table"), async (stage) => {
        await stage.start();
        const [near, far] = [await stage.client(), await stage.client(speed)];
        return await measure(way === "upload" ? [far.client, near.client] : [near.client, far.client], far.line);
      });
      all.push(...figures({ ...quantity, name: `${quantity.name}, ${way}` }, results, (value) => value));
    }
    return all;
  };
}

export const breakingLink: Row = bothWays(
  { name: "3 MB, link cut after every 2 MB: bytes over those without cuts", unit: "x", goal: { max: 1.1 } },
  SLOW,
  async (ends, line) => {
    const transfer = async (id: string, cutBytes: number): Promise<number> => {
      const [written, read] = await openBoth(ends, id);
      line.reset();
      putPhoto(written, "photo", 3e6);
      let cutAt = cutBytes;
      const ms = await timeUntil(() => {
        if (line.bytes < cutAt) return read.has("photo");
        cutAt += cutBytes;
        line.cut();
        return false;
      }, 60_000);
      // A second copy of the write would follow now.
      await line.quiet(500, 10_000);
      return ms === Infinity ? ms : line.bytes;
    };
    const steady = await transfer("steady", Infinity);
    return (await transfer("breaking", 2e6)) / steady;
  },
);

export const throttledLink: Row = bothWays(
  { name: "300 kB at 80 kbit/s: time over the line's own 30 s", unit: "x", goal: { max: 1.3 } },
  { ...SLOW, mbitPerSecond: 0.08 },
  async (ends) => {
    const [written, read] = await openBoth(ends, "photos");
    putPhoto(written, "photo", 300_000);
    return (await timeUntil(() => read.has("photo"), 90_000)) / 30_000;
  },
);

export const writeBeside: Row = bothWays(
  { name: "the slowest small write beside 3 MB at 1 Mbit/s", unit: "ms", goal: { max: 2000 } },
  { ...SLOW, mbitPerSecond: 1 },
  async (ends) => {
    const [[photos, album], [notes, copy]] = [await openBoth(ends, "photos"), await openBoth(ends, "notes")];
    putPhoto(photos, "photo", 3e6);
    let slowestMs = 0;
    for (let n = 0; n < 100 && !album.has("photo"); n++) {
      await sleep(500);
      notes.put([[`note ${n}`, { n }]]);
      slowestMs = Math.max(slowestMs, await timeUntil(() => copy.has(`note ${n}`), 60_000));
    }
    return album.has("photo") ? slowestMs : Infinity;
  },
);
