// The process of all clients of one measurement; see `service.ts`.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type * as Yjs from "yjs";
import { waitFor } from "../ageing/measure.ts";
import { answerCommands } from "../replication/commands.ts";
import { yjsBook } from "./documents.ts";
import { type Editor, editorsOf, otherClients } from "./system.ts";

const JOINING_AT_ONCE = 20;

interface Target {
  readonly name: Parameters<typeof editorsOf>[0];
  readonly address: string;
}

const seats: (Editor & { readonly text: Yjs.Text; at: number })[] = [];
let editorsEach = 1;
let typed = 0;

const totalLength = (): number => seats.reduce((sum, { text }) => sum + text.length, 0);

answerCommands({
  /** The first editor of each document brings a text of about 6 kB. Answers when all have it. */
  async join({ name, address, documents, editors }: Target & { documents: number; editors: number }) {
    const [open, state] = [await editorsOf(name), yjsBook(6000)];
    editorsEach = editors;
    const join = async (index: number): Promise<void> => {
      const editor = await open(address, `user${index}`, `doc${Math.floor(index / editors)}`);
      if (index % editors === 0) editor.Y.applyUpdate(editor.doc, state);
      editor.awareness.setLocalStateField("user", { name: `User ${index}`, color: "#30bced" });
      const text = editor.doc.getText("chapter0");
      seats[index] = { ...editor, text, at: 100 + (index % editors) * 5 };
      await waitFor("a document", () => text.length > 0);
    };
    const count = documents * editors;
    for (let first = 0; first < count; first += JOINING_AT_ONCE) {
      const length = Math.min(JOINING_AT_ONCE, count - first);
      await Promise.all(Array.from({ length }, (_, offset) => join(first + offset)));
    }
  },
  /** Editors take turns to type a letter and move their cursor. Answers when all have received the letters. */
  async type({ count, perSecond }: { count: number; perSecond: number }) {
    const [startMs, length] = [performance.now(), totalLength()];
    for (let index = 0; index < count; index++) {
      const seat = seats[(typed++ * 7919) % seats.length];
      if (seat === undefined) throw new Error("no editor has joined");
      const { Y, text, awareness } = seat;
      text.insert(seat.at++, "x");
      const position: unknown = Y.relativePositionToJSON(Y.createRelativePositionFromTypeIndex(text, seat.at));
      awareness.setLocalStateField("cursor", { anchor: position, head: position });
      await sleep(Math.max(1, startMs + ((index + 1) * 1000) / perSecond - performance.now()));
    }
    await waitFor("the keystrokes", () => totalLength() === length + count * editorsEach);
  },
  /** Opens the document, and adds the update in `file` once it is in sync. */
  async upload({ name, address, file }: Target & { file: string }) {
    const editor = await (await editorsOf(name))(address, "ann", "book");
    await waitFor("the empty document", () => editor.isSynced());
    editor.Y.applyUpdate(editor.doc, readFileSync(file));
  },
  async open({ name, address }: Target) {
    const { doc } = await (await editorsOf(name))(address, "bob", "book");
    await waitFor("the document", () => doc.getText("chapter0").length > 0);
  },
  uploadAutomerge: async ({ url, file }: { url: string; file: string }) =>
    (await otherClients()).uploadAutomerge(url, readFileSync(file)),
});
