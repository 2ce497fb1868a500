import { spawn } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, readFile, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNode, lwwMap } from "coppice";
import { openAttachments } from "coppice/attachments";
import { levelStorage } from "coppice/level";
import { type KeyRing, createKeyRing, sealed } from "coppice/sealed";
import { expect, onTestFinished, test } from "vitest";

function start(cwd: string, ...args: string[]) {
  const child = spawn(process.execPath, [join(import.meta.dirname, "../dist/main.js"), ...args], { cwd });
  const exit = once(child, "close").then(([status]) => status as unknown);
  onTestFinished(async () => void (child.kill("SIGKILL"), await exit));
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk: Buffer) => (output += String(chunk)));
  return {
    exit,
    stop: () => (child.kill("SIGTERM"), exit),
    output: () => output,
    type: (line: string) => child.stdin.write(`${line}\n`),
    shows: (text: string) => expect.poll(() => output).toContain(text),
  };
}

async function filesIn(folder: string): Promise<Buffer> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  return Buffer.concat(await Promise.all(files.map(({ parentPath, name }) => readFile(join(parentPath, name)))));
}

function formsOf(key: string): (string | Buffer)[] {
  const digits = key.slice(-72, -8);
  return [digits, Buffer.from(digits, "hex")];
}

/** Types a command, and returns the arguments of the command line that it prints. */
async function invited(device: ReturnType<typeof start>, command: string): Promise<string[]> {
  await device.shows("Commands:");
  const { length } = device.output();
  const printed = () => /todo -- (.*)\n/.exec(device.output().slice(length))?.[1];
  device.type(command);
  await expect.poll(printed).toBeDefined();
  return printed()?.split(" ") ?? [];
}

async function unpair(device: ReturnType<typeof start>, folder: string): Promise<void> {
  device.type("/devices");
  const listed = new RegExp(`(\\d)\\. ${folder.split("/")[1]}`);
  await expect.poll(device.output).toMatch(listed);
  device.type(`/unpair ${listed.exec(device.output())?.[1]}`);
  await device.shows("encrypted with a new key");
}

async function quit(...devices: ReturnType<typeof start>[]): Promise<void> {
  for (const device of devices) device.type("/quit");
  await Promise.all(devices.map(({ exit }) => exit));
}

async function ringIn(folder: string, storage = "node"): Promise<KeyRing> {
  await using node = await createNode({ storage: levelStorage(join(folder, storage)), onNotice: () => {} });
  const ring = createKeyRing();
  await ring.attach(node, { store: true });
  return ring;
}

/** Reads a group from the storage of a stopped node. */
async function read<Value>(folder: string, name: string, ring: KeyRing, storage = "node"): Promise<Value[]> {
  await using node = await createNode({ storage: levelStorage(join(folder, storage)), onNotice: () => {} });
  return Object.values((await node.open(["todo", name], sealed(lwwMap(), ring))).value()) as Value[];
}

test("two devices pair through the relay, share the list, and find each other after a restart", async () => {
  const cwd = await mkdtemp(join(tmpdir(), "coppice-todo-"));
  onTestFinished(() => rm(cwd, { recursive: true, force: true }));
  let first = start(cwd);
  await first.shows("To do (0)");
  const code = /--join (\S+)/.exec(first.output())?.[1] ?? "";
  first.type("milk");
  let second = start(cwd, "--join", code);
  await second.shows("1. [ ] milk");
  second.type("/done 1");
  second.type("/done 7");
  await first.shows("1. [x] milk");
  await second.shows('There is no number "7"');

  const third = start(cwd, "--join", code, "--data", "third");
  expect([await third.exit, third.output()]).toEqual([1, expect.stringContaining("already used")]);

  for (const device of [first, second]) device.type("/quit");
  expect([await first.exit, await second.exit]).toEqual([0, 0]);
  second = start(cwd, "--data", "todo-data/second");
  second.type("bread");
  await second.shows("2. [ ] bread");
  first = start(cwd);
  await first.shows("2. [ ] bread");
  first.type("/delete 1");
  await second.shows("1. [ ] bread");
  first.type("/name my laptop\n/rename 1 my phone\ntea");
  await second.shows("tea");
  second.type("/devices");
  await second.shows("This is my phone. It is paired with:\n  1. my laptop (online");
  first.type("/unpair 1");
  await second.shows("my laptop is offline");
  await second.shows("npm run todo -- --data todo-data/second --join CODE");
  second.type("jam");
  await quit(second);
  start(cwd, "--data", "todo-data/second", ...(await invited(first, "/invite")).slice(2));
  await first.shows("jam");
});

