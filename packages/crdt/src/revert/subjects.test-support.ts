// The kernel types of the seeded check, each with random edits.
import type { AnyNestableType } from "../kernel/kernel-type.ts";
import type { Random } from "../testing/random.ts";
import * as crdt from "../index.ts";

export interface Subject<Type = crdt.AnyCrdtType> {
  readonly type: Type;
  edit(mutator: never, random: Random): void;
  /** What the check compares; by default the value. */
  read?(state: never): unknown;
}

type Nested = Subject<AnyNestableType>;

function subject<Type extends crdt.AnyCrdtType>(
  type: Type,
  edit: (mutator: crdt.MutatorOf<Type>, random: Random) => unknown,
): Subject<Type> {
  return { type, edit };
}

export const key = (random: Random): string => random.pick(["a", "b", "c", "d"]);
const scalar = (random: Random): crdt.Value => random.pick([1, 2, 3, "x", null, new Date(5), [7]]);
const flip = (flag: crdt.FlagMutator, random: Random): void => (random.chance(0.5) ? flag.enable() : flag.disable());
const toggle = (set: { add(item: crdt.Value): unknown; delete(item: crdt.Value): unknown }, random: Random): unknown =>
  set[random.chance(0.6) ? "add" : "delete"](random.pick(["a", "b", "c", 1, [2]]));

const gCounter = subject(crdt.gCounter, (counter, random) => counter.increment(random.below(5)));
const pnCounter = subject(crdt.pnCounter, (counter, random) =>
  counter[random.pick(["increment", "decrement"] as const)](random.below(5)),
);
const lww = subject(crdt.lwwRegister(), (register, random) => register.set(scalar(random)));
const mv = subject(crdt.mvRegister(), (register, random) => register.set(scalar(random)));
const mvOfObjects = subject(crdt.mvRegister(), (register, random) => register.set({ [key(random)]: random.below(3) }));
const ewFlag = subject(crdt.ewFlag, flip);
const dwFlag = subject(crdt.dwFlag, flip);
const gSet = subject(crdt.gSet(), (set, random) => set.add(random.below(20)));
const [orSet, rwSet, twoPSet] = [
  subject(crdt.orSet(), toggle),
  subject(crdt.rwSet(), toggle),
  subject(crdt.twoPSet(), toggle),
];
const orLog = subject(crdt.orLog(), (log, random) => log.append(scalar(random)));
const lwwMap = subject(crdt.lwwMap(), (map, random) =>
  random.chance(0.7) ? map.set(key(random), scalar(random)) : map.delete(key(random)),
);
const capped = subject(crdt.cappedCounter, (counter, random) => {
  counter.raiseLimit(3);
  counter.increment(random.below(3));
});
const bounded = subject(crdt.boundedCounter, (counter, random) => {
  counter.increment(3);
  counter.decrement(random.below(3));
});

const tree = subject(crdt.tree(), (nodes, random) => {
  const ids = ["a", "b", "c", "d", "e", "f"];
  const id = random.pick(ids);
  const isBelow = (at: string | undefined): boolean => at !== undefined && (at === id || isBelow(nodes.parent(at)));
  const parent = random.pick([undefined, ...ids.filter((each) => nodes.has(each) && !isBelow(each))]);
  const before = random.pick([undefined, ...nodes.children(parent).filter((each) => each !== id)]);
  if (!nodes.has(id)) nodes.create(id, scalar(random), parent, before);
  else if (random.chance(0.6)) nodes.move(id, parent, before);
  else if (random.chance(0.7)) nodes.set(id, scalar(random));
  else nodes.delete(id);
});

function editList<Mutator, Data>(
  list: crdt.ListMutator<unknown, Mutator, Data>,
  random: Random,
  data: Data,
  inner?: (element: Mutator) => void,
): void {
  const [choice, index] = [list.length === 0 ? 0 : random.below(20), random.below(list.length)];
  if (choice < 8) list.insert(random.below(list.length + 1), data);
  else if (choice < 11) list.delete(index);
  else if (choice < 14) list.move(index, random.below(list.length));
  else if (choice < 15) list.clear();
  else if (choice < 16 || inner === undefined) list.set(index, data);
  else inner(list.at(index));
}

