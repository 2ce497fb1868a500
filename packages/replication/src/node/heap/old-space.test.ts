/** @module-tag deep */
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";

const MODULE = new URL("../../../dist/node/heap/old-space.js", import.meta.url).href;
const PRINT = `import("${MODULE}").then((module) => console.log(String(module.oldSpaceBytes() / 2 ** 20)))`;
const IN_WORKER = `new worker_threads.Worker(${JSON.stringify(PRINT)}, { eval: true, resourceLimits: { maxOldGenerationSizeMb: 50 } })`;

test.each([
  [["--max-old-space-size=80"], "--max-old-space-size=200", PRINT, 80],
  [["--max-heap-size=128"], "", PRINT, 125],
  [["--max_heap_size=128"], "--max-semi-space-size=10", PRINT, 80],
  [["--max-heap-size=128", "--max-semi-space-size=16"], "", IN_WORKER, 80],
  [[], "", IN_WORKER, 50],
])("case %#: the old generation under %j and NODE_OPTIONS=%s", (flags, options, code, mebibytes) => {
  const env = { ...process.env, NODE_OPTIONS: options };
  expect(Number(execFileSync(process.execPath, [...flags, "-e", code], { env }))).toBe(mebibytes);
});
