import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { Daemon, temporaryDirectory } from "../daemon/daemon.test-support.ts";

const page = fileURLToPath(new URL("../../docs/reference/http.md", import.meta.url));

interface Example {
  readonly method: string;
  readonly path: string;
  readonly body: string;
  readonly answer: unknown;
}

/** The lines of a batch come in any order. */
function parse(path: string, text: string): unknown {
  return JSON.parse(path === "/v1/batch" ? `[${text.trim().split("\n").toSorted().join(",")}]` : text);
}

function examples(text: string): Example[] {
  const pairs = text.matchAll(/```http\n(\S+) (\S+)\n(.*?)```\n\n```json\n(.*?)```/gs);
  return [...pairs].map(([, method = "", path = "", body = "", answer = ""]) => {
    return { method, path, body, answer: parse(path, answer) };
  });
}

/** The actual answer with `…` where the page has it: within a text for anything, alone also for what is no text. */
function masked(actual: unknown, shown: unknown): unknown {
  if (shown === "…") return actual === undefined ? undefined : shown;
  if (typeof shown === "string" && typeof actual === "string") {
    const pattern = shown.replaceAll(/[\\^$.*+?()[\]{}|]/g, String.raw`\$&`).replaceAll("…", ".*");
    return new RegExp(`^${pattern}$`).test(actual) ? shown : actual;
  }
  if (Array.isArray(shown) && Array.isArray(actual)) {
    const open = shown.length > 1 && shown.at(-1) === "…";
    return open
      ? [...(masked(actual.slice(0, shown.length - 1), shown.slice(0, -1)) as unknown[]), "…"]
      : actual.map((item, index) => masked(item, shown[index]));
  }
  if (typeof shown !== "object" || shown === null || typeof actual !== "object" || actual === null) return actual;
  const fields = new Map(Object.entries(shown));
  return Object.fromEntries(Object.entries(actual).map(([key, item]) => [key, masked(item, fields.get(key))]));
}

test("every request of docs/reference/http.md gets the answer that stands there", { tags: "deep" }, async () => {
  const daemon = await Daemon.start(await temporaryDirectory());
  const token = (await readFile(daemon.ready.tokenFile ?? "", "utf8")).trim();
  const list = examples(await readFile(page, "utf8"));
  expect(list.length).toBeGreaterThan(10);
  for (const { method, path, body, answer } of list) {
    const response = await fetch(`${daemon.ready.url}${path}`, {
      method,
      headers: { authorization: `Bearer ${token}`, ...(body === "" ? {} : { "content-type": "application/json" }) },
      ...(body === "" ? {} : { body }),
    });
    const text = await response.text();
    const actual = text === "" ? null : parse(path, text);
    const request = `${method} ${path}`;
    expect({ request, answer: masked(actual, answer) }).toEqual({ request, answer });
  }
});

test("the retrying client of docs/reference/http.md reads its write", { tags: "deep" }, async () => {
  const { ready } = await Daemon.start(await temporaryDirectory());
  const [, program = ""] = /^```js\n(.*?)^```$/ms.exec(await readFile(page, "utf8")) ?? [];
  const env = { ...process.env, NODES: ready.url, TOKEN: (await readFile(ready.tokenFile ?? "", "utf8")).trim() };
  const args = ["--input-type=module", "-e", program];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname, env });
  expect(stdout).toBe("1\n");
});

test("docs/reference/http.md names every route", { tags: "deep" }, async () => {
  const daemon = await Daemon.start(await temporaryDirectory());
  const token = (await readFile(daemon.ready.tokenFile ?? "", "utf8")).trim();
  const headers = { authorization: `Bearer ${token}` };
  const response = await fetch(`${daemon.ready.url}/v1/openapi.json`, { headers });
  const { paths } = (await response.json()) as { paths: Record<string, Record<string, object>> };
  const text = await readFile(page, "utf8");
  const missing = Object.entries(paths).flatMap(([path, methods]) => {
    const shown = path.replaceAll(/\{\w+\}/g, String.raw`[\w%]+`).replaceAll(".", String.raw`\.`);
    return Object.keys(methods)
      .map((method) => `${method.toUpperCase()} ${shown}`)
      .filter((request) => !new RegExp(String.raw`${request}(?![/\w])`).test(text));
  });
  expect(missing).toEqual([]);
});
