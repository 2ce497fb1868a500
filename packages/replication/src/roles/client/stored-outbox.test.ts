import type { BaseGroupStorage } from "@coppice/storage";
import { expect, it } from "vitest";
import { decodeJson, encodeJson } from "../../basics/bytes.ts";
import type { OutboxRecord } from "../../clients/protocol/writes/outbox.ts";
import { readOutbox, writeOutbox } from "./stored-outbox.ts";

/** Stores a record, lets release 0.2.0 log in as `user` if one is given, and reads it again. */
async function pass(record: Omit<OutboxRecord, "groups">, user?: string) {
  let bytes: Uint8Array = new Uint8Array();
  const storage = {
    readSecret: async () => bytes,
    writeSecret: async (_: string, written: Uint8Array) => void (bytes = written),
  } as unknown as BaseGroupStorage;
  await writeOutbox(storage, { ...record, groups: {} }, 1);
  const stored = decodeJson(bytes) as OutboxRecord;
  if (user !== undefined) bytes = encodeJson({ ...stored, user });
  const read = await readOutbox(storage, 1);
  return { owner: stored.user, read: { user: read?.user, claim: read?.claim, pending: read?.pending } };
}

it.for([{ pending: "!ann" }, { user: "bob", claim: "!bob", pending: "!ann" }])(
  "shows release 0.2.0 the owner of the writes as the user: %o",
  async (record) => expect(await pass(record)).toEqual({ owner: "!ann", read: record }),
);

it.for([{ pending: "!ann" }, { user: "ann", claim: "!ann" }])(
  "forgets the claims from before a login of release 0.2.0: %o",
  async (record) => expect((await pass(record, "bob")).read).toEqual({ user: "bob" }),
);
