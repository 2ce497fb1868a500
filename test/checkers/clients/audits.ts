// Checks while the faults go on.
import { until } from "../../harness/waiting.ts";
import type { Client } from "./client.ts";
import type { Handle } from "./handle.ts";
import { describe, gapsOf, judgeClaim } from "./oracle.ts";
import type { World } from "./world.ts";

/** A state is set aside in storage a moment after its writes have left the group. */
const SET_ASIDE_MS_MAX = 1500;

/** Cuts a client off at a moment when it says "saved on the server" or "set aside", and looks for all its writes there. */
export async function auditSaved({ servers, history, report }: World, client: Client): Promise<void> {
  if (servers.some(({ node }) => node === undefined) || !client.isSaved()) return;
  client.device.links("partition");
  await client.readSetAside();
  const own = history.cells.filter(({ author }) => author === client);
  for (const group of new Set(own.map((cell) => cell.group))) {
    const values = await Promise.all(servers.map((server) => server.read(group)));
    for (const cell of own.filter((each) => each.group === group)) {
      const claim = { cell, versions: cell.versions.length, onServers: values.map((value) => cell.read(value)) };
      for (const finding of judgeClaim(history, claim)) report.violation(...finding);
    }
  }
  report.count("checks", "audits");
  client.device.links("heal");
}

/** A client shows each of its own writes, unless that is set aside. */
export async function auditOwnWrites({ history, report }: World, client: Client, handle: Handle): Promise<void> {
  const { group } = handle;
  if (history.revocations.some((it) => it.device === client.device.name && it.group === group)) return;
  const value = handle.value();
  const cells = history.cells.filter(
    (cell) => cell.author === client && cell.group === group && !cell.versions.some(({ write }) => write.isInvalid),
  );
  const vanished = (): string[] =>
    cells.flatMap((cell) =>
      (gapsOf(cell, cell.read(value)) ?? []).filter(({ excuse }) => !excuse).map(({ write }) => describe(write, cell)),
    );
  report.count("checks", "own writes read back");
  if (vanished().length === 0) return;
  await until(() => client.readSetAside().then(() => vanished().length === 0), SET_ASIDE_MS_MAX);
  for (const write of vanished().slice(0, 1)) report.violation("VANISHED", `the client no longer shows ${write}`);
}
