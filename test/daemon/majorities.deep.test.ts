/** @module-tag deep */
import { createHttpClient } from "coppice/http-client";
import { expect, test } from "vitest";
import { ask } from "./ask.test-support.ts";
import { Daemon, temporaryDirectory, until } from "./daemon.test-support.ts";

async function join(host: Daemon, name: string): Promise<Daemon> {
  const [code = ""] = /coppice-invite-\S+/.exec(await ask(host, "invite")) ?? [];
  return await Daemon.start(await temporaryDirectory(), "--name", name, "--join", code);
}

function untilVoters(at: Daemon, names: string): Promise<void> {
  return until(async () => {
    const rows = (await ask(at, "members")).matchAll(/^(\w+) +(?:self|linked) +yes /gm);
    return (
      Array.from(rows, ([, name]) => name)
        .toSorted((a = "", b = "") => a.localeCompare(b))
        .join() === names
    );
  });
}

test("three default daemons lose no majority write while one is killed and replaced, and all restart in turn", async () => {
  let ann = await Daemon.start(await temporaryDirectory(), "--name", "ann");
  const [token = ""] = /cop_\S+/.exec(await ask(ann, "token", "create", "--cluster", "--scope", "write")) ?? [];
  const acknowledged: number[] = [];
  let next = 0;
  const clientOf = ({ ready }: Daemon) => createHttpClient({ urls: [ready.url ?? ""], token });
  const write = async (at: Daemon): Promise<void> => {
    const number = next++;
    const operations = [{ op: "add", args: [number] }];
    await clientOf(at).write("orders", { type: "orset", operations, ack: { replicas: "majority" } });
    acknowledged.push(number);
  };
  const expectAll = async (at: Daemon): Promise<void> => {
    const due = [...acknowledged];
    const { value } = await clientOf(at).read("orders", { consistency: "majority" });
    expect(value).toEqual(expect.arrayContaining(due));
  };
  /** No write may fail meanwhile. */
  const whileWriting = async <Result>(at: Daemon, step: () => Promise<Result>): Promise<Result> => {
    const state = { isDone: false };
    const keepWriting = async (): Promise<void> => {
      do await write(at);
      while (!state.isDone);
    };
    const [result] = await Promise.all([step().finally(() => (state.isDone = true)), keepWriting()]);
    return result;
  };
  const restart = (daemon: Daemon, name: string, writer: Daemon): Promise<Daemon> =>
    whileWriting(writer, async () => {
      await daemon.stop();
      await write(writer);
      const started = await Daemon.start(daemon.data, "--name", name);
      await untilVoters(started, "ann,bob,dan");
      await expectAll(started);
      return started;
    });

  await write(ann);
  let bob = await whileWriting(ann, () => join(ann, "bob"));
  await untilVoters(ann, "ann,bob");
  expect(await ask(ann, "members", "remove", "bob")).toMatch(/no majority of the voters.*--force.*exit 2/s);
  const cat = await whileWriting(ann, () => join(ann, "cat"));
  await untilVoters(bob, "ann,bob,cat");
  await until(async () => !(await ask(cat, "get", "orders", "--consistency", "all")).includes("exit"));
  await write(cat);
  let dan = await whileWriting(bob, async () => {
    await cat.stop("SIGKILL");
    await expectAll(ann);
    expect(await ask(ann, "members", "remove", "cat")).toMatch(/^removed cat/);
    const replacement = await join(ann, "dan");
    await untilVoters(ann, "ann,bob,dan");
    await until(async () => !(await ask(ann, "get", "orders", "--consistency", "all")).includes("exit"));
    return replacement;
  });
  ann = await restart(ann, "ann", dan);
  bob = await restart(bob, "bob", ann);
  dan = await restart(dan, "dan", bob);
  for (const daemon of [ann, bob, dan]) await expectAll(daemon);
});
