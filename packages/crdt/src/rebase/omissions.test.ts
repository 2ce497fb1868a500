// One example for each rule. The server has the rows a and b, and the keys x and y are free.
import { describe, expect, test } from "vitest";
import {
  type Write,
  add,
  asPart,
  asUndo,
  byTab,
  lastOutcome,
  lost,
  move,
  moveWithStock,
  noted,
  put,
  rebase,
  refused,
  remove,
  replaceAll,
  together,
  unseen,
  update,
} from "./scenario.test-support.ts";

test("a deletion counts after a refused deletion and insertion of its row", () => {
  for (const earlier of [
    [remove("a"), put("a")].map(refused),
    [refused(together(remove("a"), put("a")))],
    [refused(put("x"))],
  ])
    expect(lastOutcome(...earlier, remove("a"))).toBe("counts");
  expect(lastOutcome(refused(remove("a")), put("a"), remove("a"))).toBe("counts");
  expect(lastOutcome(refused(put("x")), update("x"), remove("x"))).toBe("counts");
});

describe("a write is set aside if it", () => {
  test("is an undo after a replacement has taken over a deletion", () => {
    const later = [replaceAll("b"), asUndo(update("b", "b"))];
    expect(lastOutcome(refused(remove("a")), ...later)).toBe("aside");
    expect(lastOutcome(remove("a"), ...later)).toBe("counts");
  });

  test("builds on a void step", () => {
    const asVoid = (write: Write): Write => noted(asPart(write), { omit: "void" });
    const { outcomes } = rebase(asVoid(put("x")), update("x"), asVoid(asUndo(remove("x"))), put("x"));
    expect(outcomes).toEqual(["void", "aside", "void", "counts"]);
  });

  test("carries an omitted change", () => {
    expect(lastOutcome(refused(add("a", 5)), moveWithStock("a", "x", 5))).toBe("aside");
    expect(lastOutcome(add("a", 5), moveWithStock("a", "x", 5))).toBe("counts");
  });

  test("moves a returning row", () => {
    expect(lastOutcome(lost(update("a")), move("a", "x"))).toBe("aside");
    expect(lastOutcome(lost(update("a")), move("b", "x"))).toBe("counts");
  });

  test("moves an exchanged row", () => {
    expect(lastOutcome(refused(together(update("a", "b"), update("b", "a"))), move("a", "x"))).toBe("aside");
    expect(lastOutcome(refused(update("a")), move("a", "x"))).toBe("counts");
  });

  test("overwrites a changed target", () => {
    expect(lastOutcome(refused(move("a", "x")), add("x", 5), move("b", "x"))).toBe("aside");
    expect(lastOutcome(refused(move("a", "x")), move("b", "x"))).toBe("counts");
  });

  test("moves an absent row", () => {
    expect(lastOutcome(refused(move("a", "x")), move("x", "y"))).toBe("aside");
    expect(lastOutcome(refused(put("x")), move("x", "y"))).toBe("counts");
  });

  test("inserts at the origin of an omitted move", () => {
    expect(lastOutcome(refused(move("a", "x")), put("a"))).toBe("aside");
    expect(lastOutcome(refused(remove("a")), put("a"))).toBe("counts");
  });

  test("moves onto an undeleted row", () => {
    expect(lastOutcome(refused(remove("a")), move("b", "a"))).toBe("aside");
    expect(lastOutcome(remove("a"), move("b", "a"))).toBe("counts");
  });

  test("puts a row under a reserved key", () => {
    expect(lastOutcome(refused(move("a", "x")), put("x"))).toBe("aside");
    expect(lastOutcome(refused(asPart(put("x"))), put("x", "again"))).toBe("counts");
  });

  test("deletes a reserved key", () => {
    expect(lastOutcome(refused(move("a", "x")), remove("x"))).toBe("aside");
    expect(lastOutcome(refused(asPart(put("x"))), remove("x"))).toBe("counts");
  });

  test("changes an absent row", () => {
    expect(lastOutcome(refused(together(put("x"), update("a"))), update("x"))).toBe("aside");
    expect(lastOutcome(refused(put("x")), update("x"))).toBe("counts");
  });
});

