// Repeats a call until a node has answered it, and decides where each attempt goes.
import { backoffMs, onAbort, whenAborted, withTimeout } from "@coppice/storage/basics";
import { withSharedTimeout } from "../shared-timeout.ts";
import type { Answer, Call, Outcome } from "./call.ts";
import { HttpClientError } from "./error.ts";
import { type Failure, connectionFailure, isOk, responseFailure } from "./failure.ts";
import type { NodeChoice } from "./node-choice.ts";
import { type Held, Placement } from "./placement.ts";
import type { Sender } from "./sender.ts";

export interface CallerEnvironment {
  readonly nodes: NodeChoice;
  readonly sender: Sender;
  readonly token: string | ((url: string) => string | Promise<string>);
  readonly timeoutMs: number;
}

const PAUSE_MS_FIRST = 10;
const PAUSE_MS_MAX = 500;

export class Caller {
  readonly placement: Placement;
  readonly #environment: CallerEnvironment;
  readonly #nodes: NodeChoice;

  constructor(environment: CallerEnvironment) {
    this.#environment = environment;
    this.#nodes = environment.nodes;
    this.placement = new Placement(environment.nodes, (...attempt) => this.#attempt(...attempt));
  }

  /** Rejects with `HttpClientError`. */
  async call(call: Call, given: AbortSignal | undefined): Promise<Answer> {
    const { timeoutMs } = this.#environment;
    const result = await withSharedTimeout(timeoutMs, late, given, (signal) => this.#repeat(call, signal));
    if (result !== undefined && "body" in result) return result;
    if (given?.aborted === true)
      throw new HttpClientError("ABORTED", "the call was aborted", call.state, { cause: given.reason });
    // Their node may be gone for good, and the caller has now been told.
    if (result !== undefined && "awaited" in result) for (const write of result.awaited) write.isAbandoned = true;
    const { code, detail } = result ?? { code: "UNREACHABLE", detail: `no node is ready: ${this.#nodes.reasons}` };
    throw new HttpClientError(code, detail, call.state);
  }

  /** The answer, or the last failure; undefined when no node was tried. */
  async #repeat(call: Call, signal: AbortSignal): Promise<Answer | Failure | Held | undefined> {
    let failure: Failure | undefined;
    // A proxy that answers the probes itself could send a call round in circles.
    let movesLeft = 2 * this.#nodes.urls.length;
    for (let retries = 0; !signal.aborted; retries++) {
      if (call.write !== undefined && call.state.url === undefined) this.#nodes.doubtIfIdle();
      const chosen = call.state.url ?? (await this.#nodes.choose(signal));
      const hasMoved = chosen !== undefined && chosen !== call.state.url && this.placement.own.hasUsedOther(chosen);
      const place = hasMoved ? await this.placement.place(chosen, call, signal) : chosen;
      if (typeof place === "string") {
        // An attempt that only this node can serve must not be turned away.
        call.mayGoElsewhere =
          place === chosen && call.state.url === undefined && movesLeft > 0 && this.#nodes.hasAlternative(place);
        const sentAtMs = Date.now();
        const outcome = await this.#attempt(place, call, signal);
        const next = this.#after(place, call, outcome, signal);
        if (call.state.url !== undefined) call.sentAtMs ??= sentAtMs;
        if (next === "end") return "body" in outcome || !signal.aborted ? outcome : (failure ?? outcome);
        // The end of the call hides why the earlier attempts have failed.
        if (!("body" in outcome) && (!signal.aborted || failure === undefined)) failure = outcome;
        if (outcome.isAvoided === true) movesLeft--;
        if (next === "at once") continue;
      } else if (!signal.aborted || failure === undefined) failure = place ?? failure;
      const pauseMs = Math.max(failure?.pauseMs ?? 0, backoffMs(retries, PAUSE_MS_FIRST, PAUSE_MS_MAX));
      await withTimeout(pauseMs, late, [signal], whenAborted);
    }
    return failure;
  }

  /** Draws the conclusions from an attempt, and says when the next one is due. */
  #after(url: string, call: Call, outcome: Outcome, signal: AbortSignal): "end" | "at once" | "later" {
    const { state, group, order } = call;
    const isChange = call.write !== undefined || call.method === "DELETE";
    const movesOn = outcome.isAvoided === true && call.mayGoElsewhere === true;
    if ("body" in outcome) {
      const token = isChange ? outcome.headers.get("session-token") : null;
      if (token !== null && this.#nodes.urls.length > 1)
        this.placement.own.record(group, order?.keys, url, token, call.method === "DELETE");
      return movesOn && !isChange ? "at once" : "end";
    }
    if (isChange && outcome.applied !== false) {
      // A deletion can be repeated anywhere.
      if (call.write !== undefined) state.url = url;
      if (state.applied !== true) state.applied = outcome.applied;
    }
    // Even a refusal, such as 401 or 404, may only show what that node lacks.
    if (movesOn && (outcome.applied === false || !isChange)) return "at once";
    if (outcome.code === "UNKNOWN_GROUP" && call.wasUnknown !== true && this.placement.mayLack(group, undefined)) {
      call.wasUnknown = true;
      return "at once";
    }
    if (!outcome.isTransient) {
      // The node may be in a minority, or not have noticed yet that it is cut off.
      if (outcome.code === "TIMEOUT") this.#nodes.doubt(url);
      if (outcome.code === "TIMEOUT" && call.triesAnotherNode === true && call.mayGoElsewhere === true) {
        call.triesAnotherNode = false;
        return "at once";
      }
      if (outcome.isOfBatch !== true) return "end";
      call.isAlone = true;
      return "at once";
    }
    this.#nodes.leave(url);
    if (outcome.code === "IDEMPOTENCY_KEY_IN_USE") call.onHeld?.();
    else if (call.onHeld !== undefined && state.url !== undefined)
      void this.#nodes.choose(signal).then((chosen) => chosen !== undefined && chosen !== url && call.onHeld?.());
    return "later";
  }

  async #attempt(url: string, call: Call, signal: AbortSignal): Promise<Outcome> {
    const { token: source, sender } = this.#environment;
    let token: string;
    try {
      token = typeof source === "string" ? source : await askToken(() => source(url), call.silenceMs, signal);
      token = checkHeader(token);
      Object.values(call.headers).forEach(checkHeader);
    } catch (error) {
      const detail = `no token or key to send: ${String(error)}`;
      return { code: "INVALID_OPTIONS", detail, applied: false, isTransient: false };
    }
    if (signal.aborted) return { code: "TIMEOUT", detail: late().message, applied: false, isTransient: false };
    const { reply, cancel, heardAt } = sender.send(url, token, call);
    const checkSilence = (): void => {
      const leftMs = heardAt() + call.silenceMs - performance.now();
      if (leftMs > 0) return void (timer = setTimeout(checkSilence, leftMs));
      // `fetch` does not show the progress of an upload, so a slow one looks like silence.
      if (call.write !== undefined) call.silenceMs *= 2;
      cancel(late());
    };
    let timer = setTimeout(checkSilence, call.silenceMs);
    const stop = onAbort(signal, () => cancel(signal.reason));
    try {
      const response = await reply;
      const { status, headers, json, isOfBatch, isAvoided } = response;
      if (isOk(status) && (json !== undefined || (status === 204 && call.method === "DELETE")) && isOfBatch !== true)
        return { body: json, headers, isAvoided };
      return { ...responseFailure(url, response, json), isOfBatch, isAvoided };
    } catch (error) {
      return connectionFailure(url, error);
    } finally {
      clearTimeout(timer);
      stop();
    }
  }
}

const late = (): Error => new Error("the call timed out");

async function askToken(ask: () => string | Promise<string>, timeoutMs: number, signal: AbortSignal): Promise<string> {
  const token = await withTimeout(timeoutMs, late, [signal], (limit) => Promise.race([ask(), whenAborted(limit)]));
  if (token === undefined) throw new Error("the function timed out");
  return token;
}

/** Returns a value as a header carries it: a token from a file may end with a line break. */
function checkHeader(value: string): string {
  const trimmed = String(value).trim();
  if (/^[\t -~\x80-\xff]*$/.test(trimmed)) return trimmed;
  throw new TypeError("it has a character that a header cannot carry");
}
