/// <reference lib="dom" />
/** A user's page: each key that is typed is appended to a shared text. Token and servers are in the fragment of its URL. */
import { createNode } from "coppice";
import { levelStorage } from "coppice/level";
import { webSocketTransport } from "coppice/websocket";
import { yjsDoc } from "coppice/yjs";

document.body.innerHTML = ["text", "access", "server", "notices"].map((id) => `<p id="${id}"></p>`).join("");
const element = (id: string): HTMLElement => document.getElementById(id) as HTMLElement;
const given = new URLSearchParams(location.hash.slice(1));
const type = yjsDoc({ body: "text" });
const node = await createNode({
  types: [type],
  storage: levelStorage("notes"),
  transport: webSocketTransport(given.getAll("server")),
  user: "visitor",
  credential: given.getAll("token"),
  onNotice: ({ code }) => element("notices").append(`${code} `),
});
const note = await node.open(["notes", "ann", "n1"], type);

function show(): void {
  element("text").textContent = note.access === "none" ? "" : (note.value().body ?? "");
  element("access").textContent = note.access ?? "";
  element("server").textContent = node.login === "accepted" ? (node.peers()[0]?.id ?? "") : "";
}

addEventListener("keypress", ({ key }) => {
  if (note.access !== "write") return;
  note.mutate(({ doc }) => doc.getText("body").insert(doc.getText("body").length, key));
});
note.subscribe(show);
note.onAccess(show);
node.onLogin(show);
show();
