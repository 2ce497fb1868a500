import { HttpClientError, type HttpWriteOptions, createHttpClient } from "coppice/http-client";
import type { Report } from "../../../harness/report.ts";
import { until } from "../../../harness/waiting.ts";
import type { Deployment } from "./deployment.ts";
import type { Service } from "./service.ts";

const PREFIX = "jobs/";
const INCREMENT = { type: "gcounter", operations: [{ op: "increment" }] };

/** Groups that one service creates, changes and deletes under conditions. Nobody else writes them, so each outcome is known. */
export class Conditions {
  readonly #report: Report;
  /** Whether each group must be listed. One whose creation or deletion has failed has no entry. */
  readonly #exists = new Map<string, boolean>();
  #count = 0;

  constructor(report: Report) {
    this.#report = report;
  }

  async run(service: Service, deletes: boolean): Promise<void> {
    const group = `${PREFIX}j${++this.#count}`;
    const write = async (options: HttpWriteOptions, isMet: boolean) => {
      const result = await service.attempt(() => service.client.write(group, INCREMENT, options));
      const hasFailed = result instanceof HttpClientError;
      if (hasFailed && result.code !== "PRECONDITION_FAILED") return undefined;
      this.#report.count("checks", "conditions");
      if (hasFailed === isMet) {
        const outcome = `${hasFailed ? "refused" : "applied"} with ${JSON.stringify(options)}`;
        this.#report.violation("CONDITION", `a write of ${service.name} to ${group} was ${outcome}`);
      }
      return hasFailed ? undefined : result;
    };
    const first = await write({ ifNoneMatch: "*" }, true);
    if (first === undefined) return;
    this.#exists.set(group, true);
    await write({ ifNoneMatch: "*", sessionToken: first.sessionToken }, false);
    const second = await write({ ifMatch: first.digest, sessionToken: first.sessionToken }, true);
    if (second === undefined) return;
    const { digest, sessionToken } = second;
    await write({ ifMatch: first.digest, sessionToken }, false);
    if (!deletes) return;
    this.#exists.delete(group);
    const deleted = await service.attempt(() => service.client.delete(group, { ifMatch: digest, sessionToken }));
    if (!(deleted instanceof HttpClientError)) this.#exists.set(group, false);
    else if (deleted.applied === false) this.#exists.set(group, true);
  }

  /** Waits until each daemon lists the groups that exist, and none that was deleted. */
  async judgeLists({ daemons, clusterToken: token, environment }: Deployment): Promise<void> {
    for (const { url, storage } of daemons) {
      const client = createHttpClient({ urls: [url], token });
      let wrong: string[] = [];
      const isRight = async (): Promise<boolean> => {
        const listed = new Set<string>();
        for await (const { id } of client.list({ prefix: PREFIX })) listed.add(id);
        wrong = [...this.#exists].filter(([group, exists]) => listed.has(group) !== exists).map(([group]) => group);
        return wrong.length === 0;
      };
      if (!(await until(isRight, environment.patienceMs, 250)))
        this.#report.violation("LISTED", `${storage} is wrong about ${wrong.join(", ")}`);
    }
  }
}