function listOf(child: Nested, data: unknown): Nested {
  return subject(crdt.list(child.type), (list, random) =>
    editList(list, random, data as never, (element) => child.edit(element as never, random)),
  );
}

function mapOf(child: Nested): Nested {
  return subject(crdt.orMap(child.type), (map, random) => {
    const name = random.pick(["a", "b"]);
    if (random.chance(0.85)) child.edit(map.at(name) as never, random);
    else if (random.chance(0.8)) map.delete(name);
    else map.clear();
  });
}

type Fields = Readonly<Record<string, Nested>>;
const typesOf = (fields: Fields): crdt.StructFields =>
  Object.fromEntries(Object.entries(fields).map(([name, { type }]) => [name, type]));

function editField(fields: Fields, mutators: Readonly<Record<string, unknown>>, random: Random): void {
  const [name, field] = random.pick(Object.entries(fields));
  field.edit(mutators[name] as never, random);
}

const structOf = (fields: Fields): Nested =>
  subject(crdt.struct(typesOf(fields)), (struct, random) => editField(fields, struct, random));
const schemaOf = (fields: Fields): Nested =>
  subject(crdt.schemaMap({ version: 2, fields: typesOf(fields) }), (struct, random) =>
    editField(fields, struct, random),
  );

function rowsOf(fields: Fields): Nested {
  return subject(crdt.rowMap(typesOf(fields)), (rows, random) => {
    const [id, choice] = [key(random), random.below(20)];
    const plain = Object.entries(rows.get(id) ?? {}).filter(([field]) => !(field in fields) && random.chance(0.9));
    if (choice < 3) rows.delete(id);
    else if (choice < 4) rows.clear();
    else if (choice < 5) crdt.refreshRow(rows, id);
    else if (choice < 11 && rows.has(id) && Object.keys(fields).length > 0) editField(fields, rows.at(id), random);
    else rows.set(id, Object.fromEntries([...plain, [random.pick(["x", "y", "z"]), scalar(random)]]));
  });
}

const json = subject(crdt.jsonMap, (map, random) => {
  const [name, choice] = [random.pick(["a", "b"]), random.below(10)];
  const data = random.chance(0.5) ? scalar(random) : { [key(random)]: scalar(random) };
  try {
    if (choice < 2) map.set([name], data);
    else if (choice < 5) map.set([name, key(random)], data);
    else if (choice < 6) map.delete(random.chance(0.5) ? [name] : [name, key(random)]);
    else if (choice < 7) map.setList([name], [data]);
    else editList(map.list([name]), random, data, (element) => element.set([key(random)], 1));
  } catch (error) {
    // The path holds another kind of value.
    if (!(error instanceof TypeError)) throw error;
  }
});

export const KERNEL_SUBJECTS: Readonly<Record<string, Subject>> = {
  gCounter,
  pnCounter,
  lww,
  mv,
  ewFlag,
  dwFlag,
  gSet,
  twoPSet,
  orSet,
  rwSet,
  orLog,
  lwwMap,
  tree,
  json,
  bounded,
  capped,
  list: subject(crdt.list(), (list, random) => editList(list, random, random.below(99))),
  rows: rowsOf({}),
  "rows with merged fields": rowsOf({ hits: gCounter, tags: orSet, notes: orLog, title: mvOfObjects }),
  "struct of registers": structOf({ lww, mv, mvOfObjects, ewFlag, dwFlag }),
  "struct of growing types": structOf({ gCounter, gSet, twoPSet, orLog }),
  "map of schemas": mapOf(schemaOf({ lww, pnCounter })),
  "map of counters": mapOf(gCounter),
  "map of logs": mapOf(orLog),
  "map of sets": mapOf(rwSet),
  "map of objects": mapOf(mvOfObjects),
  "map of trees": mapOf(tree),
  "map of lists": mapOf(listOf(lww, 1)),
  "map of structs": mapOf(structOf({ lww, mv, pnCounter, lwwMap, json })),
  "map of capped counters": mapOf(capped),
  "map of rows": mapOf(rowsOf({ sum: pnCounter })),
  "list of counters": listOf(gCounter, 2),
  "list of structs": listOf(structOf({ lww, pnCounter, orSet }), { lww: 1 }),
};
