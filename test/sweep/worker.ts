// The process that has the shim. It does one request after the other, and outlasts many cases.
import type { Finding } from "../harness/report.ts";
import { type EngineName, makeSeed } from "./engines.ts";
import { judge } from "./oracle.ts";
import { type Case, type Outcome, Scenario } from "./scenario.ts";

export type Request =
  | { readonly task: "seed"; readonly engine: EngineName; readonly seed: string }
  | { readonly task: "run"; readonly case: Case; readonly patienceMs: number }
  | { readonly task: "judge"; readonly engine: EngineName; readonly outcome: Outcome };

/** `findings` ends a request. */
export type Message = { readonly change: Partial<Outcome> } | { readonly findings: readonly Finding[] };

const root = process.env["SWEEP_ROOT"] ?? "";
const send = (message: Message): void => void process.send?.(message);

async function perform(request: Request): Promise<readonly Finding[]> {
  if (request.task === "judge") return await judge(request.engine, root, request.outcome);
  if (request.task === "seed") await makeSeed(request.engine, `${root}/data`, request.seed);
  else await new Scenario(request.case, { ...request, root, tell: (change) => send({ change }) }).run();
  return [];
}

process.on("message", (request: Request) => void perform(request).then((findings) => send({ findings })));
process.on("disconnect", () => process.kill(process.pid, "SIGKILL"));
