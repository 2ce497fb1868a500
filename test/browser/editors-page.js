// Shows one recipe of docs/guides/editors.md. The recipe, the user and the server are in the fragment of the URL.
import { createClient, saveState } from "coppice";
import { levelStorage } from "coppice/level";
import { sharedTabs } from "coppice/tabs";
import { webSocketTransport } from "coppice/websocket";
import { yjsDoc } from "coppice/yjs";
import { StrictMode, createElement } from "react";
import { createRoot } from "react-dom/client";

const { editor, name, server } = Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
const notices = [];
const node = await createClient({
  types: [editor === "automerge" ? (await import("coppice/automerge")).automergeDoc() : yjsDoc()],
  storage: levelStorage("editors"),
  tabs: sharedTabs({ transport: () => webSocketTransport([server]) }),
  user: name,
  credential: name,
  onNotice: ({ code }) => notices.push(code),
});
Object.assign(globalThis, { node, notices, saveState: saveState(node) });

const id = ["notes", editor];
const main = document.body.appendChild(document.createElement("main"));
const create = name === "Ann";
const props = { node, id, create, user: { name, color: "#0e7490" } };
const show = (component, more) =>
  createRoot(main).render(createElement(StrictMode, null, createElement(component, { ...props, ...more })));
const RECIPES = {
  tiptap: () => import("recipe:tiptap.ts"),
  blocknote: () => import("recipe:blocknote.ts"),
  codemirror: () => import("recipe:codemirror.ts"),
  quill: () => import("recipe:quill.ts"),
};
if (editor === "automerge") await (await import("recipe:automerge.ts")).open(main, node, id, create);
else if (editor === "lexical") show((await import("recipe:lexical.tsx")).Document);
else show((await import("recipe:document.tsx")).Document, { recipe: await RECIPES[editor]() });
