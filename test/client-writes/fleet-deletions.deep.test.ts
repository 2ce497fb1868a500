// A fleet stores a deletion with the moves out of its group and with its subdocuments, whatever fails.
import { type GroupId, encodeGroupId } from "@coppice/storage";
import { type SharedAppend, type SharedJournal, StatementFailed, memoryFleet } from "@coppice/storage/fleet";
import { type Node, createClient, createMemoryNetwork, createNode, memoryStorage } from "coppice";
import { checkRows, openTable, transact } from "coppice/collections";
import { yjsDoc } from "coppice/yjs";
import { beforeAll, expect, it } from "vitest";
import { inVirtualTime, sleep } from "../simulation/fleet/virtual-time.ts";
import { CARDS, rowsOf } from "./site.ts";

const NOTE = yjsDoc({ body: "text" });
const COMMON = { types: [CARDS.type, NOTE], heartbeatMs: 500, syncIntervalMs: 100, onNotice() {} };
const TARGET = ["cards", "q"];
const ROOT = ["pages", "1"];
const SUBDOCUMENT = [...ROOT, "~subdocument", "home"];

type Heads = ReturnType<SharedJournal["append"]>;

class World {
  readonly network = createMemoryNetwork({ faults: { delayMs: [10, 10] } });
  readonly database = memoryFleet(() => Date.now());
  refusesMoves = false;
  /** Takes the place of the next append with parts. */
  onAppend: ((append: () => Heads) => Heads) | undefined;
  unwritable: GroupId | undefined;
  unreadable: GroupId | undefined;

  server(name: string): Promise<Node> {
    const journal = this.database.journal();
    const [append, read] = [journal.append.bind(journal), journal.read.bind(journal)];
    journal.append = async (what: SharedAppend) => {
      failFor(this.unwritable, what.parts ?? []);
      const hook = what.parts?.length ? this.onAppend : undefined;
      if (hook === undefined) return await append(what);
      this.onAppend = undefined;
      return await hook(() => append(what));
    };
    journal.read = async (reads, bytes) => {
      failFor(this.unreadable, reads);
      return await read(reads, bytes);
    };
    const check = checkRows(CARDS, ({ after }) => (this.refusesMoves && after?.board === "q" ? "closed" : undefined));
    return createNode({
      ...COMMON,
      fleet: journal,
      clients: this.network.transport(name),
      access: { identify: (id) => ({ id, rules: { delete: [[]] } }), checks: [check] },
    });
  }

  async client() {
    const transport = this.network.transport("ann");
    const node = await createClient({ ...COMMON, storage: memoryStorage(), transport, credential: "ann" });
    await node.connect("memory:/a");
    return node;
  }
}

function failFor(id: GroupId | undefined, groups: readonly { readonly key: string }[]): void {
  if (id !== undefined && groups.some(({ key }) => key === encodeGroupId(id))) throw new StatementFailed("a bad page");
}

// A first server imports modules. That takes real time, in which the virtual clock would run out.
beforeAll(async () => {
  const world = new World();
  await using server = await world.server("a");
  await using client = await world.client();
  await Promise.all([server.open(ROOT, NOTE), client.open(ROOT, NOTE)]);
});

it.for([
  ["nothing", "q.w q.x"],
  ["a crash", "p.x q.w"],
  ["a stall", "p.x q.w"],
  ["an unwritable target", "p.x q.w"],
  ["the target's deletion", "p.x"],
])("a move and the deletion of its origin, which meet %s, leave %s", ([fault, rows]) =>
  inVirtualTime(1, 600_000, async () => {
    const world = new World();
    const [, b] = [await world.server("a"), await world.server("b")];
    const stored = await openTable(b, CARDS);
    await stored.putAll([
      { board: "p", id: "x" },
      { board: "q", id: "w" },
    ]);
    const node = await world.client();
    const cards = await openTable(node, CARDS);
    await sleep(1000);
    await node.disconnect("a");
    void transact(() => void [cards.delete(["p", "x"]), cards.put({ board: "q", id: "x" })]);
    await sleep(10);
    await node.delete(["cards", "p"]);
    if (fault === "an unwritable target") world.unwritable = TARGET;
    world.onAppend = async (append) => {
      if (fault === "the target's deletion") await b.delete(TARGET);
      else world.refusesMoves = fault !== "nothing";
      if (fault === "a crash") world.database.crash();
      if (fault === "a stall") {
        world.network.partition(node.id, "a");
        await node.disconnect("a");
        await node.connect("memory:/b");
        await sleep(4000);
      }
      return await append();
    };
    await node.connect("memory:/a");
    await sleep(1000);
    if (world.unwritable !== undefined) [world.unwritable, world.refusesMoves] = [undefined, true];
    await sleep(15_000);
    expect([stored, cards].map((each) => rowsOf({ cards: each }).join(" "))).toEqual([rows, rows]);
  }),
);

const FAULTS = ["a restore to the first commit", "an unwritable subdocument", "an unreadable subdocument"];

it.for(["client", "server"].flatMap((who) => FAULTS.map((fault) => [who, fault])))(
  "the deletion of a document by a %s leaves no subdocument alone after %s",
  ([who, fault]) =>
    inVirtualTime(1, 600_000, async () => {
      const world = new World();
      const [a, b] = [await world.server("a"), await world.server("b")];
      for (const id of [ROOT, SUBDOCUMENT])
        await (await b.open(id, NOTE)).mutate(({ doc }) => doc.getText("body").insert(0, "text"));
      const deleter = who === "client" ? await world.client() : a;
      await deleter.open(ROOT, NOTE);
      await sleep(500);
      if (fault === "an unwritable subdocument") world.unwritable = SUBDOCUMENT;
      else if (fault === "an unreadable subdocument") world.unreadable = SUBDOCUMENT;
      else world.onAppend = (append) => append().finally(() => setTimeout(world.database.backUp(), 1000));
      const isAccepted = await deleter.delete(ROOT).then(
        () => true,
        () => false,
      );
      await sleep(2000);
      world.unwritable = world.unreadable = undefined;
      await sleep(15_000);
      const c = await world.server("c");
      const read = (id: GroupId) =>
        c.open(id, NOTE).then(
          (replica) => replica.value().body,
          (error: unknown) => (error as { code: string }).code,
        );
      const expected = isAccepted ? "GROUP_DELETED" : "text";
      expect([await read(ROOT), await read(SUBDOCUMENT)]).toEqual([expected, expected]);
    }),
);
