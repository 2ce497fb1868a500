// Rows of an issue tracker: UUID keys and ten fields, about 330 bytes as JSON.
export type Issue = Readonly<Record<string, string | number | boolean>> & { readonly id: string };

const WORDS =
  `the a to of in is not when after with on for and error page user fails login export import slow button missing
wrong update cannot open save file list search filter report invoice customer order payment email link mobile layout table
column date time zone crash timeout upload image preview permission admin settings translation duplicate empty value screen
dialog keyboard shortcut sync offline cache request response server database migration test build release`.split(/\s+/);
const STATES = ["backlog", "todo", "in progress", "in review", "done", "done", "done"];

/** The same rows at every call. */
export function issues(count: number): Issue[] {
  let seed = 7;
  const random = (below: number): number => (seed = (seed * 48_271) % 2_147_483_647) % below;
  const pick = <Item>(items: readonly Item[]): Item => items[random(items.length)] as Item;
  const hex = (length: number): string => Array.from({ length }, () => random(16).toString(16)).join("");
  const uuid = (): string => `${hex(8)}-${hex(4)}-4${hex(3)}-a${hex(3)}-${hex(12)}`;
  const [people, projects] = [Array.from({ length: 40 }, uuid), Array.from({ length: 25 }, uuid)];
  return Array.from({ length: count }, (_, number) => ({
    id: uuid(),
    number,
    project: pick(projects),
    assignee: pick(people),
    title: Array.from({ length: 4 + random(8) }, () => WORDS[random(1 + random(WORDS.length))]).join(" "),
    status: pick(STATES),
    priority: random(5),
    estimate: pick([1, 2, 3, 5, 8]),
    createdAt: new Date(1.7e12 + number * 6e4 + random(6e4)).toISOString(),
    archived: random(10) === 0,
  }));
}
