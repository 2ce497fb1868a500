import { expect, it } from "vitest";
import { unfoldDeclarations } from "./unfold-declarations.mjs";

const run = async (code) => (await import(`data:text/javascript,${encodeURIComponent(code)}`)).default;

it.for([
  "const [a, b] = [1, (2, 3)]; export default [a, b];",
  "let n = 0; let [a, b] = [\n  n++, // é 😀\n  n++,\n], c = n; export default [a, b, c];",
  "const [a, b] = [() => { const [c, d] = [1, 2]; return c + d; }, [4]]; export default [a(), b];",
])("unfolds, and keeps the result and the lines: %s", async (code) => {
  const unfolded = await unfoldDeclarations(code, "a.js");
  expect(unfolded).not.toContain("] = [");
  expect(await run(unfolded)).toEqual(await run(code));
  expect(unfolded.split("\n")).toHaveLength(code.split("\n").length);
});

it.for([
  "let a = 1, b = 2; [a, b] = [b, a];",
  "var a = 1; var [a, b] = [2, a];",
  "const [a = 1, b] = [undefined, 2];",
  "const [a, ...b] = [1, 2];",
  "const [a, b] = [...[1, 2], 3];",
  "const [, a] = [1, 2];",
  "const [a] = [1, 2];",
])("leaves alone what would change its meaning: %s", async (code) => {
  expect(await unfoldDeclarations(code, "a.js")).toBe(code);
});
