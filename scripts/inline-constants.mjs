// Writes the values of a module's own constants where it uses them. Vite does so only for exported constants: it makes variables of
// the others, and a page would download a name and a declaration for each. Lines stay in place, so the source maps remain valid.
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { publishedPackages } from "./manifest.mjs";
import { unfoldDeclarations } from "./unfold-declarations.mjs";

/** A longer value is smaller behind its name, unless it is used once. */
const REPEATED_CHARS_MAX = 12;

/** The places where a name is certain to be read, as `parent.field`. */
const READS = new Set(
  `ArrayExpression.elements ArrowFunctionExpression.body AssignmentExpression.right AssignmentPattern.right BinaryExpression.left
  BinaryExpression.right CallExpression.arguments ConditionalExpression.alternate ConditionalExpression.consequent
  ConditionalExpression.test LogicalExpression.left LogicalExpression.right MemberExpression.object MemberExpression.property
  NewExpression.arguments Property.value PropertyDefinition.value ReturnStatement.argument SwitchCase.test TemplateLiteral.expressions
  UnaryExpression.argument VariableDeclarator.init`.split(/\s+/),
);

const ARITHMETIC = {
  "+": (a, b) => a + b,
  "-": (a, b) => a - b,
  "*": (a, b) => a * b,
  "/": (a, b) => a / b,
  "**": (a, b) => a ** b,
  "<<": (a, b) => a << b,
};

/** Rewrites the built packages below a folder. A second run changes nothing. */
export async function inlinePackages(root) {
  for (const { folder } of publishedPackages()) {
    const dist = join(root, folder, "dist");
    for (const name of existsSync(dist) ? readdirSync(dist, { recursive: true, encoding: "utf8" }) : []) {
      if (!name.endsWith(".js")) continue;
      const code = readFileSync(join(dist, name), "utf8");
      const inlined = await rewrite(code, name);
      if (inlined !== code) writeFileSync(join(dist, name), inlined);
    }
  }
}

/** Unfolds first, because `const [A, B] = [1, 2]` declares constants too. */
export async function rewrite(code, file) {
  return await inlineConstants(await unfoldDeclarations(code, file), file);
}

/** The declarations stay, for people who read the module. Bundlers drop them. */
export async function inlineConstants(code, file) {
  if (!/^const [A-Z]/m.test(code)) return code;
  // Not installed yet when `npm run setup` starts in a fresh clone.
  const { parseSync } = await import("oxc-parser");
  const { program, errors } = parseSync(file, code, { sourceType: "module" });
  if (errors.length > 0) throw new Error(`${file}: ${errors[0].message}`);
  const constants = constantsOf(program, code);
  findUses(program, undefined, constants);
  const edits = [...constants.values()]
    .filter(({ isOnlyRead, uses, text }) => isOnlyRead && (uses.length === 1 || text.length <= REPEATED_CHARS_MAX))
    .flatMap(({ uses, text }) => uses.map(({ start, end }) => ({ start, end, text })))
    .sort((a, b) => b.start - a.start);
  let inlined = code;
  for (const { start, end, text } of edits)
    inlined = inlined.slice(0, start) + `(${text})`.padEnd(end - start) + inlined.slice(end);
  return inlined;
}

/** The module's constants that are numbers or strings, and are not declared with `export`. */
function constantsOf(program, code) {
  const constants = new Map();
  for (const statement of program.body) {
    if (statement.type !== "VariableDeclaration" || statement.kind !== "const") continue;
    for (const { id, init } of statement.declarations) {
      const value = id.type === "Identifier" ? valueOf(init, constants) : undefined;
      if (value === undefined || (typeof value === "number" && (!Number.isFinite(value) || Object.is(value, -0))))
        continue;
      const [written, computed] = [code.slice(init.start, init.end), JSON.stringify(value)];
      const text = /^[\d *+-]+$/.test(written) && written.length < computed.length + 3 ? written : computed;
      constants.set(id.name, { id, value, text, uses: [], isOnlyRead: true });
    }
  }
  return constants;
}

function valueOf(node, constants) {
  if (node.type === "Literal") return ["number", "string"].includes(typeof node.value) ? node.value : undefined;
  if (node.type === "Identifier") return constants.get(node.name)?.value;
  if (node.type === "ParenthesizedExpression") return valueOf(node.expression, constants);
  if (node.type === "UnaryExpression" && node.operator === "-") {
    const value = valueOf(node.argument, constants);
    return typeof value === "number" ? -value : undefined;
  }
  if (node.type !== "BinaryExpression") return undefined;
  const [left, right] = [valueOf(node.left, constants), valueOf(node.right, constants)];
  return typeof left === "number" && typeof right === "number" ? ARITHMETIC[node.operator]?.(left, right) : undefined;
}

/** A name in any other place may be declared again in an inner scope, so its constant is left alone. */
function findUses(parent, grandparent, constants) {
  for (const [field, children] of Object.entries(parent)) {
    for (const node of Array.isArray(children) ? children : [children]) {
      if (typeof node?.type !== "string") continue;
      findUses(node, parent, constants);
      const constant = node.type === "Identifier" ? constants.get(node.name) : undefined;
      const isPropertyName = (field === "key" || field === "property") && !parent.computed;
      if (constant === undefined || node === constant.id || isPropertyName) continue;
      const isRead = READS.has(`${parent.type}.${field}`) && !parent.shorthand;
      if (isRead && !(field === "value" && grandparent.type === "ObjectPattern")) constant.uses.push(node);
      else constant.isOnlyRead = false;
    }
  }
}
