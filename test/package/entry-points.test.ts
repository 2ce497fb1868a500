import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");

const entryPoints = Object.keys((JSON.parse(read("package.json")) as { exports: object }).exports)
  .filter((path) => path !== "./package.json")
  .map((path) => `coppice${path.slice(1)}`);

/** The parts of Coppice import each other through these. A released entry point can never be removed, so add none. */
const INTERNAL = [
  "coppice/crdt",
  "coppice/crdt/exact-json",
  "coppice/crdt/realm",
  "coppice/crdt/testing",
  "coppice/crdt/yjs",
  "coppice/crdt/automerge",
  "coppice/storage",
  "coppice/storage/level",
  "coppice/storage/lmdb",
  "coppice/storage/sqlite",
  "coppice/storage/postgres",
  "coppice/storage/s3",
  "coppice/storage/fleet",
  "coppice/storage/private-file",
  "coppice/storage/registry",
  "coppice/storage/basics",
  "coppice/storage/dispose-symbols",
  "coppice/storage/testing",
  "coppice/replication",
  "coppice/replication/internal",
  "coppice/replication/libp2p",
  "coppice/replication/libp2p-own",
  "coppice/replication/admission",
  "coppice/replication/relay",
  "coppice/replication/websocket",
  "coppice/replication/http",
  "coppice/replication/tabs",
  "coppice/replication/testing",
  "coppice/collections/react",
];

test("the API reference lists every entry point but the internal ones, which do not grow", () => {
  const documented = read("docs/reference/api/README.md").match(/(?<=^\| \[)coppice[^\]]*/gm) ?? [];
  expect(entryPoints.toSorted()).toEqual([...documented, ...INTERNAL].toSorted());
  expect(INTERNAL).toHaveLength(29);
});
