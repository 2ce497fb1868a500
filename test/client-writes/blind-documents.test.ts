// A tab edits the initial content of a document that exists, and meets the server's copy while its author is typing.
// @module-tag deep
import { YjsProvider, setAsideDoc, yjsDoc } from "coppice/yjs";
import { expect, it } from "vitest";
import * as Y from "yjs";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { SERVER, onSite } from "./site.ts";

const ID = ["values", "text"];
const linesOf = (doc: Y.Doc): Y.Array<Y.Text> => doc.getArray("lines");
const initialContent = (doc: Y.Doc): void => linesOf(doc).push([new Y.Text()]);

it.for([false, true].flatMap((deletes) => [false, true].map((restarts) => ({ deletes, restarts }))))(
  "no text is lost (deletes the line: $deletes, restarts: $restarts)",
  ({ deletes, restarts }) =>
    onSite(async (site) => {
      using _ = { [Symbol.dispose]: replaceGlobals(browserGlobals()) };
      site.types.push(yjsDoc());
      await site.serve();
      const anns = new YjsProvider((await site.open("ann")).node, ID, new Y.Doc(), { initialContent }).doc;
      site.isOffline = true;
      const [leader, tab] = [await site.openTab("bob"), await site.openTab("bob")];
      const bobs = new YjsProvider(tab.node, ID, new Y.Doc(), { initialContent }).doc;
      await bobs.whenLoaded;
      linesOf(bobs).push([new Y.Text("Bob")]);
      await sleep(100);
      if (deletes) linesOf(bobs).delete(0);
      if (restarts) for (const { node } of [tab, leader]) await node.close();
      const { node } = restarts ? await site.openTab("bob") : tab;
      for (let key = 0; key < 30; key++) {
        linesOf(anns).get(0).insert(0, "a");
        await (key === 3 ? node.connect(SERVER) : sleep(10));
      }
      await sleep(5000);
      const { doc } = new YjsProvider(node, ID, new Y.Doc(), { create: false });
      await doc.whenSynced;
      for (const each of [anns, doc])
        expect(linesOf(each).toJSON()).toEqual(["a".repeat(30), ...(deletes ? [] : ["Bob"])]);
      const state = await node.readSetAside(ID, 1);
      expect(state && linesOf(setAsideDoc(state)).toJSON()).toEqual(deletes ? ["Bob"] : undefined);
    }),
);
