import { canonical } from "../../harness/canonical.ts";
import type { Finding } from "../../harness/report.ts";
import type { Client } from "./client.ts";
import { type Editor, entriesOfDocument } from "./editor.ts";
import type { Expectations } from "./expectations.ts";
import { get } from "./http.ts";
import type { Server } from "./server.ts";

export interface Witnesses {
  readonly servers: readonly Server[];
  readonly clients: readonly Client[];
  readonly editors: readonly Editor[];
  readonly expectations: Expectations;
  readonly registerValues: ReadonlySet<unknown>;
}

/** What is wrong at this moment. Once the writers have stopped, it must become nothing. */
export async function judge(witnesses: Witnesses): Promise<Finding[]> {
  const { expectations, clients, registerValues } = witnesses;
  const findings: Finding[] = [];
  for (const [group, expected] of expectations.groups) {
    const value = (await readEverywhere(group, witnesses, findings)) ?? [];
    const entries = Array.isArray(value) ? (value as string[]) : entriesOfDocument(value);
    for (const [kind, details] of expected.judge(entries)) findings.push([kind, `${group}: ${details}`]);
  }
  const total = Number((await readEverywhere("counter", witnesses, findings)) ?? 0);
  const increments = clients.reduce((sum, client) => sum + client.increments, 0);
  if (total !== increments) {
    findings.push([total < increments ? "LOST" : "DOUBLED", `counter: ${total} after ${increments} increments`]);
  }
  const register = await readEverywhere("register", witnesses, findings);
  if (!registerValues.has(register)) findings.push(["INVENTED", `register: nobody wrote ${canonical(register)}`]);
  return findings;
}

/** Compares all servers, clients and editors, and returns the value on the first server. */
async function readEverywhere(group: string, witnesses: Witnesses, findings: Finding[]): Promise<unknown> {
  const { servers, clients, editors } = witnesses;
  const answers = await Promise.all(servers.map((server) => get(server, group)));
  const failure = answers.find(({ status }) => status !== 200 && status !== 404);
  if (failure !== undefined) findings.push(["UNREADABLE", `${group}: status ${failure.status} ${failure.code}`]);
  const copies = [...clients, ...editors].map((reader) => reader.valueOf(group)).filter((copy) => copy !== undefined);
  const values = [...answers.map(({ value }) => value), ...copies].map(canonical);
  if (new Set(values).size > 1) {
    findings.push([
      "DIVERGED",
      `${group}: the values have ${values.map(({ length }) => length).join(", ")} characters`,
    ]);
  }
  return answers[0]?.value;
}
