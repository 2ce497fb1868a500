// The rows of the benchmark, by the name that selects them on the command line.
import { backlog } from "./backlog.ts";
import { deletedCounters } from "./deleted-counters.ts";
import { firstVisit } from "./first-visit.ts";
import { brokenLink, encrypted, largeDocument, largeTable, largeWrite } from "./slow-link.ts";
import { missedEdits } from "./missed-edits.ts";
import { gossip } from "./gossip.ts";
import { breakingLink, throttledLink, writeBeside } from "./poor-link.ts";
import { start } from "./start.ts";
import type { Row } from "./system.ts";
import { increment, pageLoads, reconnect } from "./writers.ts";

export const ROWS: Readonly<Record<string, Row>> = {
  "first-visit": firstVisit,
  "large-document": largeDocument,
  "large-table": largeTable,
  encrypted,
  "large-write": largeWrite,
  "broken-link": brokenLink,
  "breaking-link": breakingLink,
  "throttled-link": throttledLink,
  "write-beside": writeBeside,
  backlog,
  "missed-edits": missedEdits,
  gossip,
  "page-loads": pageLoads,
  reconnect,
  increment,
  "deleted-counters": deletedCounters,
  start,
};
