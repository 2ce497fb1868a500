import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { createNode, inspect } from "coppice";
import { levelStorage } from "coppice/level";
import { createNetworkKey, libp2pTransport, pairing } from "coppice/libp2p";
import { expect, test, vi } from "vitest";
import { type Device, arrives, names, share, startDevice, write } from "./device.test-support.ts";

async function expectNothingLeft({ spaces, data, node }: Device) {
  expect([spaces.list(), spaces.failed()]).toEqual([[], []]);
  expect(await readdir(join(data, "spaces")).catch(() => [])).toEqual([]);
  expect(await inspect(node)).toEqual([]);
}

test("a wrapped code works, and a name stays text", async () => {
  const [ann, bob] = [await startDevice(), await startDevice()];
  const name = '../"Küche" 🍳 }\n';
  const code = await (await ann.spaces.create(name, { as: "Ann" })).invite("Bob");
  const joined = await bob.spaces.join(`Ann wrote:\n> ${code.match(/.{1,70}/g)?.join("\n> ")}\nSee you`);
  expect([joined.name, names(joined.people())]).toEqual([name, ["Ann", "Bob"]]);
});

test(
  "a used, revoked, expired, foreign or malformed code fails clearly, and leaves nothing",
  { tags: "deep" },
  async () => {
    const [ann, bob, cem] = [await startDevice(), await startDevice(), await startDevice()];
    const space = await ann.spaces.create("Household", { as: "Ann" });
    const [used, revoked, expired] = [await space.invite("Bob"), await space.invite("Cem"), await space.invite("Cem")];
    await bob.spaces.join(used);
    expect([await space.revoke(revoked), await space.revoke(revoked)]).toEqual([true, false]);
    const erased = await ann.spaces.create("Gone");
    const ofErased = await erased.invite("Cem");
    await erased.leave();
    await ann.spaces.erase(erased.id);
    const cases: [unknown, string, string][] = [
      [used, "NOT_ADMITTED", "already used"],
      [revoked, "NOT_ADMITTED", "was revoked"],
      [ofErased, "NOT_ADMITTED", "does not have this space"],
      [await ann.devices.invite(), "INVALID_OPTIONS", "pairs the devices of one person"],
      [used.slice(0, -20), "INVALID_OPTIONS", "incomplete or mistyped"],
      ["", "INVALID_OPTIONS", "begins with coppice-space-1."],
      [undefined, "INVALID_OPTIONS", "begins with coppice-space-1."],
    ];
    for (const [text, code, message] of cases) {
      await expect(cem.spaces.join(text as string)).rejects.toMatchObject({
        code,
        message: expect.stringContaining(message),
      });
      await expectNothingLeft(cem);
    }
    await expect(cem.devices.join(expired)).rejects.toThrow("the code of a space");
    await expect(ann.spaces.join(expired)).rejects.toThrow("give it to the other person");
    await expect(cem.spaces.join(expired, { signal: AbortSignal.abort(new Error("stop")) })).rejects.toThrow("stop");
    const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 2 * 86_400_000);
    await expect(cem.spaces.join(expired).finally(() => clock.mockRestore())).rejects.toMatchObject({
      code: "INVITE_EXPIRED",
    });
    await expectNothingLeft(cem);
    expect([names(space.people()), space.excluded(), space.state]).toEqual([["Ann", "Bob"], [], "member"]);

    await ann.node.close();
    await expect(cem.spaces.join(expired)).rejects.toMatchObject({ code: "DIAL_FAILED" });
    // The same device, in a program that does not open its spaces.
    const listen = [
      `/ip4/127.0.0.1/tcp/${/tcp\/(\d+)/.exec(Buffer.from(expired.slice(16), "base64url").toString())?.[1]}`,
    ];
    await using _ = await createNode({
      storage: levelStorage(ann.data),
      transport: libp2pTransport({ listen, admission: pairing() }),
      onNotice() {},
    });
    await expect(cem.spaces.join(expired)).rejects.toThrow("has not opened its spaces");
    await expectNothingLeft(cem);
  },
);

test("the code of a removed person does not bring that person back", { tags: "deep" }, async () => {
  const [ann, bob] = [await startDevice(), await startDevice()];
  const [space, bobs] = await share(ann, bob);
  await write(space, "before");
  await arrives(bobs, "before");
  const code = await bobs.invite("Ann");
  await expect(space.remove("Bob")).rejects.toThrow("the field `id`");
  expect(await space.remove(space.people().find(({ isMe }) => !isMe)?.id ?? "")).toBe(true);
  await expect(ann.spaces.join(code)).rejects.toThrow("not from one of its members");
  await expect.poll(() => bobs.state).toBe("removed");
  await expect(bobs.invite("Cem")).rejects.toMatchObject({ code: "NOT_ADMITTED" });
  expect([names(space.people()), space.excluded()]).toEqual([["Ann"], []]);

  await Promise.all([ann.node.close(), bob.node.close()]);
  expect((await startDevice({ data: bob.data })).spaces.list().map(({ state }) => state)).toEqual(["removed"]);
});

test("a code does not contain the network key, and names a different one as the cause", async () => {
  const networkKey = createNetworkKey();
  const [ann, bob, cem] = [await startDevice({ networkKey }), await startDevice({ networkKey }), await startDevice()];
  const code = await (await ann.spaces.create("Household")).invite("Bob");
  expect(Buffer.from(code.split(".")[1] ?? "", "base64url").toString()).not.toContain('"key"');
  await expect(cem.spaces.join(code)).rejects.toThrow("another network key");
  expect((await bob.spaces.join(code)).state).toBe("member");
});
