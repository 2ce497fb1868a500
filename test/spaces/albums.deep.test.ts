// Files in a space, when a person goes or returns.
import { randomBytes } from "node:crypto";
import { type Attachments, openAttachments } from "coppice/attachments";
import { expect, test } from "vitest";
import { entered, share, startDevice } from "./device.test-support.ts";

const HANG = { timeout: 60_000 };
const ID = ["photos"];

async function add(files: Attachments) {
  const bytes = randomBytes(600_000);
  return { bytes, ref: await files.put(new File([bytes], "a.jpg")) };
}

async function opens(files: Attachments, { ref, bytes }: Awaited<ReturnType<typeof add>>): Promise<boolean> {
  const file = await files.blob(ref, { signal: AbortSignal.timeout(HANG.timeout) });
  return bytes.equals(Buffer.from(await file.arrayBuffer()));
}

test("a phone keeps its own photo until a device of its owner has it", async () => {
  const [phone, bob] = await Promise.all([startDevice({ replicate: "opened" }), startDevice()]);
  const [album, bobs] = await share(phone, bob);
  using files = await openAttachments(album.node, ID);
  using bobsFiles = await openAttachments(bobs.node, ID);
  const held = ({ id }: { id: string }) =>
    [...album.node.groups({ within: [[...ID, id]] })].filter(({ events }) => events > 0).length;
  const [own, others] = [await add(files), await add(bobsFiles)];
  await files.uploaded(own.ref);
  expect(await opens(files, others)).toBe(true);
  // The pass that erases the copy which was read has also decided about the earlier photo.
  await expect.poll(() => held(others.ref), HANG).toBe(0);
  expect(held(own.ref)).toBe(4);

  await album.remove(album.people().find(({ isMe }) => !isMe)?.id ?? "");
  const laptop = await startDevice();
  await laptop.devices.join(await phone.devices.invite());
  const laptops = await entered(laptop, album);
  await expect.poll(() => held(own.ref), HANG).toBe(0);
  await phone.node.close();
  using laptopsFiles = await openAttachments(laptops.node, ID);
  expect(await opens(laptopsFiles, own)).toBe(true);
});

test.for([
  { goes: "is removed", replicate: undefined },
  { goes: "leaves", replicate: undefined },
  { goes: "is removed", replicate: "opened" as const },
])(
  "a person who $goes, empties its copy and returns deletes nothing (replicate: $replicate)",
  async ({ goes, replicate }) => {
    const [ann, bob] = await Promise.all([startDevice(), startDevice({ replicate })]);
    const [album, bobs] = await share(ann, bob);
    using files = await openAttachments(album.node, ID);
    using bobsFiles = await openAttachments(bobs.node, ID);
    const photos = [await add(files), await add(bobsFiles)];
    for (const photo of photos)
      expect([await opens(files, photo), await opens(bobsFiles, photo)]).toEqual([true, true]);
    await expect
      .poll(async () => (await bobsFiles.list()).map(({ state }) => state), HANG)
      .toEqual(["complete", "complete"]);
    await bobs.node.deliver();

    if (goes === "leaves") await bobs.leave();
    else await album.remove(album.people().find(({ isMe }) => !isMe)?.id ?? "");
    await expect.poll(() => bobs.state, HANG).not.toBe("member");
    const alone = await add(bobsFiles);
    for (const { ref } of [...photos, alone]) await bobsFiles.delete(ref);
    expect(await bobsFiles.list()).toEqual([]);

    const again = await bob.spaces.join(await album.invite("Bob"));
    using returned = await openAttachments(again.node, ID);
    await again.node.deliver();
    const ids = photos.map(({ ref }) => ref.id).toSorted();
    for (const device of [returned, files]) {
      await expect.poll(async () => (await device.list()).map(({ id }) => id).toSorted(), HANG).toEqual(ids);
      for (const photo of photos) expect(await opens(device, photo)).toBe(true);
    }
  },
);
