// What commands and `inspect` say about a device's spaces, and spaces whose storage is locked, lost or restored.
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { createNode, inspect } from "coppice";
import { levelStorage } from "coppice/level";
import { expect, test } from "vitest";
import { coppice, temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { arrives, entered, map, share, startDevice, types, write } from "./device.test-support.ts";

test("commands name the spaces that they omit, and a restored space is merged when its device returns", async () => {
  const [ann, bob, work] = [await startDevice(), await startDevice(), await temporaryDirectory()];
  const [space, bobs] = await share(ann, bob);
  await (await ann.node.open("own", map)).mutate((own) => own.set("a", "b"));
  await write(space, "sent");
  await arrives(bobs, "sent");
  await bob.node.close();
  await write(space, "unsent");
  await ann.node.close();

  const [file, spaceFile, place] = [
    join(work, "own"),
    join(work, "space"),
    `level:${join(ann.data, "spaces", space.id)}`,
  ];
  for (const command of [["backup", file], ["export", `${file}2`], ["check"], ["repair"], ["restore", file]]) {
    const args = [...command, "--data", ann.data];
    expect(await coppice(args)).toMatchObject({
      status: 8,
      err: expect.stringContaining(`1 space: "Household" (--storage ${place})`),
    });
    expect(await coppice([...args, "--without-spaces"])).toMatchObject({ status: 0, err: "" });
  }
  expect(await coppice(["backup", spaceFile, "--storage", place])).toMatchObject({ status: 0 });

  const data = join(work, "new");
  expect(await coppice(["restore", file, "--data", data])).toMatchObject({ status: 0 });
  expect(await coppice(["restore", spaceFile, "--data", join(data, "spaces", space.id)])).toMatchObject({ status: 0 });
  const [restored, { spaces }] = [await startDevice({ data }), await startDevice({ data: bob.data })];
  const again = spaces.list()[0] ?? bobs;
  const revoked = await again.invite("Ann");
  await again.revoke(revoked);
  await expect(restored.spaces.join(revoked)).rejects.toMatchObject({ code: "NOT_ADMITTED" });
  expect(restored.spaces.list().map(({ state }) => state)).toEqual(["left"]);
  await restored.spaces.join(await again.invite("Ann"));
  await arrives(again, "unsent");
});

test("inspect lists the groups of open spaces, and names the others", async () => {
  const ann = await startDevice();
  const space = await ann.spaces.create("Household");
  await write(space, "milk");
  expect(await inspect(ann.node)).toMatchObject([{ space: "Household", group: "list", unsent: 1 }]);
  expect(await inspect(space.node)).toEqual([expect.not.objectContaining({ space: "Household" })]);
  await ann.node.close();
  await using node = await createNode({ types, storage: levelStorage(ann.data) });
  expect(await inspect(node)).toMatchObject([{ space: "Household", group: "", waitingFor: "open" }]);
});

test("a locked space is reported and opens later; one whose files are gone returns from another device", async () => {
  const [laptop, phone] = [await startDevice(), await startDevice()];
  await laptop.devices.join(await phone.devices.invite());
  const [locked, gone] = [await laptop.spaces.create("Locked"), await laptop.spaces.create("Gone")];
  await write(gone, "milk");
  await arrives(await entered(phone, gone), "milk");
  await laptop.node.close();
  await rm(join(laptop.data, "spaces", gone.id), { recursive: true });
  await using other = await createNode({ types, storage: levelStorage(join(laptop.data, "spaces", locked.id)) });

  const again = await startDevice({ data: laptop.data });
  expect(again.spaces.failed()).toMatchObject([{ name: "Locked", error: { code: "LOCKED" } }]);
  expect(again.notices).toContainEqual(expect.stringMatching(/^STORAGE_FAILED .*"Locked"/));
  expect(again.spaces.list().map(({ name, state }) => [name, state])).toEqual([["Gone", "removed"]]);
  await arrives(await entered(again, gone), "milk");
  await other.close();
  await entered(again, locked);
  expect(again.spaces.failed()).toEqual([]);
});
