import { expect, test } from "vitest";
import { formatCode, parseCode } from "./code.ts";
import { newLabel } from "./label.ts";

const fields = { id: "0123456789abcdef".repeat(2), name: "Küche ~~~ 🍳", label: newLabel("Bob") };
const reach = { addresses: ["/ip4/127.0.0.1/tcp/1/p2p/host"], networkKey: undefined, expiresAt: 1000 };
const code = formatCode({ ...reach, code: new Uint8Array(38), domains: undefined }, { ...fields, network: "?" });
const wrap = (between: string) => code.match(/.{1,9}/g)?.join(between) ?? "";

test.for([
  `Hi! Join us: "${code}". See you`,
  `<${code}>`,
  wrap("\r\n"),
  wrap("\n> "),
  wrap("=\n"),
  wrap("\u200B"),
  code.replaceAll("-", "\u2011"),
  `C${code.slice(1)}`,
  `https://example.com/#${code}`,
])("a code is read as people paste it: form %#", (form) => {
  expect(parseCode(form)).toMatchObject({ ...fields, host: "host" });
});

test("no missing or mistyped character leads to another space, name or host", () => {
  const outcomes = new Set<string>();
  for (let at = 0; at < code.length; at++) {
    for (const typo of [code.slice(0, at), `${code.slice(0, at)}x${code.slice(at + 1)}`]) {
      try {
        const { id, name, label, host } = parseCode(typo);
        outcomes.add(JSON.stringify({ id, name, label, host }));
      } catch (error) {
        outcomes.add((error as { code: string }).code);
      }
    }
  }
  expect(outcomes).toEqual(new Set(["INVALID_OPTIONS", JSON.stringify({ ...fields, host: "host" })]));
});
