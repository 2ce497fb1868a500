import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { packageProjects, replacedMethods } from "./assignments.mjs";

test("no source replaces a method of another object of the project", () => {
  const root = dirname(import.meta.dirname);
  expect(replacedMethods(root, packageProjects(root)), "use an Extension, or declare a field for a callback").toEqual(
    [],
  );
});

test("methods of classes and interfaces count, unlike fields and the methods of libraries", () => {
  const root = mkdtempSync(join(tmpdir(), "coppice-assignments-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, "node_modules/library"), { recursive: true });
  writeFileSync(join(root, "node_modules/library/index.d.ts"), "export const socket: { close(): void };");
  writeFileSync(join(root, "tsconfig.json"), '{ "files": ["a.ts"] }');
  writeFileSync(
    join(root, "a.ts"),
    `// Positions still agree after “characters” outside ASCII: 🌳🌳🌳🌳🌳🌳🌳🌳.
    import { socket } from "library";
    class Table { onAdded?: () => void; size = 0; add(): void {} }
    declare const core: { table: Table; role: { greet?(): void } };
    const nothing = () => {};
    core.table.add = nothing;
    core.role.greet ??= () => {};
    core.table["add"] = nothing;
    [core.table.add] = [nothing];
    Object.assign(core.table, { add: nothing, size: 1 });
    Reflect.set(core.table, "add", nothing);
    const part: Pick<Table, "add"> = core.table;
    part.add = nothing;
    core.table.onAdded = nothing;
    core.table.size = 1;
    socket.close = nothing;`,
  );
  expect(replacedMethods(root, [join(root, "tsconfig.json")])).toEqual(
    ["core.table.add", "core.role.greet", ...Array(4).fill("core.table.add"), "part.add"].map(
      (target) => `a.ts: ${target}`,
    ),
  );
});
