import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { parseExactJson } from "./exact-json.ts";

describe("parseExactJson", () => {
  test.each([
    "9007199254740991",
    "-9007199254740991",
    "9007199254740992",
    // What JavaScript writes for 2^60, and what C, Python and Java write for other doubles.
    "1152921504606847000",
    "1e+22",
    "0.10000000000000001",
    "1.15292150460684698E18",
    "5e-324",
    "1.7976931348623157e308",
    "1.10",
    "0e999",
    '"9007199254740993"',
    String.raw`["\\", "9007199254740993", "\"", "1e999\\\""]`,
    '{"9007199254740993": "1e999"}',
  ])("reads %s", (text) => {
    expect(parseExactJson(text)).toEqual(JSON.parse(text));
  });

  test.each([
    ["9007199254740993", "9007199254740992"],
    ["-9007199254740993", "-9007199254740992"],
    ["18446744073709551615", "18446744073709552000"],
    ["1152921504606846976", "1152921504606847000"],
    ["1234567890123456.789", "1234567890123456.8"],
    ["1e999", "Infinity"],
    ["1e-999", "0"],
  ])("refuses %s, which would become %s", (number, rounded) => {
    const message = `${number} would become ${rounded}; give it as`;
    for (const text of [number, `{"a": [1, "x\\"", ${number}]}`, `["\\\\",${number}]`]) {
      expect(() => parseExactJson(text)).toThrow(message);
    }
  });

  test("takes whatever JavaScript writes", async () => {
    await fc.assert(
      fc.property(fc.jsonValue(), fc.double({ noNaN: true, noDefaultInfinity: true }), (value, number) => {
        const text = JSON.stringify([value, number]);
        expect(parseExactJson(text)).toEqual(JSON.parse(text));
      }),
    );
  });

  test("refuses what is no JSON as JSON.parse does", () => {
    expect(() => parseExactJson("{'a': 1}")).toThrow(SyntaxError);
  });
});
