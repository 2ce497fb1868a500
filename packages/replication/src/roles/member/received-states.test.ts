import { Random } from "@coppice/crdt/testing";
import { createGroupStore } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test } from "vitest";
import { seeds } from "../../../../../scripts/seeds.mjs";
import { edit, everything } from "../../clients/rebase/rebase.test-support.ts";
import { Grove } from "../../node/nodes.test-support.ts";

test.each(seeds(3))("a state that was stored as it came loads to the state of its source, seed %i", async (seed) => {
  await using grove = new Grove();
  const random = new Random(seed);
  const disks = { source: new SimulatedDisk(), copy: new SimulatedDisk() };
  const start = (name: keyof typeof disks, peers: string[] = []) =>
    grove.start(name, peers, { types: [everything], storage: createGroupStore(disks[name].backend()) });
  const writer = await start("source");
  const values = [];
  for (let index = 0; index < 8; index++) {
    using replica = await writer.open(["g", index], everything);
    await replica.mutate((all) => all.values.set("first", index));
    for (let left = random.below(60); left > 0; left--) await replica.mutate((all) => edit(all, random));
    values.push(replica.value());
  }
  // After a restart from snapshots, the source has no events to send.
  await writer.snapshot();
  await grove.stop("source");
  await start("source");
  await (await start("copy", ["source"])).caughtUp();
  await grove.stop("source");
  await grove.stop("copy");
  const copy = await start("copy");
  for (const [index, value] of values.entries())
    expect((await copy.open(["g", index], everything)).value()).toEqual(value);
});
