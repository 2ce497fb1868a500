import { expect, test } from "vitest";
import { trimModule } from "./trim.mjs";

test("comments go, and indentation becomes tabs", async () => {
  const code = "/**\n * Größe 🌳\n */\nclass A {\n    /** One. */\n    // Two.\n    a = `\n    `;\n}\n";
  expect(await trimModule(code, "a.js")).toBe("class A {\n\ta = `\n    `;\n}\n");
});

test.each([
  "f(`\n    a ${1}\n/** text */\n    `);\n",
  'f("a\\\n    b");\n',
  "f(`\n// text\n`);\n",
  "/** One. */ f(); /* Two. */\n",
  "/** @__NO_SIDE_EFFECTS__ */\nfunction f() {}\n",
  "/* @__PURE__ */ f(import(/* webpackIgnore: true */ name));\n",
])("strings, code and hints for bundlers stay: %j", async (code) => {
  expect(await trimModule(code, "a.js")).toBe(code);
});
