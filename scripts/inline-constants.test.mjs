import { expect, it } from "vitest";
import { inlineConstants, rewrite } from "./inline-constants.mjs";

const run = async (code) => (await import(`data:text/javascript,${encodeURIComponent(code)}`)).default;

it.for([
  "const A = 2 ** 31 - 1; export default [A * 2, -A, 1 - A, A.toString(16)];",
  "const A = -1; const B = A * 3; export default [A ** 2, 1 - B, `${B}`];",
  'const A = "é\\0"; export default { text: `😀${A}`, A: A.length, b: { A: 1 }.A, c: { "é\\0": 2 }[A] };',
  "const A = 3; export default ((a = A) => { switch (a) { case A: return A; } })();",
])("inlines, and keeps the result: %s", async (code) => {
  const inlined = await inlineConstants(code, "a.js");
  expect(inlined.split("export default")[1]).not.toMatch(/(?<!\.)\b[AB]\b(?!: [1("])/);
  expect(await run(inlined)).toEqual(await run(code));
  expect(await inlineConstants(inlined, "a.js")).toBe(inlined);
});

it.for([
  "const A = 1; export default [A, ((A) => A)(2)];",
  "const A = 1; export default [A, (({ a: A }) => A)({ a: 2 })];",
  "const A = 1; export default [A, (([A = 2]) => A)([])];",
  "const A = 1; export default [A, { A }];",
  "const A = 1; export { A }; export default A;",
  "const A = []; const B = /a/g; const C = 1 / 0; const D = -0; export default [A, B, C, D];",
])("leaves alone what is shadowed, exported or no plain value: %s", async (code) => {
  expect(await inlineConstants(code, "a.js")).toBe(code);
});

it("keeps the lines and the columns for the source map", async () => {
  const code = "const BYTES_MAX = 64;\nexport default (bytes) => bytes > BYTES_MAX && bytes;\n";
  expect(await inlineConstants(code, "a.js")).toBe(code.replace("> BYTES_MAX", "> (64)     "));
});

it("inlines a list of constants in one run, so that a first build is as small as a later one", async () => {
  const rewritten = await rewrite("const [A, B] = [1, 2];\nexport default A + B;\n", "a.js");
  expect(rewritten).toContain("export default (1) + (2);");
  expect(await rewrite(rewritten, "a.js")).toBe(rewritten);
});
