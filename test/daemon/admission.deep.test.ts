/** @module-tag deep */
import { expect, test } from "vitest";
import { steadyAddresses } from "../support/ports.ts";
import { ask } from "./ask.test-support.ts";
import { Daemon, coppice, temporaryDirectory, until } from "./daemon.test-support.ts";

const start = async (...args: string[]): Promise<Daemon> =>
  await Daemon.start(await temporaryDirectory(), "--drain", "off", ...(await steadyAddresses()), ...args);
const idOf = (daemon: Daemon): string => daemon.ready.peerId ?? "";
const inviteOf = async (host: Daemon): Promise<string> => (await coppice(["invite", "--data", host.data])).out.trim();

async function restart(daemon: Daemon, ...args: string[]): Promise<Daemon> {
  await daemon.stop();
  return await Daemon.start(daemon.data, "--drain", "off", "--listen", daemon.listenAddress, ...args);
}

async function isLinked(at: Daemon, peer: Daemon): Promise<boolean> {
  return (await ask(at, "peers")).includes(idOf(peer));
}

async function expectRefused(peer: Daemon, at: Daemon): Promise<void> {
  expect(await ask(peer, "connect", at.address)).toContain("NOT_ADMITTED");
}

test("dropping --allow-any shuts out a visitor and whom it has invited, on invited members too", async () => {
  const open = await start("--allow-any");
  const invited = await start("--join", await inviteOf(open));
  const visitor = await start("--peer", open.address);
  const guest = await start("--join", await inviteOf(visitor));
  await until(async () => (await isLinked(open, guest)) && (await ask(invited, "members")).includes(idOf(guest)));
  const closed = await restart(open);
  await until(() => isLinked(closed, invited));
  for (const at of [closed, invited]) for (const peer of [visitor, guest]) await expectRefused(peer, at);
});

test("a peer that is taken out of --allow loses its links to those who had only that node's word", async () => {
  const listed = await start("--allow-any");
  const host = await start("--allow", idOf(listed));
  await ask(listed, "connect", host.address);
  const first = await start("--join", await inviteOf(host));
  const second = await start("--join", await inviteOf(first));
  await until(async () => (await isLinked(listed, first)) && (await isLinked(listed, second)));
  const closed = await restart(host);
  await until(async () => !(await isLinked(listed, first)) && !(await isLinked(listed, second)));
  for (const at of [closed, first, await restart(second)]) await expectRefused(listed, at);
});

test("--introductions off ends the admissions that the node has taken from others, and not its own", async () => {
  const founder = await start();
  const node = await start("--join", await inviteOf(founder));
  const [own, other] = [await start("--join", await inviteOf(node)), await start("--join", await inviteOf(founder))];
  await until(() => isLinked(node, other));
  const strict = await restart(node, "--introductions", "off");
  await until(async () => (await isLinked(strict, own)) && (await isLinked(strict, founder)));
  await expectRefused(other, strict);
});

test("the founder stays admitted after a restart, and by later members, when the inviter between them is gone", async () => {
  const founder = await start();
  const between = await start("--join", await inviteOf(founder));
  const second = await start("--join", await inviteOf(between));
  await until(() => isLinked(second, founder));
  await between.stop();
  const restarted = await restart(second);
  const third = await start("--join", await inviteOf(restarted));
  await until(async () => (await isLinked(founder, restarted)) && (await isLinked(founder, third)));
});
