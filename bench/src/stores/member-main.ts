// An embedded member of the build in a folder `bundle`. It fills a store with maps or reads one of them, and is then killed.
import assert from "node:assert/strict";
import { writeSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type * as Coppice from "coppice";
import type * as Level from "coppice/level";
import { callers } from "./rounds.ts";

const [bundle = "", data = "", task, count] = process.argv.slice(2);
const load = (file: string): Promise<unknown> => import(pathToFileURL(join(bundle, file)).href);
const { createNode, lwwMap } = (await load("index.js")) as typeof Coppice;
const { levelStorage } = (await load("level.js")) as typeof Level;
// The storage would load it while the clock runs.
createRequire(join(bundle, "level.js"))("level");

const type = lwwMap<number>();
const startedAt = performance.now();
const kept = task === "fill" && { snapshotIntervalMs: 3_600_000, idleGraceMs: 3_600_000 };
const node = await createNode({ types: [type], storage: levelStorage(data), ...kept });

async function write(index: number): Promise<void> {
  const replica = await node.open(["maps", index], type);
  await replica.mutate((map) => {
    for (let key = 0; key < 10; key++) map.set(`k${key}`, key);
  });
  replica.close();
}

if (task === "fill") {
  await callers(200, (calls) => calls < Number(count), write);
  await node.sync();
} else {
  const replica = await node.open(["maps", Number(count) / 2], type);
  assert.equal(
    replica.read((map) => map.get("k9")),
    9,
  );
}
writeSync(1, String(performance.now() - startedAt));
process.kill(process.pid, "SIGKILL");
