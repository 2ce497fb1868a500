import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNode } from "@coppice/replication";
import { expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { type BadLine, defineTable, importJsonl, openTable } from "../index.ts";

const messages = defineTable({
  name: "messages",
  key: ["session", "seq"],
  partitionBy: "session",
  schema: z.object({ session: z.string(), seq: z.int(), text: z.string() }),
});

test("each file of a directory becomes a partition, once or anew", async () => {
  await using node = await createNode({});
  const folder = await mkdtemp(join(tmpdir(), "sessions-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, "s1.jsonl"), '{"text":"Hello"}\n{"txt":"?"}\n{"text":"Bye"}\n');
  await writeFile(join(folder, "s2.jsonl"), '{"text":"Good morning"}\n');
  await writeFile(join(folder, "notes.txt"), "none of them");
  const bad: BadLine[] = [];
  const shares: number[] = [];
  const importAll = async (overwrite?: boolean): Promise<unknown> =>
    await importJsonl(folder, {
      open: (session) => openTable(node, messages, { partition: session }),
      row: (line, { name, line: seq }) => ({ ...line, session: name, seq }),
      onBad: (line) => bad.push(line),
      onProgress: ({ bytes, size }) => shares.push(bytes / size),
      ...(overwrite !== undefined && { overwrite }),
    });
  expect(await importAll()).toEqual({ files: 2, skipped: 0, rows: 3, bad: 1, replaced: 0 });
  expect(bad).toEqual([{ file: "s1.jsonl", line: 2, reason: expect.stringContaining("at .text") as string }]);
  expect(shares.at(-1)).toBe(1);
  expect(shares).toEqual(shares.toSorted((a, b) => a - b));
  using all = await openTable(node, messages);
  expect(Array.from(all.rows(), ({ text }) => text)).toEqual(["Hello", "Bye", "Good morning"]);
  all.put({ session: "s1", seq: 9, text: "written since" });
  expect(await importAll(false)).toEqual({ files: 0, skipped: 2, rows: 0, bad: 0, replaced: 0 });
  expect(all.size).toBe(4);
  expect(await importAll(true)).toMatchObject({ files: 2, rows: 3 });
  expect(all.size).toBe(3);
});

test("an empty file empties its partition only with allowEmpty", async () => {
  await using node = await createNode({});
  const folder = await mkdtemp(join(tmpdir(), "sessions-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, "s1.jsonl"), "");
  const options = { open: (session: string) => openTable(node, messages, { partition: session }), onBad() {} };
  expect(await importJsonl(folder, options)).toMatchObject({ files: 1, rows: 0 });
  using all = await openTable(node, messages);
  all.put({ session: "s1", seq: 1, text: "Hello" });
  await expect(importJsonl(folder, options)).rejects.toThrow(/s1.jsonl.*allowEmpty/);
  expect(all.size).toBe(1);
  await importJsonl(folder, { ...options, allowEmpty: true });
  expect(all.size).toBe(0);
});

test("a directory that is none is named", async () => {
  const importing = importJsonl("/nowhere/at/all", { open: () => Promise.reject(new Error("?")), onBad: () => {} });
  await expect(importing).rejects.toThrow("/nowhere/at/all: does not exist");
});
