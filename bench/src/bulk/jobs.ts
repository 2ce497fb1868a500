// The jobs of the systems that run in Node.js. Each one throws unless the far end has the right bytes.
import assert from "node:assert/strict";
import type { Worker } from "../replication/worker.ts";
import type { Files } from "./data.ts";
import type { Link } from "./end.ts";
import type { Cost, Stage } from "./stage.ts";

/** Starts an end that listens, on the directory of that name. */
async function listening(stage: Stage, link: Link, name: string): Promise<[end: Worker, address: string]> {
  const end = await stage.start();
  return [end, await end.ask<string>("listen", { link, directory: stage.path(name) })];
}

async function linked(stage: Stage, link: Link): Promise<[host: Worker, guest: Worker]> {
  const [host, address] = await listening(stage, link, "host");
  const guest = await stage.start();
  await guest.ask("connect", { link, address, directory: stage.path("guest") });
  return [host, guest];
}

async function readBack(end: Worker, refs: unknown, { hashes }: Files): Promise<void> {
  await end.ask("receive", { refs });
  assert.deepEqual(await end.ask("hashFiles", { refs }), hashes, "a file has arrived with other bytes");
}

export async function betweenDevices(stage: Stage, files: Files): Promise<Cost> {
  const [sender, receiver] = await linked(stage, "pairing");
  return await stage.measure(async () => readBack(receiver, await sender.ask("put", { paths: files.paths }), files));
}

/** The download verifies the upload too. The server restarts between them, so it reads from its store. */
export async function throughServer(stage: Stage, files: Files): Promise<Record<"uploads" | "downloads", Cost>> {
  const link = "clients";
  const [host, guest] = await linked(stage, link);
  // The others have no clients. Their writer is always the end that listens.
  const [author, server, data] = stage.system === "coppice" ? [guest, host, "host"] : [host, guest, "guest"];
  let refs: unknown;
  const uploads = await stage.measure(async () => {
    refs = await author.ask("put", { paths: files.paths });
    await server.ask("receive", { refs });
  });
  const [, address] = await listening(stage, link, data);
  const reader = await stage.start();
  const downloads = await stage.measure(async () => {
    await reader.ask("connect", { link, address, directory: stage.path("reader") });
    await readBack(reader, refs, files);
  });
  return { uploads, downloads };
}

export async function firstCopy(stage: Stage, count: number): Promise<Cost> {
  const link = "members";
  const [writer] = await listening(stage, link, "source");
  const hashes = await writer.ask<string[]>("fill", { count });
  await stage.stop();
  const [, address] = await listening(stage, link, "source");
  const receiver = await stage.start();
  const cost = await stage.measure(async () => {
    await receiver.ask("connect", { link, address, directory: stage.path("copy") });
    await receiver.ask("caughtUp");
  });
  // The source has ended, so it cannot supply what the copy lacks.
  const [reader] = await listening(stage, link, "copy");
  assert.deepEqual(await reader.ask("hashMaps", { count }), hashes, "a map has arrived with other rows");
  return cost;
}
