import { createHash, randomBytes } from "node:crypto";
import { expect, it } from "vitest";
import { sha256 } from "./sha256.ts";

it("equals the hash of Node.js for each length of padding and for long inputs", () => {
  for (const length of [...Array.from({ length: 260 }, (_, index) => index), 65_536, 1_000_003]) {
    const bytes = randomBytes(length + 3).subarray(3);
    const before = Buffer.from(bytes);
    const hash = sha256(bytes);
    expect(hash).toEqual(new Uint8Array(createHash("sha256").update(bytes).digest()));
    expect(before.equals(bytes)).toBe(true);
  }
});

it("has the same constants in an engine whose roots are wrong by a hundred units in the last place", () => {
  const primes: number[] = [];
  for (let number = 2; number <= 311; number++) if (primes.every((prime) => number % prime)) primes.push(number);
  for (const root of [...primes.slice(0, 8).map(Math.sqrt), ...primes.map(Math.cbrt)]) {
    const error = 100 * Number.EPSILON * root;
    expect(Math.floor((root - error) * 2 ** 32)).toBe(Math.floor((root + error) * 2 ** 32));
  }
});
