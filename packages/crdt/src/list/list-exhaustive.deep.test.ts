import { expect, it } from "vitest";
import { createReplicas, syncAll } from "../testing/index.ts";
import { list } from "../types/list.ts";
import { type Names, checkOrder, elementsOf, insert, move, remove } from "./list-oracle.test-support.ts";

const type = list<string>();
const OPERATIONS: readonly ((names: Names, name: string) => unknown)[] = [
  (names, name) => insert(names, Math.min(1, names.length), name),
  (names, name) => insert(names, names.length, name),
  (names) => move(names, 0, names.length - 1),
  (names) => move(names, 1, 0),
  (names) => remove(names, 0),
];
/** A replica does an operation, or takes the events or the state of the next replica. */
const CHOICES = OPERATIONS.length + 2;

/** Runs the history whose steps are the digits of `code`. */
function run(count: number, depth: number, code: number): void {
  const replicas = createReplicas(type, count);
  replicas[0]?.mutate((names) => [insert(names, 0, "x"), insert(names, 1, "y")]);
  syncAll(replicas);
  for (let step = 0, rest = code; step < depth; step++, rest = Math.floor(rest / (count * CHOICES))) {
    const [replica, other] = [replicas[rest % count], replicas[(rest + 1) % count]];
    if (replica === undefined || other === undefined) continue;
    const choice = Math.floor(rest / count) % CHOICES;
    if (choice < OPERATIONS.length) replica.mutate((names) => OPERATIONS[choice]?.(names, String(step)));
    else if (choice === OPERATIONS.length) for (const event of other.events.values()) replica.receive(event);
    else replica.joinFrom(other, true);
  }
  syncAll(replicas);
  const [value = [], ...others] = replicas.map((replica) => replica.value());
  const events = [...(replicas[0]?.events.values() ?? [])];
  expect([value.toSorted(), ...others].join("|"), `history ${code}`).toBe(
    [elementsOf(events), ...others.map(() => value)].join("|"),
  );
  checkOrder(value, events);
}

it.each([
  [2, Number(process.env["LIST_STEPS"] ?? 3)],
  [3, 3],
])(
  "every history of a list with %i replicas and %i steps keeps the specification",
  { timeout: 600_000 },
  (count, depth) => {
    for (let code = 0; code < (count * CHOICES) ** depth; code++) run(count, depth, code);
  },
);
