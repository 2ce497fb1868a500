// Keeps the marks of a fleet's unfinished imports, one record for each, because several imports may run at once.
import { type ImportMarks, decodeMarks, encodeMarks } from "../store/import-marks.ts";
import { allKept } from "./pages.ts";
import type { SharedJournal } from "./shared-journal.ts";

export const IMPORT_KIND = "import";

export function fleetMarks(journal: SharedJournal): ImportMarks {
  return {
    list: async () =>
      (await allKept(journal, IMPORT_KIND)).flatMap(({ name, body }) =>
        decodeMarks(body).map((mark) => ({ ...mark, first: name })),
      ),
    put: async (mark) =>
      void (await journal.keep({ kind: IMPORT_KIND, name: mark.first, body: encodeMarks([mark]) }, { announce: true })),
    remove: async ({ first }) => void (await journal.removeKept(IMPORT_KIND, first, { announce: true })),
  };
}