test(
  "a keeper passes items between devices that are never online together, and cannot read them",
  { tags: "deep" },
  async () => {
    const cwd = await mkdtemp(join(tmpdir(), "coppice-todo-"));
    onTestFinished(() => rm(cwd, { recursive: true, force: true }));
    const first = start(cwd);
    await first.shows("To do (0)");
    const code = /--join (\S+)/.exec(first.output())?.[1] ?? "";
    first.type("/keeper");
    await first.shows("--keeper --join");
    const invite = /--keeper --join (\S+)\n/.exec(first.output())?.[1] ?? "";
    const [withKey, withoutKey] = [start(cwd, "--keeper", "--join", code), start(cwd, "--join", invite)];
    expect([await withKey.exit, withKey.output()]).toEqual([1, expect.stringContaining("contains the key")]);
    expect([await withoutKey.exit, withoutKey.output()]).toEqual([1, expect.stringContaining("has no key")]);
    const keeper = start(cwd, "--keeper", "--join", invite);
    await keeper.shows("Keeping 0 writes");
    let second = start(cwd, "--join", code);
    await expect.poll(() => second.output().match(/is online/g)?.length).toBeGreaterThanOrEqual(2);
    second.type("/quit");
    await second.exit;

    first.type("SECRETWORD");
    await keeper.shows("Keeping 1 writes");
    first.type("/quit");
    await first.exit;
    second = start(cwd, "--data", "todo-data/second");
    await second.shows("1. [ ] SECRETWORD");
    expect(await keeper.stop()).toBe(0);
    const stored = await filesIn(join(cwd, "todo-data/keeper"));
    const parts = ["items", "SECRETWORD", ...formsOf(code.split("+")[1] ?? "")];
    expect(parts.filter((part) => stored.includes(part))).toEqual(["items"]);
  },
);

// Seven starts follow each other, and each has a time limit of its own. The default limit is too short for their sum.
test("a removed device, with its old key and address, reads nothing that is written after the rotation", async () => {
  const cwd = await mkdtemp(join(tmpdir(), "coppice-todo-"));
  onTestFinished(() => rm(cwd, { recursive: true, force: true }));
  let laptop = start(cwd);
  laptop.type("milk");
  const keeper = start(cwd, ...(await invited(laptop, "/keeper")));
  const phoneArgs = await invited(laptop, "/invite");
  let phone = start(cwd, ...phoneArgs);
  const tabletArgs = await invited(phone, "/invite");
  let tablet = start(cwd, ...tabletArgs);
  const [phoneData = "", tabletData = ""] = [phoneArgs[1], tabletArgs[1]];
  await tablet.shows("milk");
  await expect.poll(() => new Set(tablet.output().match(/\w+ is online/g)).size).toBe(3);
  tablet.type("/done 1");
  for (const device of [laptop, phone]) await device.shows("[x] milk");
  await keeper.shows("Keeping 2 writes");
  tablet.type("/quit");
  await tablet.exit;

  const unused = await invited(laptop, "/invite");
  await unpair(laptop, phoneData);
  await start(cwd, ...unused).shows("the invite was refused");
  laptop.type("SECRETWORD");
  await keeper.shows("Keeping 4 writes");
  for (const device of [laptop, phone]) device.type("/quit");
  await Promise.all([laptop.exit, phone.exit]);

  // The tablet has missed the removal, and can hear of it only from the keeper.
  phone = start(cwd, "--data", phoneData);
  await phone.shows("[x] milk");
  tablet = start(cwd, "--data", tabletData);
  await tablet.shows("Waiting for a new key");
  expect(tablet.output()).not.toContain("SECRETWORD");
  laptop = start(cwd);
  await tablet.shows("SECRETWORD");
  tablet.type("SECRETREPLY");
  await laptop.shows("SECRETREPLY");
  await keeper.shows("Keeping 5 writes");
  await Promise.all([quit(laptop, tablet, phone), keeper.stop()]);
  const [old, current] = [await ringIn(join(cwd, phoneData)), await ringIn(join(cwd, tabletData))];
  expect([old.keys().length, current.keys().length]).toEqual([1, 3]);
  // Not even encrypted writes have reached it.
  expect(await read(join(cwd, phoneData), "items", current)).toEqual([{ text: "milk", done: true }]);

  // Nor would the keeper's disk help it.
  const kept = join(cwd, "todo-data/keeper");
  const stored = await filesIn(kept);
  expect(["SECRET", ...current.export().flatMap(formsOf)].filter((part) => stored.includes(part))).toEqual([]);
  await expect(read(kept, "items", old)).rejects.toMatchObject({ code: "NO_KEY" });
  expect(await read(kept, "items", current)).toHaveLength(3);
}, 600_000);

