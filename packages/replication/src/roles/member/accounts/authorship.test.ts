import { expect, test } from "vitest";
import { Account, GROUP_BYTES } from "./account.ts";
import { Authorship } from "./authorship.ts";

test("ranges in any order are the set of their numbers", () => {
  const [authorship, numbers] = [new Authorship(0), new Set<number>()];
  for (let n = 0; n < 150; n++) {
    const [from, length] = [(n * 37) % 211, n % 5];
    authorship.add("w", from, from + length);
    for (let at = from; at < from + length; at++) numbers.add(at);
    const copy = Authorship.decode(authorship.encode());
    expect(copy.overlap("w", 50, 150)).toBe([...numbers].filter((at) => at >= 50 && at < 150).length);
    expect(authorship.count).toBe([...numbers].filter((at) => !numbers.has(at - 1)).length);
  }
});

test("sifting bounds the ranges, and loses no write that is left", () => {
  const authorship = new Authorship(0);
  const squares = Array.from({ length: 6000 }, (_, n) => n * n);
  for (const at of squares) authorship.add("w", at, at + 1);
  authorship.sift((overlap) => overlap("w", 100, Infinity));
  expect(authorship).toMatchObject({ count: 4096, isExact: false });
  expect(squares.filter((at) => authorship.overlap("w", at, at + 1) === 0)).toEqual(squares.slice(0, 10));
});

function write(account: Account, writer: string): void {
  const authorship = account.authorshipOf("g");
  account.setAuthorship("g", authorship);
  account.add("g", 100);
  authorship.add(writer, 1, 2);
}

test("two servers join their records, and what an older release has saved still counts", () => {
  const [a, b] = [new Account("ann"), new Account("ann")];
  for (const each of [a, b]) each.adopt([["g", GROUP_BYTES + 50]]);
  write(a, "a");
  write(b, "b");
  b.adopt(a.save(true));
  expect([b.bytes, b.authorshipOf("g").unknownBytes, ...b.authorshipOf("g").writers()]).toEqual([450, 50, "b", "a"]);
  write(a, "c");
  a.adopt(b.save(true).map(([key, bytes]) => [key, bytes]));
  expect([a.bytes, a.authorshipOf("g").unknownBytes]).toEqual([550, 250]);
});

test("room that two servers find is given back once", () => {
  const [a, b] = [new Account("ann"), new Account("ann")];
  for (const writer of "123456") write(a, writer);
  b.adopt(a.save(true));
  for (const each of [a, b]) each.add("g", -300);
  b.adopt(a.save(true));
  expect(b.bytes).toBe(300);
});
