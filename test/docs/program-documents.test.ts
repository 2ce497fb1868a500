import { expect, test } from "vitest";
import { PROGRAM_PAGES, compileDocuments, runDocument } from "../support/document-program.ts";

test.each(PROGRAM_PAGES)("the examples of docs/%s are a program that prints what its comments say", async (page) => {
  const { printed, promised } = await runDocument(page);
  expect(promised.length).toBeGreaterThan(1);
  expect(printed).toEqual(promised);
});

test("these examples compile", { tags: "deep" }, async () => {
  expect(await compileDocuments(PROGRAM_PAGES)).toBe("");
});
