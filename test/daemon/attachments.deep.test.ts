// Attachments of clients on the servers that `coppice start` runs: a daemon, a restored daemon, and a fleet.
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { type AnyCrdtType, createNode, memoryStorage } from "coppice";
import { type AttachmentRef, type Attachments, attachmentTypes, openAttachments } from "coppice/attachments";
import { createKeyRing, sealed } from "coppice/sealed";
import { webSocketTransport } from "coppice/websocket";
import { describe, expect, onTestFinished, test } from "vitest";
import { NO_FLEETS, canRunFleets, fleetUrl } from "../support/fleet-database.ts";
import { Daemon, coppice, temporaryDirectory } from "./daemon.test-support.ts";
import { fleetDatabase, startServer, users } from "./fleet.test-support.ts";

const CONTENT = new Uint8Array(randomBytes(1_000_000));
const DELETE = ["--access-delete", "shared/files/"];
const keys = createKeyRing();
await keys.rotate();

async function expectContent(files: Attachments, ref: AttachmentRef): Promise<void> {
  expect(Buffer.from(await (await files.blob(ref)).arrayBuffer()).equals(CONTENT)).toBe(true);
}

async function expectDeleted(files: Attachments, ref: AttachmentRef): Promise<void> {
  await expect(files.blob(ref)).rejects.toMatchObject({ code: "GROUP_DELETED" });
}

async function upload(files: Attachments, name: string): Promise<AttachmentRef> {
  const ref = await files.put(new File([CONTENT], name));
  await files.uploaded(ref);
  return ref;
}

describe.each([
  ["plain", (type: AnyCrdtType) => type],
  ["encrypted", (type: AnyCrdtType) => sealed(type, keys)],
])("%s attachments", (_name, wrap) => {
  /** The flags of a server with users, and what starts a new client of one. */
  async function setUp() {
    const { flags, sign } = await users();
    const client = async ({ ready }: Daemon, user: string) => {
      const transport = webSocketTransport([`${ready.url}/v1/link`]);
      const node = await createNode({
        types: attachmentTypes,
        storage: memoryStorage(),
        transport,
        credential: await sign(user),
      });
      onTestFinished(() => node.close());
      await expect.poll(() => node.login).toBe("accepted");
      return await openAttachments(node, ["shared", "files"], { wrap });
    };
    return { flags, client };
  }

  async function share({ client }: Awaited<ReturnType<typeof setUp>>, one: Daemon, other: Daemon): Promise<void> {
    const [ann, bob] = [await client(one, "ann"), await client(other, "bob")];
    const ref = await upload(ann, "photo");
    await expectContent(bob, ref);
    await expect.poll(() => bob.list()).toMatchObject([{ ...ref, state: "complete" }]);
    await bob.delete(ref);
    await expect.poll(() => ann.list()).toEqual([]);
    for (const files of [ann, bob, await client(one, "eve")]) await expectDeleted(files, ref);
  }

  test("are shared and deleted through a daemon", async () => {
    const stage = await setUp();
    const daemon = await Daemon.start(await temporaryDirectory(), ...stage.flags, ...DELETE);
    await share(stage, daemon, daemon);
  });

  test("stay if their user may only write", async () => {
    const { flags, client } = await setUp();
    const ann = await client(await Daemon.start(await temporaryDirectory(), ...flags), "ann");
    const ref = await upload(ann, "photo");
    await expect(ann.delete(ref)).rejects.toMatchObject({ code: "FORBIDDEN" });
    await expectContent(ann, ref);
  });

  test("survive a backup and restore, and deleted ones stay deleted", async () => {
    const [{ flags, client }, root] = [await setUp(), await temporaryDirectory()];
    const [data, backup, newData] = [join(root, "old"), join(root, "backup"), join(root, "new")];
    const daemon = await Daemon.start(data, ...flags, ...DELETE);
    const ann = await client(daemon, "ann");
    const [kept, deleted] = [await upload(ann, "kept"), await upload(ann, "deleted")];
    await ann.delete(deleted);
    const witness = await client(daemon, "bob");
    await expect.poll(() => witness.list()).toMatchObject([kept]);
    expect(await coppice(["backup", backup, "--data", data])).toMatchObject({ status: 0 });
    await daemon.stop();
    expect(await coppice(["restore", backup, "--data", newData])).toMatchObject({ status: 0 });

    const eve = await client(await Daemon.start(newData, ...flags, ...DELETE), "eve");
    expect(await eve.list()).toMatchObject([{ ...kept, state: "complete" }]);
    await expectContent(eve, kept);
    await expectDeleted(eve, deleted);
    await eve.delete(kept);
    await expectDeleted(eve, kept);
  });

  test.skipIf(!canRunFleets)(`are shared and deleted through two servers of a fleet (${NO_FLEETS})`, async () => {
    const [stage, { direct, pooled }] = [await setUp(), await fleetDatabase()];
    const start = (port: number) => startServer(fleetUrl(port, "f"), ...stage.flags, ...DELETE);
    await share(stage, ...(await Promise.all([start(direct), start(pooled)])));
  });
});
