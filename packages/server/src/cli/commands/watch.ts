import type { Command } from "commander";
import type { WatchBody } from "../../http/api.ts";
import type { Problem } from "../../http/server/problem.ts";
import { type Client, groupPath } from "../client.ts";
import {
  type CliContext,
  type ClientOptions,
  aboutGroup,
  connect,
  groupId,
  groupPrefix,
  parseCount,
  withConnection,
} from "../context.ts";
import { readEvents } from "../../http-client/event-stream.ts";
import { CliError, EXIT, exitStatus } from "../failure.ts";
import { display } from "../output.ts";
import { jsonLine, printable } from "../../printable.ts";

const RETRY_MS = 500;

interface WatchOptions extends ClientOptions {
  readonly count?: number;
  readonly changes?: true;
  readonly follow?: true;
  readonly prefix?: string;
}

type Watched = readonly [event: string, body: WatchBody];

export function watchCommand(program: Command, { streams }: CliContext): void {
  const command = program
    .command("watch")
    .summary("print a group's value whenever it changes")
    .description(
      "Prints the value of a group and each change, until the group is deleted or the command is interrupted. " +
        "It resumes after a restart of the node.",
    )
    .argument("[id]", "the group, such as counter/views", groupId)
    .option("--count <n>", "exit after this many values, changes or deletions", parseCount)
    .option("--changes", "after the value of a map, print only its changed keys; implies --follow")
    .option("--follow", "wait for a group that does not exist, and continue after a deletion")
    .option("--prefix <prefix>", "watch all groups below a prefix, including future ones", groupPrefix)
    .addHelpText(
      "after",
      "\nExamples:\n  $ coppice watch counter/views --data ./a --json\n  $ coppice watch --prefix flags/ --changes --data ./a",
    );
  withConnection(command).action(async (id: string | undefined, options: WatchOptions) => {
    if ((id === undefined) === (options.prefix === undefined))
      command.error(
        id === undefined ? "error: missing required argument 'id'" : "error: give a group or --prefix, not both",
      );
    let left = options.count ?? Number.POSITIVE_INFINITY;
    const events = follow(options, id ?? "");
    for await (const [event, body] of options.prefix === undefined ? events : withoutResets(events)) {
      if (event === "ready") continue;
      if (isFollowing(options))
        streams.out(options.json === true ? jsonLine({ event, ...body }) : linesOf(event, body));
      else if (event === "deleted") return;
      else streams.out(options.json === true ? jsonLine(body) : `${display(body.value)}\n`);
      left--;
      if (left <= 0) return;
    }
  });
}

function isFollowing(options: WatchOptions): boolean {
  return (options.changes ?? options.follow ?? options.prefix) !== undefined;
}

function linesOf(event: string, { id = "", value, changes, detail }: WatchBody): string {
  const lines = changes?.map(
    (each) => `${JSON.stringify(each.path)} ${each.removed ? "removed" : `= ${JSON.stringify(each.value)}`}`,
  );
  const whole = event === "value" ? `= ${JSON.stringify(value)}` : detail === undefined ? event : `${event}: ${detail}`;
  return (lines ?? [whole]).map((line) => `${printable(`${id} ${line}`)}\n`).join("");
}

/** A `reset` repeats all groups. This omits the unchanged ones, and reports the missing ones as deleted. */
async function* withoutResets(events: AsyncIterable<Watched>): AsyncGenerator<Watched, void, undefined> {
  const digests = new Map<string, string | undefined>();
  let missing = new Set<string>();
  for await (const [event, body] of events) {
    const { id, digest } = body;
    if (event === "reset") missing = new Set(digests.keys());
    else if (id === undefined) {
      for (const gone of missing) if (digests.delete(gone)) yield ["deleted", { id: gone }];
      missing.clear();
    } else {
      missing.delete(id);
      if (digest === undefined || digest !== digests.get(id)) yield [event, body];
      if (event === "deleted") digests.delete(id);
      else digests.set(id, digest);
    }
  }
}

/** The events of a watch. Connects again when the connection is lost, for as long as `--timeout` allows. */
async function* follow(options: WatchOptions, id: string): AsyncGenerator<Watched, void, undefined> {
  let last = "";
  let lostAtMs: number | undefined;
  for (;;) {
    try {
      // Found anew each time: a restarted node may serve on another port.
      const client = await connect(options);
      const stream = await open(client, id, last, options);
      lostAtMs = undefined;
      for await (const { event, id: digest, data } of readEvents(stream)) {
        if (event === "error") throw refusal(data);
        last = digest;
        yield [event, JSON.parse(data) as WatchBody];
      }
    } catch (error) {
      // What is wrong before the first value is reported; afterwards the node is probably restarting.
      const isLost = error instanceof CliError ? error.status === EXIT.unreachable : true;
      if (last === "" || !isLost) throw error;
    }
    lostAtMs ??= performance.now();
    if (performance.now() - lostAtMs > options.timeout) {
      throw new CliError(EXIT.unreachable, "UNREACHABLE", `the node did not reconnect within ${options.timeout} ms`);
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
}

/** The node ends a stream whose token was revoked. */
function refusal(data: string): CliError {
  const { code, detail } = JSON.parse(data) as Problem;
  return new CliError(exitStatus(code), code, detail);
}

async function open(
  client: Client,
  id: string,
  last: string,
  options: WatchOptions,
): Promise<AsyncIterable<Uint8Array>> {
  const query = new URLSearchParams(last === "" ? {} : { after: last });
  if (options.changes) query.set("changes", "true");
  if (options.prefix !== undefined) query.set("prefix", options.prefix);
  else if (options.follow) query.set("follow", "true");
  const path = `${options.prefix === undefined ? groupPath(id, "/watch") : "/v1/watches"}?${query.toString()}`;
  const response = await aboutGroup(client, id, () => client.stream(path));
  return response.body;
}
