// Finds the assignments that replace a method of one of the project's own classes or interfaces.
import { readFileSync, readdirSync } from "node:fs";
import { join, relative } from "node:path";
import { Visitor, parseSync } from "oxc-parser";
import { API, SymbolFlags } from "typescript/unstable/sync";

/** The `tsconfig.json` of each package, which leaves out its tests. */
export function packageProjects(root) {
  return readdirSync(join(root, "packages")).map((name) => join(root, "packages", name, "tsconfig.json"));
}

/**
 * Each such assignment in the files of some projects, as `file: target`. The compiler tells a method from a field that is declared to
 * hold a callback, and from a method of a library. Both of those may be assigned.
 */
export function replacedMethods(root, projects) {
  const api = new API({ cwd: root });
  try {
    return api
      .updateSnapshot({ openProjects: projects })
      .getProjects()
      .flatMap(({ rootFiles, checker }) =>
        rootFiles.flatMap((file) => {
          const targets = targetsOf(readFileSync(file, "utf8"));
          const symbols = checker.getSymbolAtPosition(
            file,
            targets.map(({ position }) => position),
          );
          return targets.flatMap(({ code }, index) =>
            isOwnMethod(symbols[index]) ? `${relative(root, file).replaceAll("\\", "/")}: ${code}` : [],
          );
        }),
      );
  } finally {
    api.close();
  }
}

/** The named properties that a source assigns to, except those of `this`. */
function targetsOf(source) {
  const targets = [];
  const AssignmentExpression = ({ left }) => {
    if (left.type !== "MemberExpression" || left.computed || left.object.type === "ThisExpression") return;
    targets.push({ position: left.property.start, code: source.slice(left.start, left.end) });
  };
  new Visitor({ AssignmentExpression }).visit(parseSync("source.ts", source).program);
  return targets;
}

function isOwnMethod(symbol) {
  if (symbol === undefined || (symbol.flags & SymbolFlags.Method) === 0) return false;
  return symbol.declarations.some(({ path }) => !path.includes("/node_modules/"));
}
