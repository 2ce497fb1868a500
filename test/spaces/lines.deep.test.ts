// Spaces over real libp2p: relays, slow and dead lines, and many spaces on one pair of devices.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { openAttachments } from "coppice/attachments";
import { relays, startRelay } from "coppice/relay";
import { expect, onTestFinished, test } from "vitest";
import { LoopbackProxy } from "../support/loopback-proxy.ts";
import { arrives, entered, share, startDevice, write } from "./device.test-support.ts";

/** A device that can be reached only through a port of the test. */
async function behind(port: number, setTarget: (port: number) => void, options = {}) {
  const free = createServer().listen(0, "127.0.0.1");
  await once(free, "listening");
  const own = (free.address() as AddressInfo).port;
  await new Promise((resolve) => free.close(resolve));
  setTarget(own);
  return await startDevice({
    listen: [`/ip4/127.0.0.1/tcp/${own}`],
    announce: [`/ip4/127.0.0.1/tcp/${port}`],
    ...options,
  });
}

test("devices that nobody can dial share spaces and a photo through a relay", async () => {
  const relay = await startRelay({ listen: ["/ip4/127.0.0.1/tcp/0"], allow: "any" });
  onTestFinished(() => relay.close());
  const hidden = () => startDevice({ listen: [], relays: relays(relay.addresses()) });
  const [ann, bob, phone] = [await hidden(), await hidden(), await hidden()];
  await expect.poll(() => relay.status().reservations).toBe(3);
  await phone.devices.join(await bob.devices.invite());
  const [[album], [list]] = [await share(ann, bob, "Album"), await share(ann, bob, "List")];
  const [phonesAlbum, phonesList] = [await entered(phone, album), await entered(phone, list)];
  await bob.node.close();
  const photo = randomBytes(2_000_000);
  const ref = await (await openAttachments(album.node, ["photos"])).put(new Blob([photo]));
  await write(list, "milk");
  await arrives(phonesList, "milk");
  const blob = await (await openAttachments(phonesAlbum.node, ["photos"])).blob(ref);
  expect(photo.equals(Buffer.from(await blob.arrayBuffer()))).toBe(true);
});

test("a connection that has died silently is not used again", async () => {
  let [target, isOld] = [0, true];
  // Connections from before the change of network stay silent, while new ones work.
  await using old = await LoopbackProxy.open(0, () => target);
  await using entry = await LoopbackProxy.open(0, () => (isOld ? old.port : target));
  const ann = await behind(entry.port, (port) => (target = port), { heartbeatMs: 500 });
  const bob = await startDevice({ listen: [], heartbeatMs: 500 });
  const pairs = [await share(ann, bob), await share(ann, bob)];
  for (const [space, bobs] of pairs) await write(space, "before").then(() => arrives(bobs, "before"));
  old.cut();
  isOld = false;
  for (const [space] of pairs) await write(space, "after");
  for (const [, bobs] of pairs) await arrives(bobs, "after");
});

test("on a slow line, a large write in one space ends no link", { timeout: 300_000 }, async () => {
  let target = 0;
  // 128 kbit/s in each direction of each connection.
  const line = createServer((near) => {
    const far = connect(target, "127.0.0.1");
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      const carry = async () => {
        for await (const chunk of from as AsyncIterable<Buffer>)
          for (let at = 0; at < chunk.length; at += 1600)
            await sleep(Math.min(1600, chunk.length - at) / 16).then(() => to.write(chunk.subarray(at, at + 1600)));
      };
      void carry()
        .catch(() => {})
        .finally(() => to.destroy());
    }
  }).listen(0, "127.0.0.1");
  await once(line, "listening");
  onTestFinished(() => void line.close());
  const ann = await behind((line.address() as AddressInfo).port, (port) => (target = port));
  const bob = await startDevice({ listen: [] });
  const [[album, bobsAlbum], [list, bobsList]] = [await share(ann, bob), await share(ann, bob)];
  for (const [space, bobs] of [
    [album, bobsAlbum],
    [list, bobsList],
  ] as const)
    await write(space, "first").then(() => arrives(bobs, "first"));
  const ended: string[] = [];
  for (const { node, name } of [album, bobsAlbum, list, bobsList])
    node.onPeer((event) => event === "leave" && ended.push(name));
  await write(album, "large", randomBytes(300_000).toString("base64"));
  await write(list, "small");
  await arrives(bobsList, "small");
  await arrives(bobsAlbum, "large");
  expect(ended).toEqual([]);
});

test("a device has up to 100 spaces, and a new device of its owner gets them all", { timeout: 900_000 }, async () => {
  const [ann, bob, phone] = [await startDevice(), await startDevice(), await startDevice()];
  const pairs = [];
  for (let count = 0; count < 100; count++) pairs.push(await share(ann, bob));
  await expect(ann.spaces.create("More")).rejects.toMatchObject({ code: "LIMIT_EXCEEDED" });
  await phone.devices.join(await bob.devices.invite());
  // The phone enters all spaces at once, so even the first one takes as long as all of them.
  await expect.poll(() => phone.spaces.list().length, { timeout: 300_000 }).toBe(100);
  for (const [space] of pairs) await entered(phone, space);
  await bob.node.close();
  for (const [space] of pairs) await write(space, space.id);
  for (const space of phone.spaces.list()) await arrives(space, space.id);
  expect(phone.notices.filter((notice) => notice.startsWith("STORAGE"))).toEqual([]);
});
