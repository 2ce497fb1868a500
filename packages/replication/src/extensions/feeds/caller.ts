// Makes the calls of one term to the sink: limits their time, checks their answers, and repeats the requests of a webhook.
import { type GroupId, encodeGroupId } from "@coppice/storage";
import { abortable, backoffMs, pause, withTimeout } from "@coppice/storage/basics";
import type { FeedOrigin, FeedVersion } from "../../node/feed.ts";
import type { Pending } from "./backlog.ts";
import type { FeedEnvironment } from "./capture.ts";
import { newTag } from "./records.ts";
import { SinkFailure, kindOf } from "./sink-failure.ts";
import { Throttle } from "./throttle.ts";

/** How often a request that fails for an unknown cause is sent before its content is suspected. */
const ATTEMPTS = 3;
/** The same after a timeout, for which all rows of the request have waited. */
const SILENT_ATTEMPTS = 2;
const RETRY_MS = 100;

export interface CallerEnvironment extends FeedEnvironment {
  readonly ended: AbortSignal;
  /** Whether the claim cannot have expired. */
  isClaimed(): boolean;
  failed(error: unknown, key?: string): void;
  /** The sink may hold anything of these groups. */
  doubt(keys: readonly string[]): void;
}

export interface Call {
  readonly groups: readonly Pending[];
  readonly changes: unknown[];
  readonly origin: FeedOrigin;
  /** False if a late duplicate would do harm. */
  readonly isRepeatable: boolean;
  /** Whether it is likely to fail for its content. It is then tried only once. */
  readonly isSuspect: boolean;
  /** Whether it writes no row. A handler may accept that without reaching its sink. */
  readonly isEmpty: boolean;
}

export function newOrigin(): FeedOrigin {
  return { tag: newTag(), at: Date.now() };
}

export class Caller {
  /** When the first call began that has failed since the sink last worked. */
  failingSince: number | undefined;
  /** How many calls that were not empty have succeeded. */
  successes = 0;
  readonly #environment: CallerEnvironment;
  readonly #throttle: Throttle;
  readonly #pruneOrigin = newOrigin();

  constructor(environment: CallerEnvironment) {
    this.#environment = environment;
    this.#throttle = new Throttle(environment.ended);
  }

  /** Waits for as long as the sink takes no requests at all, so that the request keeps its id and its place. */
  async deliver(call: Call): Promise<void> {
    const { sink, ended } = this.#environment;
    const silence = sink.isWebhook ? "the webhook did not answer" : "no answer";
    const repeats = sink.isWebhook && call.isRepeatable && !call.isSuspect;
    for (let failures = 0; ;) {
      try {
        await this.#ask(silence, (signal) => this.#send(call, signal), this.#isKnownToFail(call));
        if (call.isEmpty) return;
        this.failingSince = undefined;
        this.successes++;
        return;
      } catch (error) {
        const kind = kindOf(error);
        const waits = kind === "limited" || kind === "gone" || kind === "unreachable";
        const attempts = kind === "silent" ? SILENT_ATTEMPTS : ATTEMPTS;
        if (ended.aborted || kind === "refused" || !(waits || (repeats && ++failures < attempts))) throw error;
        if (waits || kind === "silent") {
          for (const pending of call.groups) pending.isFailing = true;
          this.#environment.failed(error, call.groups.length === 1 ? call.groups[0]?.key : undefined);
        } else await pause(backoffMs(failures - 1, RETRY_MS, Infinity), ended);
      }
    }
  }

  /** Whether its content has failed while other calls succeeded. Another failure then says nothing about the way to the sink. */
  #isKnownToFail({ groups, isSuspect }: Call): boolean {
    if (isSuspect) return this.successes > 0;
    return groups.some(({ rest, successes }) => rest === undefined && (successes?.[0] ?? Infinity) < this.successes);
  }

  async reserve(position: number): Promise<number> {
    const { reserve } = this.#environment.sink;
    const highest = await this.#ask("reserve gave no answer", (signal) => reserve?.(position, signal));
    if (typeof highest === "number" && Number.isSafeInteger(highest) && highest >= position) return highest;
    const answer = typeof highest === "number" ? highest : `a value of type ${typeof highest}`;
    throw new TypeError(
      `reserve must return the sink's highest position, a safe integer of at least ${position}, not ${answer}`,
    );
  }

  async versions(): Promise<FeedVersion[] | undefined> {
    const { versions, selection } = this.#environment.sink;
    if (versions === undefined) return undefined;
    const held = [...(await this.#ask("versions gave no answer", versions))];
    if (held.some(({ version, position }) => typeof version !== "string" || !Number.isSafeInteger(position)))
      throw new TypeError(
        "versions must return { group, version, position } as they were delivered; position is a number",
      );
    return held.filter(({ group }) => encodeGroupId(group).startsWith(selection));
  }

  async prune(position: number, except: readonly GroupId[]): Promise<void> {
    const { prune } = this.#environment.sink;
    if (prune === undefined) return;
    await this.#ask("prune gave no answer", (signal) => prune(position, signal, except, this.#pruneOrigin));
    this.failingSince = undefined;
  }

  #send({ groups, changes, origin }: Call, signal: AbortSignal): Promise<unknown> {
    const environment = this.#environment;
    const { sink, node } = environment;
    if (!environment.isClaimed()) throw new Error("this server could not renew its claim in time");
    const calling = (async (): Promise<unknown> => await sink.deliver(changes, node, signal, origin))();
    const settled = (error?: unknown): void => {
      // A call that was given up may have overwritten the work of a later one.
      if (signal.aborted ? error !== signal.reason : !environment.isClaimed())
        environment.doubt(groups.map(({ key }) => key));
    };
    calling.then(() => settled(), settled);
    return calling;
  }

  #ask<Answer>(
    silence: string,
    call: (signal: AbortSignal) => Answer | Promise<Answer>,
    isKnownToFail = false,
  ): Promise<Answer> {
    const { sink, ended } = this.#environment;
    const late = (): Error => new SinkFailure(`${silence} within ${sink.timeoutMs} ms (timeoutMs)`, "silent");
    return this.#throttle.run(async () => {
      const startedAt = performance.now();
      try {
        return await withTimeout(sink.timeoutMs, late, [ended], (own) => abortable(Promise.resolve(call(own)), own));
      } catch (error) {
        const kind = kindOf(error);
        if (kind === "limited" || kind === "gone" || kind === "refused") this.failingSince = undefined;
        else if (kind === "unreachable" || !isKnownToFail) this.failingSince ??= startedAt;
        throw error;
      }
    });
  }
}
