import { dirname } from "node:path";
import { expect, test } from "vitest";
import { findCycle, objection, readImports, specifiersOf } from "./imports.mjs";

const imports = readImports(dirname(import.meta.dirname));

test("every import of the source follows the table of layers", () => {
  const found = [...imports].flatMap(([file, specifiers]) =>
    specifiers.flatMap((specifier) => {
      const reason = objection(file, specifier);
      return reason === undefined ? [] : `${file} imports ${specifier}: ${reason}`;
    }),
  );
  expect(found).toEqual([]);
  expect(imports.get("replication/src/create-node.ts")).toContain("./member/node.ts");
});

test.each([
  ["replication/src/node/a.ts", "../tabs/holder.ts", "node may not import tabs"],
  ["replication/src/node/a.ts", "../member/node.ts", "node may not import member"],
  ["replication/src/node/a.ts", "../create-node.ts", "node may not import create-node.ts"],
  ["replication/src/client/a.ts", "../member/node.ts", "client may not import member"],
  ["replication/src/access/a.ts", "../node/driver.ts", "access may not import node"],
  ["replication/src/access/a.ts", "../tabs/holder.ts", "access may not import tabs"],
  ["replication/src/websocket/a.ts", "../tabs/holder.ts", "websocket may not import tabs"],
  ["replication/src/libp2p/pairing/a.ts", "../../core/limits.ts", "libp2p may not import core"],
  ["replication/src/core/sync/a.ts", "../lifecycle/group-table.ts", "core/sync may not import core/lifecycle"],
  ["replication/src/core/sync/a.ts", "../core.ts", "core/sync may not import core/core.ts"],
  ["replication/src/client/protocol/writes/a.ts", "../../../serving/gate.ts", "client/protocol may not import serving"],
  ["replication/src/serving/a.ts", "../client/protocol/link.ts", "serving may not import client/protocol"],
  ["replication/src/core/core.ts", "../client/protocol/link.ts", "core/core.ts may not import client/protocol"],
  ["replication/src/core/group/a.ts", "../../client/rebase/rebase.ts", "core/group may not import client/rebase"],
  ["replication/src/core/member-protocol.ts", "../serving/gate.ts", "core/member-protocol.ts may not import serving"],
  ["replication/src/core/a.ts", "../access/permissions/rules.ts", "core may not import access/permissions"],
  ["replication/src/client/protocol/a.ts", "../client-role.ts", "client/protocol may not import client"],
  ["replication/src/error.ts", "./node/driver.ts", ". may not import node"],
  ["replication/src/unlisted/a.ts", "../error.ts", "the folder of unlisted/a.ts is not in scripts/layers.mjs"],
  ["server/src/doctor/a.ts", "../cli/output.ts", "doctor may not import cli"],
  ["server/src/http/server/a.ts", "../gateway.ts", "http/server may not import http"],
  ["storage/src/store/a.ts", "@coppice/replication", "storage may not import the package replication"],
  ["storage/src/store/a.test.ts", "coppice/level", "storage may not import the package server"],
  ["storage/src/store/a.ts", "../testing/index.ts", "only tests may import this"],
  ["crdt/src/testing/a.ts", "vitest", "only tests may import this"],
])("%s may not import %s", (file, specifier, reason) => {
  expect(objection(file, specifier)).toBe(reason);
});

test("type imports, exports and dynamic imports count", () => {
  const source = 'import type { A } from "a"; export type { B } from "b"; export * from "c"; await import("d");';
  expect(specifiersOf(source)).toEqual(["a", "b", "c", "d"]);
});

test("the node and its roles have no import cycle, types included", () => {
  const isOfNode = (file) => /^replication\/src\/(node\/|client\/|member\/|tabs\/|create-)/.test(file);
  expect(findCycle(imports, isOfNode)).toBeUndefined();
  const withCycle = new Map(imports).set("replication/src/node/driver.ts", ["./base-node.ts"]);
  expect(findCycle(withCycle, isOfNode)).toContain("replication/src/node/driver.ts");
});
