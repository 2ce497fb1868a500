// Faults in lists, their columns and undo, which the simulation must notice with `--lists`.
import type { PlantedBug } from "./bugs.ts";

const bug = (name: string, oracle: string, file: string, find: string, replace: string): PlantedBug => ({
  name: `lists: ${name}`,
  file: `crdt/dist/${file}.js`,
  find,
  replace,
  oracle,
  options: { hasLists: true, hasDocuments: false },
});

export const LIST_BUGS: readonly PlantedBug[] = [
  bug(
    "spans with one anchor stand as they arrived",
    "batch atomicity",
    "list/list-order",
    "entry.id < id",
    "entry.count === 0",
  ),
  bug("every span stands after its anchor", "exception", "list/list-order", "? -1 : 1)", "? 1 : 1)"),
  bug(
    "columns lose the side of an anchor",
    "equal digests",
    "columns/packer",
    "POSITION_TAG + prefix",
    "POSITION_TAG + Math.min(prefix, 1)",
  ),
  bug(
    "undo removes a list that others have filled",
    "history",
    "undo/revert-register",
    " && ListOrder.of(map).length === 0",
    "",
  ),
];
