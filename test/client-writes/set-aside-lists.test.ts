// The list of the writes in a state that is set aside.
import { type SupersededGroup, sealedLog } from "coppice";
import { defineTable, openTable, setAsideWrites, unchecked } from "coppice/collections";
import { sealed } from "coppice/sealed";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { CARDS, SERVER, onSite } from "./site.ts";

it.for([
  { unsent: ["unsent"], reloads: false },
  { unsent: ["unsent"], reloads: true },
  { unsent: [], reloads: true },
  // Another member may still supply the lost write.
  { unsent: ["unsent"], reloads: false, isSole: false },
])(
  "lists a confirmed write that a sole server has lost and the user may not send again: %j",
  ({ unsent, reloads, isSole = true }) =>
    onSite(async (site) => {
      site.isSole = isSole;
      let level = "write";
      site.access = { identify: (id) => ({ id, rules: { [level]: [["cards"]] } }) };
      await site.serve();
      let ann = await site.open("ann");
      await ann.cards.put({ board: "p", id: "kept" });
      await site.rest();
      const backup = await site.backup("server");
      await ann.cards.put({ board: "p", id: "lost" });
      await site.rest();
      await ann.node.disconnect("server");
      for (const id of unsent) await ann.cards.put({ board: "p", id });
      if (reloads) await site.close("ann");
      level = "read";
      await site.serve(backup);
      if (reloads) ann = await site.open("ann");
      else await ann.node.connect(SERVER);
      await sleep(2000);
      await site.rest();
      const writes = (await ann.node.superseded()).flatMap((state) => setAsideWrites(CARDS, state));
      expect(writes.map(({ keys }) => String(keys[0]?.[1])).sort()).toEqual(isSole ? ["lost", ...unsent] : unsent);
    }),
);

it("lists the keys of an encrypted table only to a reader that can decrypt it", () =>
  onSite(async (site) => {
    const secrets = defineTable({
      name: "values",
      key: "id",
      schema: unchecked<{ id: string }>(),
      wrap: (type) => sealed(type, [new Uint8Array(32).fill(7)]),
    });
    let level = "write";
    site.access = { identify: (id) => ({ id, rules: { [level]: [["cards"], ["values"]] } }) };
    site.types.push(sealedLog);
    await site.serve();
    const { node } = await site.open("ann");
    const table = await openTable(node, secrets);
    await table.put({ id: "first" });
    await site.rest();
    await node.disconnect("server");
    await table.put({ id: "second" });
    await table.delete("first");
    level = "read";
    await node.connect(SERVER);
    await site.rest();
    const keysIn = (states: (SupersededGroup | undefined)[]) =>
      states.flatMap((state) => (state ? setAsideWrites(secrets, state) : [])).map(({ keys }) => keys);
    const { id, epoch } = (await node.superseded())[0] as SupersededGroup;
    expect(keysIn([await node.readSuperseded(id, epoch)])).toEqual([["second"], ["first"]]);

    const reloaded = (await site.open("ann")).node;
    const [state] = await reloaded.superseded();
    expect(state?.writes?.map(Object.keys)).toEqual(Array(2).fill(["id", "time", "keys", "reason"]));
    expect(keysIn([state])).toEqual([[], []]);
    const content = await reloaded.readSuperseded(id, epoch, undefined, secrets.type);
    expect(keysIn([content])).toEqual([["second"], ["first"]]);
  }));
