/** Reads what a module exports and needs at run time. Types are ignored: the kit's part `programs` checks them. */
import { readFileSync } from "node:fs";
import { parseSync, Visitor } from "oxc-parser";

/** Stands for every name of a module, as in `import * as`, `export *` and `import()`. */
export const ALL = "*";
/** Stands for no name: the module is only loaded. */
export const NONE = "";

const nameOf = ({ kind, name }) => (kind === "Default" ? "default" : (name ?? ALL));
const isValue = ({ isType }) => !isType;
const modules = new Map();

/** Returns each export as `{ as, from, name }`. The module's own values have no `from`. */
export function exportsOf(file) {
  return parse(file)
    .module.staticExports.flatMap(({ entries }) => entries.filter(isValue))
    .map(({ exportName, moduleRequest, importName, localName }) => ({
      as: nameOf(exportName),
      from: moduleRequest?.value,
      name: nameOf(moduleRequest === null ? localName : importName),
    }));
}

/**
 * Returns the `imports` (`{ from, name }`), `strings` and `text` of the code that can run when one export is used. Other functions
 * and classes are ignored, because a support file often has helpers for public and for internal tests.
 */
export function needsOf(file, exported) {
  if (!modules.has(file)) modules.set(file, readModule(file));
  const { exports, staticImports, statements } = modules.get(file);
  const chosen = exports.filter(({ as }) => exported === ALL || as === exported || as === ALL);
  const used = new Set(statements.filter(({ declares }) => !declares || chosen.some(({ name }) => name === declares)));
  for (const { words } of used) for (const other of statements) if (words.has(other.declares)) used.add(other);
  const code = [...used];

  const imports = [...chosen.filter(({ from }) => from !== undefined), ...code.flatMap(({ loads }) => loads)];
  for (const { moduleRequest, entries } of staticImports) {
    const from = moduleRequest.value;
    if (entries.length === 0) imports.push({ from, name: ALL });
    for (const { importName, localName } of entries.filter(isValue))
      imports.push({ from, name: code.some(({ words }) => words.has(localName.value)) ? nameOf(importName) : NONE });
  }
  return { imports, strings: code.flatMap(({ strings }) => strings), text: code.map(({ text }) => text).join("\n") };
}

function parse(file, text = readFileSync(file, "utf8")) {
  const result = parseSync(file, text);
  if (result.errors.length > 0) throw new Error(`${file} cannot be parsed: ${result.errors[0].message}`);
  return result;
}

function readModule(file) {
  const text = readFileSync(file, "utf8");
  const { module, program } = parse(file, text);
  const statements = program.body.filter(({ source }) => !source).map((node) => readStatement(node, text));
  return { exports: exportsOf(file), staticImports: module.staticImports, statements };
}

function readStatement(node, text) {
  const found = { words: new Set(), strings: [], loads: [], text: text.slice(node.start, node.end) };
  new Visitor({
    Identifier: ({ name }) => found.words.add(name),
    Literal: ({ value }) => found.strings.push(String(value)),
    TemplateElement: ({ value }) => found.strings.push(value.raw),
    ImportExpression({ source }) {
      if (source.type === "Literal") found.loads.push({ from: source.value, name: ALL });
    },
  }).visit({ type: "Program", body: [node] });
  const { id, superClass } = node.declaration ?? node;
  // A base class is needed as soon as the module loads.
  return { ...found, declares: superClass ? undefined : id?.name };
}
