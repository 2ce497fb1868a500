import { afterEach, expect, test, vi } from "vitest";
import { type TestPeer, linked } from "../../../testing/test-peer.ts";
import { LOOPBACK, Lab } from "../lab.test-support.ts";
import type { Libp2pTransportOptions } from "../libp2p-transport.ts";
import { createNetworkKey } from "../network-key.ts";
import { type Invite, formatInvite, parseInvite } from "./invite-text.ts";
import { type Pairing, pairing } from "./pairing.ts";

const lab = new Lab();
afterEach(() => lab.close());

interface Device {
  readonly peer: TestPeer;
  readonly devices: Pairing;
  readonly secrets: Map<string, Uint8Array>;
}

async function start(options: Libp2pTransportOptions = {}, secrets = new Map<string, Uint8Array>()): Promise<Device> {
  const devices = pairing();
  return { peer: await lab.start({ allow: [], admission: devices, ...options }, secrets), devices, secrets };
}

async function pair(host: Device, guest: Device, label = ""): Promise<void> {
  await guest.devices.join(await host.devices.invite({ label }));
  await linked(host.peer, guest.peer);
}

function changed(code: string, fields: Partial<Invite>): string {
  return formatInvite({ ...parseInvite(code), ...fields });
}

function failure(code: string, message: RegExp): object {
  return { code, message: expect.stringMatching(message) as string };
}

function peersOf({ devices }: Device): Set<string> {
  return new Set(devices.list().map(({ peer }) => peer));
}

function failWrites({ secrets }: Device): Disposable {
  return vi.spyOn(secrets, "set").mockImplementation(() => {
    throw new Error("the disk is full");
  });
}

test("a code pairs two devices, once", { tags: "deep" }, async () => {
  const [laptop, phone, late] = await Promise.all([start(), start({ listen: [] }), start()]);
  const code = await laptop.devices.invite({ label: "phone" });
  const host = { peer: laptop.peer.id, label: "laptop", addresses: [laptop.peer.address] };
  expect(await phone.devices.join(`Here it is: ${code}\n`, { label: "laptop" })).toEqual(host);
  await linked(laptop.peer, phone.peer);
  expect(phone.devices.list()).toEqual([{ ...host, lastContactAt: expect.any(Number) }]);
  // A retry on the same device succeeds: it may have missed the answer.
  await phone.devices.join(code);
  await expect(late.devices.join(code)).rejects.toMatchObject(failure("NOT_ADMITTED", /already used/));
  await laptop.devices.invite();
  await expect(late.devices.join(code)).rejects.toMatchObject(failure("NOT_ADMITTED", /already used/));
  expect(late.devices.list()).toEqual([]);
  expect(laptop.devices.list()).toEqual([
    { peer: phone.peer.id, label: "phone", addresses: [], lastContactAt: expect.any(Number) },
  ]);
});

test(
  "expired, revoked and mistyped codes fail with their cause, and leave the right code usable",
  { tags: "deep" },
  async () => {
    const [host, guest] = await Promise.all([start(), start()]);
    const [code, revoked] = [await host.devices.invite(), await host.devices.invite()];
    expect([await host.devices.revoke(revoked), await host.devices.revoke(revoked)]).toEqual([true, false]);
    const { address } = host.peer;
    const cases: readonly [string, object][] = [
      [revoked, failure("NOT_ADMITTED", /revoked/)],
      [changed(code, { expiresAt: 1e12 }), failure("INVITE_EXPIRED", /expired at 2001-09-09.*clocks/)],
      [
        changed(code, { code: parseInvite(code).code.with(20, 0).with(21, 0).with(22, 0) }),
        failure("NOT_ADMITTED", /mistyped/),
      ],
      [changed(code, { addresses: [address.replace("tcp", "tcq")] }), failure("INVALID_OPTIONS", /mistyped/)],
      [changed(code, { addresses: [address.replace(/\/p2p.*/, "")] }), failure("INVALID_OPTIONS", /mistyped/)],
      [changed(code, { addresses: [address.replace(/tcp\/\d+/, "tcp/1")] }), failure("DIAL_FAILED", /copied exactly/)],
      [changed(code, { expiresAt: -1e30 }), failure("INVALID_OPTIONS", /mistyped/)],
      [changed(code, { networkKey: createNetworkKey() }), failure("INVALID_OPTIONS", /networkKey/)],
      [code.slice(0, -9), failure("INVALID_OPTIONS", /incomplete/)],
      [undefined as never, failure("INVALID_OPTIONS", /not a valid invite/)],
    ];
    for (const [wrong, error] of cases) await expect(guest.devices.join(wrong)).rejects.toMatchObject(error);
    await expect(host.devices.join(code)).rejects.toMatchObject(failure("INVALID_OPTIONS", /other device/));
    expect([guest.devices.list(), host.devices.list()]).toEqual([[], []]);
    await guest.devices.join(code);
  },
);

