// Faults in reading, reverting and erasing the past, which the history worlds must notice.
import type { PlantedBug } from "./bugs.ts";

const bug = (name: string, invariant: number, file: string, find: string, replace: string): PlantedBug => ({
  name: `history: ${name}`,
  file: `replication/dist/roles/member/history/${file}.js`,
  find,
  replace,
  oracle: `invariant ${invariant}`,
  isOfHistory: true,
});

export const HISTORY_BUGS: readonly PlantedBug[] = [
  bug(
    "a merged state leaves no gap",
    1,
    "timeline",
    "chapters[at + 1]?.isAfterGap ??",
    "(chapters[at + 1] && false) ??",
  ),
  bug(
    "going back takes the state after its time",
    2,
    "revert",
    "timeline, from - 1,",
    "timeline, from + (to ? -1 : 3000),",
  ),
  bug("a repeated undo counts again", 3, "revert", "(await this.#isUndone(group, before, after))", "false"),
  bug("an erasure takes one snapshot", 6, "erasures", "round < 2", "round < 1"),
];
