/// <reference lib="dom" />
/** A form whose inputs are bound to a replica and to a row, as applications bind them. */
import { type Node, createMemoryNetwork, createNode, createUndoManager, lwwMap } from "coppice";
import { count, defineTable, openTable, unchecked } from "coppice/collections";
import { usePresence, useQuery, useReplica, useRow, useUndo } from "coppice/react";
import { Project } from "docs/guides/react.md";
import { type ChangeEvent, type ReactNode, createElement, useState } from "react";
import { createRoot } from "react-dom/client";

interface Person {
  readonly id: string;
  readonly name: string;
  readonly city: string;
}

const people = defineTable({
  name: "people",
  key: "id",
  schema: unchecked<Person>(),
  indexes: { city: "city" },
});
const notes = lwwMap<string>();

export interface ReactPageApi {
  /** Another node changes the name of a person, or adds one. */
  putThere(person: Person): void;
  /** Another node writes the title, and is present with a state. */
  writeThere(title: string): void;
  leaveThere(): void;
  /** How often the form was rendered. */
  renders(): number;
  unmount(): void;
}

declare global {
  // oxlint-disable-next-line no-var -- a property of `globalThis`
  var reactPage: ReactPageApi | undefined;
}

const network = createMemoryNetwork();
const start = async (name: string): Promise<Node> =>
  await createNode({ transport: network.transport(name), syncIntervalMs: 50 });
const [here, there] = [await start("here"), await start("there")];
await there.connect("memory:/here");
const table = await openTable(here, people);
const theirTable = await openTable(there, people);
const replica = await here.open(["notes", "1"], notes);
const theirReplica = await there.open(["notes", "1"], notes);
table.put({ id: "ann", name: "Ann", city: "Berlin" });
replica.mutate((map) => map.set("title", "A title"));

const history = createUndoManager(table);

function Buttons(): ReactNode {
  const { canUndo, canRedo } = useUndo(history);
  return [
    createElement("button", { key: "u", id: "undo", disabled: !canUndo, onClick: () => void history.undo() }),
    createElement("button", { key: "r", id: "redo", disabled: !canRedo, onClick: () => void history.redo() }),
  ];
}

let renders = 0;
const size = table.query({}, count);

function Form(): ReactNode {
  renders++;
  const [city, setCity] = useState("Berlin");
  const [isHere, setIsHere] = useState(true);
  const ann = useRow(table, "ann");
  const title = useReplica(replica)["title"] ?? "";
  const neighbours = useQuery(() => table.query({ by: "city", eq: city }), [city]);
  const total = useQuery(size);
  const states = usePresence(replica, isHere ? { name: "Ann", city } : undefined);
  const input = (id: string, value: string, write: (value: string) => void): ReactNode =>
    createElement("input", {
      id,
      value,
      onChange: ({ target }: ChangeEvent<HTMLInputElement>) => write(target.value),
    });
  return createElement(
    "form",
    {},
    input("name", ann?.name ?? "", (name) => void table.update("ann", { name })),
    input("title", title, (text) => void replica.mutate((map) => map.set("title", text))),
    input("city", city, setCity),
    createElement("button", { type: "button", id: "leave", onClick: () => setIsHere(false) }),
    createElement("output", { id: "neighbours" }, neighbours.map(({ name }) => name).join(", ")),
    createElement("output", { id: "total" }, total),
    createElement("output", { id: "present" }, JSON.stringify([...states.values()])),
  );
}

const root = createRoot(document.body.appendChild(document.createElement("div")));
root.render(createElement(Form));

createRoot(document.body.appendChild(document.createElement("div"))).render(createElement(Buttons));

const example = document.body.appendChild(document.createElement("div"));
example.id = "example";
createRoot(example).render(createElement(Project, { name: "home" }));

globalThis.reactPage = {
  putThere: (person) => void theirTable.put(person),
  writeThere: (title) => {
    theirReplica.mutate((map) => map.set("title", title));
    theirReplica.presence.set("there");
  },
  leaveThere: () => theirReplica.presence.clear(),
  renders: () => renders,
  unmount: () => root.unmount(),
};