test("misuse is reported", async () => {
  await expect(pairing().invite()).rejects.toMatchObject(failure("CLOSED", /admission/));
  const { devices, peer } = await start({ listen: [] });
  await expect(devices.invite()).rejects.toMatchObject(failure("INVALID_OPTIONS", /relays/));
  for (const options of [{ lable: "" }, { label: "x".repeat(101) }, { expiresInSeconds: 0 }, { domains: "a" }]) {
    const named = new RegExp(Object.keys(options).join());
    await expect(devices.invite(options as never)).rejects.toMatchObject(failure("INVALID_OPTIONS", named));
  }
  await expect(lab.start({ admission: devices })).rejects.toMatchObject(failure("INVALID_OPTIONS", /each node/));
  await peer.transport.stop();
  expect(() => devices.list()).toThrow(/no running node/);
  const damaged = new Map([["pairing", Uint8Array.of(123)]]);
  await expect(start({}, damaged)).rejects.toMatchObject(failure("INVALID_OPTIONS", /damaged/));
});

test.for(["host", "guest"])(
  "after both restart, the %s dials the other at its stored address",
  { tags: "deep" },
  async (who) => {
    const [host, guest] = await Promise.all([start(), start()]);
    await pair(host, guest);
    const [dialler, listener] = who === "host" ? [host, guest] : [guest, host];
    const listen = [listener.peer.address.replace(/\/p2p.*/, "")];
    await lab.close();
    const first = await start({ listen: [] }, dialler.secrets);
    await linked(first.peer, (await start({ listen }, listener.secrets)).peer);
  },
);

test("an invite survives a restart, and carries the network key", { tags: "deep" }, async () => {
  const networkKey = createNetworkKey();
  const host = await start({ networkKey });
  const code = await host.devices.invite();
  const listen = [host.peer.address.replace(/\/p2p.*/, "")];
  await host.peer.transport.stop();
  const again = await start({ networkKey, listen }, host.secrets);
  const guest = await start({ networkKey: parseInvite(code).networkKey ?? "" });
  await guest.devices.join(code);
  await linked(again.peer, guest.peer);
});

test("a join ends when its signal fires or its node stops", { tags: "deep" }, async () => {
  const [host, guest] = await Promise.all([start(), start()]);
  const code = await host.devices.invite();
  await expect(guest.devices.join(code, { signal: AbortSignal.abort("no") })).rejects.toBe("no");
  const joining = guest.devices.join(code).catch((error: unknown) => error);
  await guest.peer.transport.stop();
  expect(await joining).toMatchObject({ code: "CLOSED" });
});

test("a removal reaches all devices, survives a restart, and a new invite undoes it", { tags: "deep" }, async () => {
  const [first, second, third] = await Promise.all([start(), start(), start()]);
  await pair(first, second, "second");
  await pair(first, third, "third");
  await expect.poll(() => peersOf(second)).toEqual(new Set([first.peer.id, third.peer.id]));
  await expect.poll(() => peersOf(third)).toEqual(new Set([first.peer.id, second.peer.id]));
  await second.peer.transport.connect(third.peer.address);

  // The first device never joined anything, so no invite names it.
  expect([await second.devices.remove(first.peer.id), await second.devices.remove(first.peer.id)]).toEqual([
    true,
    false,
  ]);
  expect(second.peer.links.has(first.peer.id)).toBe(false);
  await first.peer.until("no links", () => first.peer.links.size === 0);
  expect(third.devices.list()).toMatchObject([{ peer: second.peer.id, label: "second" }]);

  await third.peer.transport.stop();
  const again = await start({ listen: [LOOPBACK], allow: "any" }, third.secrets);
  await expect(first.peer.transport.connect(again.peer.address)).rejects.toMatchObject({ code: "NOT_ADMITTED" });
  await pair(first, again);
  await expect.poll(() => peersOf(second)).toContain(first.peer.id);
});

test("remove rejects anything but a peer id, and names the device that has a label", async () => {
  const [laptop, phone] = await Promise.all([start(), start()]);
  await pair(laptop, phone, "phone");
  const { id, address } = phone.peer;
  const labelled = failure("INVALID_OPTIONS", new RegExp(`"phone" is the label of ${id}`));
  await expect(laptop.devices.remove("phone")).rejects.toMatchObject(labelled);
  for (const wrong of ["tablet", "", id.slice(0, -1), ` ${id}`, address, undefined, { peer: id }]) {
    await expect(laptop.devices.remove(wrong as never)).rejects.toMatchObject(failure("INVALID_OPTIONS", /peer id/));
  }
  expect(peersOf(laptop)).toEqual(new Set([id]));
});

test("a call of remove that overlaps another ends as that one does", async () => {
  const [laptop, phone] = await Promise.all([start(), start()]);
  await pair(laptop, phone);
  const remove = async (): Promise<boolean[]> => [
    await laptop.devices.remove(phone.peer.id),
    laptop.peer.links.has(phone.peer.id),
  ];
  {
    using _ = failWrites(laptop);
    const results = await Promise.allSettled([remove(), remove()]);
    expect(results.map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  }
  expect(await Promise.all([remove(), remove()])).toEqual([
    [true, false],
    [false, false],
  ]);
});

test("a code stays revoked after a restart if revoke was repeated after a failure", async () => {
  const [host, guest] = await Promise.all([start(), start()]);
  const code = await host.devices.invite();
  {
    using _ = failWrites(host);
    await expect(host.devices.revoke(code)).rejects.toThrow("full");
  }
  await host.devices.revoke(code);
  await host.peer.transport.stop();
  const addresses = [(await start({}, host.secrets)).peer.address];
  await expect(guest.devices.join(changed(code, { addresses }))).rejects.toMatchObject({ code: "NOT_ADMITTED" });
});
