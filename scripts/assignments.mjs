// Finds the assignments that replace a method of one of the project's own classes or interfaces.
import { readFileSync, readdirSync } from "node:fs";
import { join, relative } from "node:path";
import { Visitor, parseSync } from "oxc-parser";
import { SyntaxKind } from "typescript/ast";
import { API } from "typescript/sync";

const METHODS = new Set([SyntaxKind.MethodDeclaration, SyntaxKind.MethodSignature]);
const SETTERS = new Set(["Object.assign", "Object.defineProperty", "Reflect.set"]);

/** The `tsconfig.json` of each package, which leaves out its tests. */
export function packageProjects(root) {
  return readdirSync(join(root, "packages")).map((name) => join(root, "packages", name, "tsconfig.json"));
}

/**
 * Each such assignment in the files of some projects, as `file: target`. The compiler tells a method from a field that is declared to
 * hold a callback, and from a method of a library. Both of those may be assigned. It finds only a name that is written at the
 * assignment, on a variable or property without a cast.
 */
export function replacedMethods(root, projects) {
  const api = new API({ cwd: root });
  try {
    return api
      .createSnapshot({ openProjects: projects })
      .getProjects()
      .flatMap(({ parsedCommandLine, checker }) =>
        parsedCommandLine.fileNames.flatMap((file) =>
          targetsOf(readFileSync(file, "utf8"))
            .filter((target) => isOwnMethod(symbolOf(checker, file, target)))
            .map(({ code }) => `${relative(root, file).replaceAll("\\", "/")}: ${code}`),
        ),
      );
  } finally {
    api.close();
  }
}

/** The properties that a source sets by name, except those of `this`. */
function targetsOf(source) {
  const targets = [];
  const textOf = ({ start, end }) => source.slice(start, end);
  const add = (object, key, isMember = false) => {
    const name = key?.name ?? key?.value;
    if (typeof name === "string" && object.type !== "ThisExpression")
      targets.push({ object, key, name, isMember, code: `${textOf(object)}.${name}` });
  };
  const literal = (key) => (key?.type === "Literal" ? key : undefined);
  const assigned = (left) => {
    if (left?.type === "MemberExpression")
      add(left.object, left.computed ? literal(left.property) : left.property, !left.computed);
    for (const part of left?.elements ?? left?.properties ?? []) assigned(part?.value ?? part);
  };
  new Visitor({
    AssignmentExpression: ({ left }) => assigned(left),
    CallExpression({ callee, arguments: [object, ...rest] }) {
      if (!SETTERS.has(textOf(callee))) return;
      if (callee.property.name !== "assign") return add(object, literal(rest[0]));
      for (const { key, computed } of rest.flatMap(({ properties }) => properties ?? []))
        add(object, computed ? literal(key) : key);
    },
  }).visit(parseSync("source.ts", source).program);
  return targets;
}

function symbolOf(checker, file, { object, key, name, isMember }) {
  if (isMember) return checker.getSymbolAtPosition(file, key.start);
  const type = checker.getTypeAtPosition(file, (object.property ?? object).start);
  return type && checker.getPropertyOfType(type, name);
}

function isOwnMethod(symbol) {
  return symbol?.declarations.some(({ kind, path }) => METHODS.has(kind) && !path.includes("/node_modules/")) === true;
}
