import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { pathToFileURL } from "node:url";
import { expect, it, vi } from "vitest";
import { checkStorage } from "../maintenance/check.ts";
import { openStorage } from "../backends/registry/index.ts";

// Real processes run the built package: `npx tsc -b` first. KILL_ROUNDS=1000 makes a long run of it.
const ROUNDS = Number(process.env["KILL_ROUNDS"] ?? 4);
const DIST = join(import.meta.dirname, "..", "..", "dist");
const GROUPS = 5;

/**
 * Loads every group and prints how many events it has, then writes until it is killed, and prints each position that
 * was acknowledged. A line `fail …` is for the test to show.
 */
const WRITER = `
import { writeSync } from "node:fs";
import { VersionVector } from "@coppice/crdt";
import { createGroupStore } from "${pathToFileURL(join(DIST, "index.js")).href}";
import { resolveStorage } from "${pathToFileURL(join(DIST, "backends", "registry", "index.js")).href}";
const say = (...words) => writeSync(1, words.join(" ") + "\\n");
const store = createGroupStore(await resolveStorage(process.argv[1]), { onDamage: (d) => say("fail", JSON.stringify(d)) });
await store.open();
const text = (bytes) => Buffer.from(bytes).toString();
const meta = (id, n) => ({ id, type: "t", epoch: 1, vector: new VersionVector(), frontier: [], time: n, digest: [n, 0] });
const next = [];
for (let index = 0; index < ${GROUPS}; index++) {
  const id = ["g", index];
  const group = await store.load(id);
  let events = group?.snapshot?.journalPosition ?? 0;
  if (group?.snapshot && text(group.snapshot.body).trim() !== "state " + events) say("fail state", events);
  for (const record of group?.records ?? []) {
    if (record.position !== events || text(record.bytes).trim() !== "event " + events) say("fail event", events);
    events += record.count;
  }
  if (group === undefined) await store.commit({ created: [meta(id, 0)] }, { sync: true });
  say("loaded", index, events);
  next[index] = events;
}
const padding = " ".repeat(2000);
await Promise.all(next.map(async (_, index) => {
  const id = ["g", index];
  for (;;) {
    const position = next[index]++;
    const records = [{ id, epoch: 1, position, count: 1, bytes: Buffer.from("event " + position + padding) }];
    const at = position + 1;
    const snapshot = { ...meta(id, at), journalPosition: at, body: Buffer.from("state " + at + padding) };
    const snapshots = position % 7 === 6 ? [snapshot] : [];
    await store.commit({ records, snapshots }, { sync: position % 3 === 0 });
    say("written", index, at);
  }
}));
`;

/** Runs one writer until it is killed; `acknowledged` goes in and out. */
async function round(uri: string, acknowledged: number[], afterMs: number): Promise<void> {
  const child = spawn(process.execPath, ["--no-warnings", "--input-type=module", "-e", WRITER, uri], {
    cwd: import.meta.dirname,
    stdio: ["ignore", "pipe", "pipe"],
  });
  const failures: string[] = [];
  child.stderr.on("data", (text: Buffer) => failures.push(text.toString()));
  let written = 0;
  let killing: NodeJS.Timeout | undefined;
  const closed = once(child, "close");
  for await (const line of createInterface(child.stdout)) {
    const [word, index, count] = line.split(" ");
    if (word === "fail") failures.push(line);
    if (word === "loaded" && Number(count) < (acknowledged[Number(index)] ?? 0)) failures.push(`lost: ${line}`);
    if (word === "loaded" || word === "written") acknowledged[Number(index)] = Number(count);
    // Counted from some acknowledged writes: how long a process takes to get there says nothing.
    if (word === "written" && ++written >= 3 * GROUPS) killing ??= setTimeout(() => child.kill("SIGKILL"), afterMs);
  }
  const [, signal] = (await closed) as [number | null, string | null];
  expect(failures).toEqual([]);
  expect(signal).toBe("SIGKILL");
}

/** A PostgreSQL server for tests; `.ci/run` starts one. */
const server = process.env["COPPICE_POSTGRES"] ?? "";
const bucket = process.env["COPPICE_S3"] ?? "";
const schemes = ["level", "lmdb", "sqlite", ...(server === "" ? [] : ["postgres"]), ...(bucket === "" ? [] : ["s3"])];

function address(scheme: string, directory: string): string {
  if (scheme === "postgres") return `${server}?schema=kill_${process.pid}`;
  if (scheme !== "s3") return `${scheme}:${directory}`;
  vi.stubEnv("AWS_ACCESS_KEY_ID", "test").stubEnv("AWS_SECRET_ACCESS_KEY", "test-secret");
  const { origin, pathname } = new URL(bucket);
  return `s3:/${pathname}/kill-${process.pid}?endpoint=${origin}&commitMs=0&cache=${directory}`;
}

for (const scheme of schemes) {
  it.runIf(existsSync(DIST))(
    `${scheme}: a writer that is killed ${ROUNDS} times loses nothing that was acknowledged`,
    { tags: "deep", timeout: ROUNDS * 10_000 + 120_000 },
    async () => {
      const directory = await mkdtemp(join(tmpdir(), `coppice-kill-${scheme}-`));
      const uri = address(scheme, directory);
      const acknowledged: number[] = [];
      for (let index = 0; index < ROUNDS; index++) {
        await round(uri, acknowledged, (index * 37) % 120);
      }
      expect(acknowledged).toHaveLength(GROUPS);
      expect(Math.min(...acknowledged)).toBeGreaterThan(ROUNDS);
      {
        await using backend = await openStorage(uri);
        expect(await checkStorage(backend)).toMatchObject({ groups: GROUPS, damaged: 0 });
      }
      await rm(directory, { recursive: true });
    },
  );
}
