// A register whose values are so large that its journal soon passes the 64 KiB at which a snapshot is due.
import { type MutatorOf, lwwRegister } from "@coppice/crdt";
import type { Subject } from "./subject.ts";

const type = lwwRegister<string>();
const VALUE_BYTES = 12_000;

export const LONG_JOURNAL: Subject = {
  type,
  write(mutator, random) {
    const value = random.int(1e6);
    (mutator as MutatorOf<typeof type>).set(String(value).padEnd(VALUE_BYTES));
    return [{ op: "set", path: [], value }];
  },
  read: ({ writes }) => writes.get("") ?? 0,
  observe: (value) => Number(value ?? 0),
};