test("keys that a removed device gave to an uninformed one are replaced", async () => {
  const cwd = await mkdtemp(join(tmpdir(), "coppice-todo-"));
  onTestFinished(() => rm(cwd, { recursive: true, force: true }));
  let laptop = start(cwd);
  const [phoneArgs, tabletArgs] = [await invited(laptop, "/invite"), await invited(laptop, "/invite")];
  const [phoneData = "", tabletData = ""] = [phoneArgs[1], tabletArgs[1]];
  const phone = start(cwd, ...phoneArgs);
  let tablet = start(cwd, ...tabletArgs);
  await expect.poll(() => new Set(tablet.output().match(/\w+ is online/g)).size).toBe(2);
  await quit(tablet);
  await unpair(laptop, phoneData);
  await quit(laptop);

  tablet = start(cwd, "--data", tabletData);
  await tablet.shows("Commands:");
  phone.type("/rotate\n/rotate");
  await tablet.shows("Using key 3");
  laptop = start(cwd);
  laptop.type("milk");
  await tablet.shows("milk");
  tablet.type("SECRETWORD");
  await laptop.shows("SECRETWORD");
  await quit(laptop, tablet, phone);
  const old = await ringIn(join(cwd, phoneData));
  await expect(read(join(cwd, tabletData), "items", old)).rejects.toMatchObject({ code: "NO_KEY" });
});

test("a paired node without a key neither gets nor gives one, whatever its label", async () => {
  const cwd = await mkdtemp(join(tmpdir(), "coppice-todo-"));
  onTestFinished(() => rm(cwd, { recursive: true, force: true }));
  const laptop = start(cwd);
  const invite = (await invited(laptop, "/invite"))[3]?.split("+")[0];
  const other = start(cwd, "--data", "other", "--join", `${invite}+${await createKeyRing().rotate()}`);
  await other.shows("Commands:");
  for (const device of [laptop, other]) device.type("/rotate\nmilk");
  for (const device of [laptop, other]) await device.shows("Waiting for a new key");
  await quit(laptop, other);
  for (const folder of ["todo-data/first", "other"]) expect((await ringIn(join(cwd, folder))).keys()).toHaveLength(2);
});

test("the program has fewer than 150 lines", async () => {
  expect((await readFile(join(import.meta.dirname, "main.ts"), "utf8")).split("\n").length).toBeLessThan(150);
});

