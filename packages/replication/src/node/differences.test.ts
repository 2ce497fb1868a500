// A node that has missed a few edits of a large group gets about those edits.
import { CrdtError } from "@coppice/crdt";
import { SimulatedDisk } from "@coppice/storage/testing";
import { describe, expect, test } from "vitest";
import { Application } from "../roles/client/clients.test-support.ts";
import { type BaseNode, roleOf } from "./base-node.ts";
import { ID, KINDS, type Kind, UNTIMED, edit, fill, keysOf } from "./large-group.test-support.ts";
import type { NodeOptions } from "./node-options.ts";

const NO_RUNS = { limits: { tailBytesMax: 1 } };

/** A server and a reader, each with a disk that outlives its process. */
class Pair extends Application {
  readonly #disks = { server: new SimulatedDisk(), reader: new SimulatedDisk() };
  readonly #kind: Kind;
  readonly #role: "client" | "member";

  constructor(kind: Kind, role: "client" | "member") {
    super();
    this.#kind = kind;
    this.#role = role;
    this.users.set("ann", { id: "ann", rules: { write: [["notes"]] } });
  }

  async restart(options: NodeOptions = {}): Promise<BaseNode> {
    await this.stop("server");
    return await this.server({
      types: [this.#kind.type],
      storage: this.#disks.server.backend(),
      ...UNTIMED,
      ...options,
    });
  }

  /** Starts offline. */
  async reader(options: NodeOptions = {}): Promise<BaseNode> {
    await this.stop("reader");
    const own = { types: [this.#kind.type], storage: this.#disks.reader.backend(), ...UNTIMED, ...options };
    return await this.start("reader", [], this.#role === "client" ? { ...own, user: "ann", credential: "ann" } : own);
  }

  /** Links the reader until it has a key; returns the bytes that it has received. */
  async read(reader: BaseNode, key: string): Promise<number> {
    const replica = await reader.open(ID, roleOf(reader).driver.core.type(this.#kind.type.name) ?? this.#kind.type);
    await reader.connect(this.#role === "client" ? "memory:/server-clients" : "memory:/server");
    // oxlint-disable-next-line vitest/no-standalone-expect -- called from tests only
    await expect.poll(() => this.#kind.keys(replica.value()).includes(key), { interval: 5 }).toBe(true);
    return reader.peers()[0]?.bytesIn ?? Number.NaN;
  }

  /** The reader gets the group, and stops. */
  async prepare(): Promise<BaseNode> {
    const server = await this.restart();
    await fill(server, this.#kind);
    await edit(server, this.#kind, "first", 1);
    await server.snapshot();
    await this.read(await this.reader(), "first0");
    await this.stop("reader");
    return server;
  }
}

describe.each(["client", "member"] as const)("a %s", (role) => {
  test("gets the missed edits of a map after restarts and snapshots of its peer", async () => {
    await using pair = new Pair(KINDS.map, role);
    let server = await pair.prepare();
    for (const name of ["a", "b", "c"]) {
      await edit(server, KINDS.map, name, 3);
      if (name !== "c") await server.snapshot();
      server = await pair.restart();
    }
    expect(await pair.read(await pair.reader(), "c2")).toBeLessThan(2500);
  });

  test.each([
    ["yjs", 2000],
    ["automerge", 3000],
  ] as const)(
    "with offline edits gets a difference of %s from a peer without runs",
    { tags: role === "client" ? [] : ["deep"] },
    async (name, bytesMax) => {
      const kind = KINDS[name];
      await using pair = new Pair(kind, role);
      await edit(await pair.prepare(), kind, "missed", 5);
      const server = await pair.restart(NO_RUNS);
      const reader = await pair.reader();
      await edit(reader, kind, "offline", 1);
      expect(await pair.read(reader, "missed4")).toBeLessThan(bytesMax);
      await expect.poll(() => keysOf(server, kind), { interval: 5 }).toContain("offline0");
      expect(pair.codes()).toEqual([]);
    },
  );

  test.each([
    ["has a gap", { join: refuseDifferences }],
    ["is asked for with a malformed summary", { summary: () => Uint8Array.of(200) }],
    ["cannot be asked for", { summary: () => new Uint8Array() }],
  ])("gets the whole document if a difference %s", { tags: "deep" }, async (_, methods) => {
    await using pair = new Pair(KINDS.yjs, role);
    await edit(await pair.prepare(), KINDS.yjs, "missed", 1);
    await pair.restart(NO_RUNS);
    const reader = await pair.reader({ types: [{ ...KINDS.yjs.type, ...methods }] });
    await pair.read(reader, "missed0");
    expect(await keysOf(reader, KINDS.yjs)).toHaveLength(802);
    expect(pair.codes()).toEqual([]);
  });
});

function refuseDifferences(...[state, body, ...rest]: Parameters<Kind["type"]["join"]>): void {
  if (body[0] === 2) throw new CrdtError("MALFORMED", "a gap");
  KINDS.yjs.type.join(state, body, ...rest);
}
