// Turns `const [a, b] = [x, y]` into `const a = x, b = y`. Minifiers keep the two arrays, which cost a page bytes and an allocation.
// Lines stay in place, as in `inline-constants.mjs`.

export async function unfoldDeclarations(code, file) {
  if (!/\] = \[/.test(code)) return code;
  // Not installed yet when `npm run setup` starts in a fresh clone.
  const { parseSync, Visitor } = await import("oxc-parser");
  const { program, errors } = parseSync(file, code, { sourceType: "module" });
  if (errors.length > 0) throw new Error(`${file}: ${errors[0].message}`);
  const edits = [];
  new Visitor({
    VariableDeclaration({ kind, declarations }) {
      // A value may read the former value of a `var`.
      if (kind !== "var") edits.push(...declarations.filter(isFolded).flatMap(editsOf));
    },
  }).visit(program);
  let unfolded = code;
  for (const { start, end, text } of edits.sort((a, b) => b.start - a.start))
    unfolded = unfolded.slice(0, start) + text + code.slice(start, end).replace(/[^\n]/g, "") + unfolded.slice(end);
  return unfolded;
}

/** Whether a list of plain names takes a list of as many single values. */
function isFolded({ id, init }) {
  if (id.type !== "ArrayPattern" || init?.type !== "ArrayExpression") return false;
  return (
    id.elements.length > 0 &&
    id.elements.length === init.elements.length &&
    id.elements.every((name) => name?.type === "Identifier") &&
    init.elements.every((value) => value !== null && value.type !== "SpreadElement")
  );
}

/** Replaces all that is not a value. */
function editsOf({ id, init }) {
  const values = init.elements;
  const names = values.map((value, index) => ({
    start: values[index - 1]?.end ?? id.start,
    end: value.start,
    text: `${index > 0 ? ", " : ""}${id.elements[index].name} = `,
  }));
  return [...names, { start: values.at(-1).end, end: init.end, text: "" }];
}
