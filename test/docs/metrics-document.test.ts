import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { type Metric, createNode, memoryStorage } from "coppice";
import { startGateway } from "coppice/http";

const root = join(import.meta.dirname, "../..");
const document = await readFile(join(root, "docs", "reference/metrics.md"), "utf8");

interface Row {
  readonly name: string;
  readonly kind: string;
  readonly labels: readonly string[];
}

function rows(text: string): Row[] {
  const lines = text.matchAll(/^\| `(coppice_\w+)` \| (\w+) \| ?(.*?) ?\| .+ \|$/gm);
  return [...lines].map(([, name = "", kind = "", labels = ""]) => ({
    name,
    kind,
    labels: [...labels.matchAll(/`(\w+)`/g)].map(([, label = ""]) => label),
  }));
}

const [ofNode = ""] = document.split("The HTTP server adds its own:");

test("docs/reference/metrics.md lists every figure of a node, with its kind and labels", async () => {
  await using node = await createNode({ types: [] });
  const told: Row[] = [];
  const add =
    (kind: string) =>
    ({ name, labels }: Metric): void =>
      void told.push({ name, kind, labels });
  node.exportMetrics({
    counter: add("counter"),
    gauge: add("gauge"),
    histogram: (metric) => {
      add("histogram")(metric);
      return () => {};
    },
  });
  expect(rows(ofNode)).toEqual(told);
});

test("docs/reference/metrics.md lists every figure of the server", async () => {
  await using node = await createNode({ storage: memoryStorage(), types: [] });
  await using gateway = await startGateway({ node, types: [], tokens: new Map([["secret", "read"]]) });
  const text = await (await fetch(`${gateway.url}/v1/metrics`, { headers: { authorization: "Bearer secret" } })).text();
  const served = [...text.matchAll(/^# TYPE (coppice_.*)$/gm)].map(([, figure]) => figure);
  expect(new Set(rows(document).map(({ name, kind }) => `${name} ${kind}`))).toEqual(new Set(served));
  // A 0 would mean that the certificate has ended, and that backups are overdue.
  expect(text).not.toMatch(/^coppice_(certificate|backup)/m);
});

test("the example of docs/reference/metrics.md prints what its comment says", async () => {
  const [, program = ""] = /^```ts\n(.*?)^```$/ms.exec(document) ?? [];
  const folder = join(import.meta.dirname, "../.tsbuild", `metrics-document-${process.pid}`);
  await mkdir(folder, { recursive: true });
  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  try {
    await writeFile(join(folder, "program.ts"), program);
    await import(join(folder, "program.ts"));
    expect(log.mock.calls).toEqual([[1]]);
  } finally {
    log.mockRestore();
    await rm(folder, { recursive: true });
  }
});
