import { expect, test } from "vitest";
import { createMemoryNetwork, createNode, lwwMap } from "../index.ts";
import { createKey, reseal, sealed } from "./index.ts";

test("a device's deletion also erases the readable copy that a rotation has left on another", async () => {
  const [network, former] = [createMemoryNetwork(), createKey()];
  const start = (name: string) =>
    createNode({ transport: Object.assign(network.transport(name), { approach: "pairs" as const }), onNotice() {} });
  await using laptop = await start("laptop");
  await using phone = await start("phone");
  await phone.connect("memory:/laptop");
  const shown = await phone.open("notes", sealed(lwwMap<string>(), [former]));
  await shown.mutate((map) => map.set("text", "private"));
  await phone.deliver();
  await reseal(await laptop.open("notes", sealed(lwwMap<string>(), [createKey(), former])));
  await expect.poll(() => phone.superseded()).toHaveLength(1);
  await laptop.delete("notes");
  await expect.poll(() => phone.superseded()).toEqual([]);
});