test("a user restores the items that another device had not seen when it cleared the list", async () => {
  const cwd = await mkdtemp(join(tmpdir(), "coppice-todo-"));
  onTestFinished(() => rm(cwd, { recursive: true, force: true }));
  let first = start(cwd);
  let second = start(cwd, ...(await invited(first, "/invite")).slice(2));
  first.type("milk");
  await second.shows("1. [ ] milk");
  await quit(first);
  second.type("/clear");
  await quit(second);
  first = start(cwd);
  first.type("bread");
  await first.shows("2. [ ] bread");
  second = start(cwd, "--data", "todo-data/second");
  await first.shows("Type /restore");
  first.type("/restore\n/restore");
  await second.shows("2. [ ] bread");
  await first.shows("Nothing is set aside");
});

/** The names of the files in the storage of a stopped device, and the number of their parts and manifests. */
async function attachmentsIn(folder: string, keysFolder = folder): Promise<[string[], number]> {
  const ring = await ringIn(keysFolder);
  await using node = await createNode({ storage: levelStorage(join(folder, "node")), onNotice: () => {} });
  const held = [...node.groups()].filter(({ id, phase }) => id.length === 4 && phase !== "deleted");
  using files = await openAttachments(node, ["todo", "files"], { wrap: (type) => sealed(type, ring) });
  // The deletion of a file that never arrived cannot finish.
  const listed = (await files.list()).filter(({ state }) => state !== "deleting");
  return [listed.map(({ name }) => name), held.length];
}

test("an attachment passes through the keeper encrypted, outlasts a removal, and is deleted with its item", async () => {
  const cwd = await mkdtemp(join(tmpdir(), "coppice-todo-"));
  onTestFinished(() => rm(cwd, { recursive: true, force: true }));
  // Random bytes around the word keep the storage's compression from hiding it.
  const pieces = Array.from({ length: 1000 }, () => [randomBytes(1000), Buffer.from("SECRETWORD")]);
  const content = Buffer.concat(pieces.flat());
  await writeFile(join(cwd, "SECRET scan.pdf"), content);
  const laptop = start(cwd);
  const keeper = start(cwd, ...(await invited(laptop, "/keeper")));
  await keeper.shows("Keeping 0 writes");
  const phoneArgs = await invited(laptop, "/invite");
  const phoneData = phoneArgs[1] ?? "";
  let phone = start(cwd, ...phoneArgs);
  await expect.poll(() => new Set(phone.output().match(/\w+ is online/g)).size).toBe(2);
  await quit(phone);
  laptop.type("tax\n/attach 1 SECRET scan.pdf");
  await laptop.shows("Encrypting: 100 %");
  await laptop.shows("SECRET scan.pdf has reached another device");
  await keeper.shows("Keeping 2 writes");
  await quit(laptop);

  phone = start(cwd, "--data", phoneData);
  await phone.shows("1. [ ] tax (SECRET scan.pdf, 1010000 bytes)");
  phone.type("/save 1 first copy");
  await phone.shows("Saving: 100 %\nSaved first copy.");
  const stored = await filesIn(join(cwd, "todo-data"));
  expect([stored.length > 3 * content.length, stored.includes("SECRET")]).toEqual([true, false]);

  await unpair(phone, "todo-data/device-first");
  const tabletArgs = await invited(phone, "/invite");
  const tablet = start(cwd, ...tabletArgs);
  await tablet.shows("1. [ ] tax (");
  tablet.type("/done 1\n/save 1 second");
  await tablet.shows("Saved second.");
  for (const name of ["first copy", "second"]) expect((await readFile(join(cwd, name))).equals(content)).toBe(true);

  tablet.type("/delete 1\nmilk");
  await phone.shows("1. [ ] milk");
  phone.type("/done 1");
  await tablet.shows("1. [x] milk");
  await keeper.shows("Keeping 7 writes");
  await Promise.all([quit(phone, tablet), keeper.stop()]);
  for (const data of [phoneData, tabletArgs[1] ?? "", "todo-data/keeper"])
    expect(await attachmentsIn(join(cwd, data), join(cwd, phoneData))).toEqual([[], 0]);
});