describe("a replacement of all rows", () => {
  test("takes over an omitted deletion", () => {
    expect(rebase(refused(remove("a")), replaceAll("b")).rows).toEqual({ b: { text: "replaced", stock: 0 } });
  });

  test("completes an omitted move", () => {
    const { rows } = rebase(add("a", 5), refused(moveWithStock("a", "x", 5)), replaceAll("b", "x"));
    expect(rows).toEqual({ b: { text: "replaced", stock: 0 }, x: { text: "replaced", stock: 5 } });
  });

  test("is set aside if it completes half a move", () => {
    expect(lastOutcome(refused(noted(asPart(remove("a")), { removes: true })), replaceAll("b"))).toBe("aside");
  });

  test("is set aside if it may spare the wrong row", () => {
    const lenientImport = noted(replaceAll("b"), { spares: true });
    expect(lastOutcome(refused(remove("a")), lenientImport)).toBe("aside");
    expect(lastOutcome(refused(update("a")), lenientImport)).toBe("counts");
  });

  test("is set aside if it completes the move of a changed row", () => {
    expect(lastOutcome(refused(add("a", 5)), moveWithStock("a", "x", 5), replaceAll("b", "x"))).toBe("aside");
  });

  test("is set aside if it reuses an undeleted key", () => {
    expect(lastOutcome(refused(move("a", "x")), replaceAll("a", "b", "x"))).toBe("aside");
    expect(lastOutcome(refused(remove("a")), replaceAll("a", "b"))).toBe("counts");
  });

  test("is treated as a move if it is omitted and deletes a row", () => {
    expect(lastOutcome(refused(replaceAll("b", "x")), put("x"))).toBe("aside");
    expect(lastOutcome(refused(replaceAll("a", "b", "x")), put("x"))).toBe("counts");
  });
});

describe("a write that counts", () => {
  test("brings an absent row back", () => {
    const insertion = refused(asPart(put("x")));
    expect(lastOutcome(insertion, put("x", "again"), update("x"))).toBe("counts");
    expect(lastOutcome(insertion, update("x"))).toBe("aside");
  });

  test("keeps the merged fields of an undeleted row, which no move may carry", () => {
    const later = [put("a"), moveWithStock("a", "x", 0)];
    expect(lastOutcome(refused(remove("a")), ...later)).toBe("aside");
    expect(lastOutcome(remove("a"), ...later)).toBe("counts");
  });

  test("takes over the initial values only once", () => {
    const { rows } = rebase(refused(together(put("x"), add("x", 5))), update("x"), update("x", "again"));
    expect(rows["x"]).toEqual({ text: "again", stock: 5 });
  });
});

describe("a returning row", () => {
  test("is absent after a write that the server has not judged", () => {
    const failedElsewhere = noted(asPart(update("x")), { omit: "aside" });
    expect(lastOutcome(lost(put("x")), failedElsewhere, update("x", "again"))).toBe("aside");
  });

  test("is found by a write that counts", () => {
    expect(lastOutcome(lost(update("a", "lost")), update("a"), update("a", "again"))).toBe("counts");
  });

  test("is found by a refused write", () => {
    expect(lastOutcome(lost(update("a", "lost")), refused(update("a")), update("a", "again"))).toBe("counts");
  });
});

describe("an omitted undo", () => {
  const undone = [refused(asPart(put("x"))), refused(asUndo(remove("x")))];

  test("frees the key of the row that it hides", () => {
    expect(lastOutcome(refused(move("a", "x")), asUndo(move("x", "a")), put("x"))).toBe("counts");
  });

  test("is reversed by an omitted redo", () => {
    expect(lastOutcome(...undone, refused(asUndo(put("x"))), update("x"))).toBe("aside");
  });

  test("leaves a moved row at its target", () => {
    expect(lastOutcome(move("a", "x"), refused(asUndo(move("x", "a"))), update("a"))).toBe("aside");
    expect(lastOutcome(refused(move("a", "x")), asUndo(move("x", "a")), update("a"))).toBe("counts");
  });
});

describe("an omitted insertion", () => {
  const insertion = refused(together(put("x"), add("x", 5)));

  test("gives its initial values to a correction", () => {
    expect(rebase(insertion, update("x")).rows["x"]).toEqual({ text: "updated", stock: 5 });
  });

  test("gives none after an omitted change of a merged field", () => {
    expect(rebase(insertion, refused(add("x", -2)), update("x")).rows["x"]).toEqual({ text: "updated", stock: 0 });
  });

  test("cannot be corrected by another user", () => {
    expect(lastOutcome(noted(insertion, { isForeign: true }), update("x"))).toBe("aside");
  });

  test("reserves a key that is taken", () => {
    expect(lastOutcome(refused(move("a", "x")), put("a"), remove("a"))).toBe("aside");
    expect(lastOutcome(unseen(byTab(insertion)), insertion, remove("x"))).toBe("aside");
  });

  test("lets a put replace a row that has stayed, but no update", () => {
    const earlier = [refused(remove("a")), refused(put("a"))];
    expect(lastOutcome(...earlier, update("a"))).toBe("aside");
    expect(lastOutcome(...earlier, put("a", "again"))).toBe("counts");
  });

  test("lets a move carry its initial values, unless they may be a credit", () => {
    const later = [put("x", "again"), moveWithStock("x", "y", 5)];
    expect(lastOutcome(insertion, ...later)).toBe("counts");
    expect(lastOutcome(refused(together(add("a", -5), insertion)), ...later)).toBe("aside");
  });
});
