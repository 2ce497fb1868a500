// @module-tag deep
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it } from "vitest";
import { seeds } from "../../../../../scripts/seeds.mjs";
import { runSchedule } from "./schedules.test-support.ts";
import { SharedLog } from "./shared-log.ts";

/** SCHEDULES=100000 makes a long run of it. */
const SCHEDULES = Number(process.env["SCHEDULES"] ?? 1000);

it(
  `loses nothing that was acknowledged under ${SCHEDULES} random schedules`,
  async () => {
    let acknowledged = 0;
    for (const seed of seeds(SCHEDULES)) acknowledged += await runSchedule(seed, SharedLog);
    expect(acknowledged).toBeGreaterThan(SCHEDULES);
  },
  60_000 + SCHEDULES * 20,
);

/** Each replaces a part of the built code that stands there once. */
const BUGS = [
  [
    "nobody looks whether the manifest still names the owner",
    "if (!(await this.#manifest.isOwnedBy(this.#epoch)))\n            throw this.#end();\n        this.#doubt",
    "this.#doubt",
  ],
  [
    "an owner takes over without naming itself",
    "this.#epoch = (found?.manifest.epoch ?? 0) + 1;",
    "this.#epoch = (found?.manifest.epoch ?? 1);",
  ],
  [
    "the owner looks at the manifest before it stores a segment",
    "async append(ops) {",
    `async append(ops) {
      const isOwner = await this.#manifest.isOwnedBy(this.#epoch);
      this.#manifest.isOwnedBy = () => delete this.#manifest.isOwnedBy && isOwner;`,
  ],
  [
    "a segment is deleted before the manifest lets go of it",
    "const rest = logs",
    "await this.#store.delete(logName(position.epoch, position.seq - 1)); const rest = logs",
  ],
  ["the former log is left open", "upto: range.upto ?? upto });", "...range });"],
  [
    "a write in doubt is taken for lost",
    "yield* this.#replayLogs(from);\n    }\n    /** Stores all",
    "this.#next++; this.#doubt = undefined; }\n /** Stores all",
  ],
  ["a checkpoint drops what came after it began", "from: position.seq } : range", "from: this.#next + 1 } : range"],
  ["a sweep does not look at the manifest", "!logs.some((range) => includes(range, position))", "true"],
] as const;

it.each(BUGS)("notices when %s", async (_, find, replace) => {
  const folder = await mkdtemp(join(tmpdir(), "coppice-planted-"));
  try {
    const dist = join(import.meta.dirname, "..", "..", "..", "dist", "backends", "s3");
    const code = await readFile(join(dist, "shared-log.js"), "utf8");
    expect(code.split(find)).toHaveLength(2);
    const planted = code
      .replace(find, () => replace)
      .replace(/\/\/# sourceMappingURL.*/, "")
      .replaceAll(/from "(\.[^"]+)"/g, (_all, path: string) => `from "${pathToFileURL(join(dist, path)).href}"`);
    const file = join(folder, "planted.mjs");
    await writeFile(file, planted);
    const { SharedLog: Planted } = (await import(pathToFileURL(file).href)) as { SharedLog: typeof SharedLog };
    const trials = async (): Promise<void> => {
      for (let seed = 1; seed <= 3000; seed++) await runSchedule(seed, Planted);
    };
    await expect(trials()).rejects.toThrow(/^seed \d+/);
  } finally {
    await rm(folder, { recursive: true });
  }
});