test("/attach and /save explain their failures, and a file that is replaced or cleared is deleted", async () => {
  const cwd = await mkdtemp(join(tmpdir(), "coppice-todo-"));
  onTestFinished(() => rm(cwd, { recursive: true, force: true }));
  const data = join(cwd, "todo-data/first");
  await Promise.all(["a", "b"].map((name) => writeFile(join(cwd, name), name)));
  let device = start(cwd);
  device.type("milk\n/save 1 c\n/attach 1\n/attach 1 c\n/attach 1 .\n/attach 1 a\n/attach 1 b\n/save 1 a");
  await quit(device);
  for (const text of ["no attachment", "Give a path", "c: there is no such", ".: it is not a file", "a: it exists"])
    expect(device.output()).toContain(text);
  expect([await readFile(join(cwd, "a"), "utf8"), await attachmentsIn(data)]).toEqual(["a", [["b"], 2]]);

  // What a device has when an item has arrived without its file.
  const ring = await ringIn(data);
  await using node = await createNode({ storage: levelStorage(join(data, "node")), onNotice: () => {} });
  const file = { id: randomUUID(), size: 1, type: "", name: "./c\u001B", hash: "0".repeat(64) };
  const list = await node.open(["todo", "items"], sealed(lwwMap(), ring));
  await list.mutate((map) => map.set("late", { text: "tea", done: false, file }));
  await node.close();
  device = start(cwd);
  device.type("/save 2 d\n/clear");
  await quit(device);
  expect(device.output()).toContain("2. [ ] tea (./c , 1 bytes)");
  expect(device.output()).toContain("Cannot save d: the attachment has not arrived");
  expect([(await readdir(cwd)).toSorted(), await attachmentsIn(data)]).toEqual([
    ["a", "b", "todo-data"],
    [[], 0],
  ]);
});

test("a second person joins a shared list by one code, and is removed with a new key", async () => {
  const cwd = await mkdtemp(join(tmpdir(), "coppice-todo-"));
  onTestFinished(() => rm(cwd, { recursive: true, force: true }));
  const [ann, bob] = [start(cwd, "--data", "ann"), start(cwd, "--data", "bob")];
  const phoneArgs = await invited(ann, "/name Ann\n/invite");
  const phone = start(cwd, ...phoneArgs);
  const share = async () => {
    const { length } = ann.output();
    const printed = () => /types: (.*)\n/.exec(ann.output().slice(length))?.[1] ?? "";
    ann.type("/share Bob");
    await expect.poll(printed).not.toBe("");
    return printed();
  };
  ann.type("PRIVATEWORD");
  const command = await share();
  ann.type("SHAREDWORD");
  bob.type(`${command.split("+")[0]}\n${command}\nbread`);
  await bob.shows("This code has no key");
  for (const device of [ann, phone, bob]) await device.shows("Shared by Ann (2):");

  ann.type("/people\n/remove 1\nLATERWORD");
  await ann.shows("with:\n  1. Bob\n");
  await ann.shows("Bob is removed, and Shared by Ann is encrypted with a new key.");
  await phone.shows("LATERWORD");
  await bob.shows("You are no member of Shared by Ann");
  await quit(ann, phone, bob);
  expect(bob.output()).not.toMatch(/PRIVATEWORD|LATERWORD/);
  for (const folder of ["ann", "bob"]) expect((await filesIn(join(cwd, folder))).includes("SHAREDWORD")).toBe(false);

  // Even with Ann's disk, Bob's keys read nothing.
  const [id = ""] = await readdir(join(cwd, "ann/spaces"));
  const withKeysOf = async (folder: string) => {
    const ring = await ringIn(join(cwd, folder, "spaces"), id);
    return await read<{ text: string }>(join(cwd, "ann/spaces"), "items", ring, id);
  };
  expect(await withKeysOf(phoneArgs[1] ?? "")).toHaveLength(3);
  await expect(withKeysOf("bob")).rejects.toMatchObject({ code: "NO_KEY" });
});
