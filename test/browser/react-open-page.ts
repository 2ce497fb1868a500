/// <reference lib="dom" />
// A component that opens a client, a table and a group in StrictMode. Without `tabs`, a second client of a storage gets LOCKED.
import { type BaseNode, type ReplicaOf, createClient, eraseClient, lwwMap } from "coppice";
import { type TableOf, count, defineTable, unchecked } from "coppice/collections";
import { levelStorage } from "coppice/level";
import { useClient, useGroup, usePresence, useQuery, useReplica, useTable } from "coppice/react";
import { Activity, type ReactNode, StrictMode, createElement, useEffect } from "react";
import { flushSync } from "react-dom";
import { createRoot } from "react-dom/client";

interface Props {
  readonly user?: string;
  readonly note?: string;
  readonly key?: number;
  readonly isHidden?: boolean;
}

declare global {
  /** Renders synchronously, and returns the text that is shown then. */
  var show: (props: Props) => string;
  var erase: () => Promise<void>;
  var clients: BaseNode[];
  var closings: number;
  var effects: number;
  var failures: unknown[];
}

const tasks = defineTable({ name: "tasks", key: "id", schema: unchecked<{ id: string }>() });
const notes = lwwMap<string>();
globalThis.clients = [];
globalThis.failures = [];
globalThis.closings = 0;
globalThis.effects = 0;

async function start(user: string): Promise<BaseNode> {
  const node = await createClient({ storage: levelStorage(user) });
  clients.push(node);
  return node;
}

function App({ user, note = "first" }: Props): ReactNode {
  useEffect(() => void effects++, []);
  const node = useClient(() => (user === undefined ? undefined : start(user)), [user], { onClose: () => closings++ });
  const table = useTable(node, tasks);
  const replica = useGroup(node, ["notes", note], lwwMap<string>());
  return table && replica ? createElement(Content, { table, replica }) : "closed";
}

function Content({ table, replica }: { table: TableOf<typeof tasks>; replica: ReplicaOf<typeof notes> }): ReactNode {
  const size = useQuery(() => table.query({}, count), [table]);
  const { title = "untitled" } = useReplica(replica);
  usePresence(replica, "here");
  const onClick = (): void => {
    table.put({ id: crypto.randomUUID() });
    replica.mutate((map) => map.set("title", "Plan"));
  };
  return createElement("button", { onClick }, `${size} ${title}`);
}

const root = createRoot(document.body.appendChild(document.createElement("main")), {
  onUncaughtError: (error) => void failures.push((error as { code?: string }).code ?? String(error)),
});

globalThis.show = ({ isHidden = false, ...props }) => {
  const children = createElement(App, props);
  const activity = createElement(Activity, { mode: isHidden ? "hidden" : "visible", children });
  flushSync(() => root.render(createElement(StrictMode, {}, activity)));
  return document.body.textContent;
};
globalThis.erase = () => eraseClient(clients.at(-1) as BaseNode, { force: true });
