// Repeats a call until a node has answered it, and decides where each attempt goes.
import { backoffMs, onAbort, whenAborted, withTimeout } from "@coppice/storage/basics";
import { withSharedTimeout } from "../shared-timeout.ts";
import { HttpClientError, type WriteState } from "./error.ts";
import { type Failure, connectionFailure, isOk, responseFailure } from "./failure.ts";
import type { NodeChoice } from "./node-choice.ts";
import { type Keys, type OwnWrite, OwnWrites, tokensOf } from "./own-writes.ts";
import { type GroupRequest, type Reply, type Sender, pathOf, queryOf } from "./sender.ts";

export interface Call extends GroupRequest {
  /** An attempt ends after a silence of this length. */
  silenceMs: number;
  readonly state: WriteState;
  /** How it follows the client's earlier writes to its group. */
  readonly order?: Order;
  /** Whether it is repeated once after `TIMEOUT`, as a quorum read is. */
  triesAnotherNode?: boolean;
  /** Set once a node did not know the group, which the client may have created at another. */
  wasUnknown?: boolean;
  /** Called while it waits for a node other than the client's choice. */
  readonly onHeld?: (() => void) | undefined;
}

interface Order {
  readonly keys: Keys;
  /** Whether it goes to the node that took those writes, if it can, even if it may pass. */
  readonly prefersOrigin?: boolean;
  /** Whether it may go ahead at a node that lacks those writes, given the group's type if that is known. */
  mayPass(type?: string): boolean;
}

export interface Answer {
  readonly body: unknown;
  readonly headers: Reply["headers"];
}

/** `isAvoided`: the response had the header `Node-Avoid`. For `isOfBatch`, see `Reply`. */
type Outcome = (Answer | Failure) & { readonly isAvoided?: boolean; readonly isOfBatch?: boolean | undefined };

/** A failure of the client's own making: the call waits for these writes. */
interface Held extends Failure {
  readonly awaited: readonly OwnWrite[];
}

export interface CallerEnvironment {
  readonly nodes: NodeChoice;
  readonly sender: Sender;
  readonly token: string | ((url: string) => string | Promise<string>);
  readonly timeoutMs: number;
}

const PAUSE_MS_FIRST = 10;
const PAUSE_MS_MAX = 500;
/** A write that has not reached the next node in this time is cut off. A later one then wins by its time, despite some clock skew. */
const SPREAD_MS = 2000;
const CHECK_MS_MIN = 250;

export class Caller {
  readonly #environment: CallerEnvironment;
  readonly #nodes: NodeChoice;
  /** Undefined if there is no other node to move to. */
  readonly #own: OwnWrites | undefined;

  constructor(environment: CallerEnvironment) {
    this.#environment = environment;
    this.#nodes = environment.nodes;
    this.#own = environment.nodes.urls.length > 1 ? new OwnWrites() : undefined;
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

  /** See `HeldKeysEnvironment`. */
  mayLack(group: string, keys: Keys): boolean {
    return this.#own !== undefined && this.#own.missingAt(this.#nodes.current ?? "", group, keys).length > 0;
  }

  /** See `HeldKeysEnvironment`. */
  async lacks(group: string, keys: Keys, signal: AbortSignal): Promise<boolean> {
    const url = await this.#nodes.choose(signal);
    const state = { applied: false, url: undefined, idempotencyKey: undefined };
    const order = { keys, prefersOrigin: true, mayPass: () => true };
    return (
      url === undefined || (await this.#place(url, { group, headers: {}, silenceMs: 0, state, order }, signal)) !== url
    );
  }

  /** The answer, or the last failure; undefined when no node was tried. */
  async #repeat(call: Call, signal: AbortSignal): Promise<Answer | Failure | Held | undefined> {
    let failure: Failure | undefined;
    // A proxy that answers the probes itself could send a call round in circles.
    let movesLeft = 2 * this.#nodes.urls.length;
    for (let retries = 0; !signal.aborted; retries++) {
      if (call.write !== undefined && call.state.url === undefined) this.#nodes.doubtIfIdle();
      const chosen = call.state.url ?? (await this.#nodes.choose(signal));
      const hasMoved = chosen !== undefined && chosen !== call.state.url && this.#own?.hasUsedOther(chosen) === true;
      const place = hasMoved ? await this.#place(chosen, call, signal) : chosen;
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
      if (token !== null) this.#own?.record(group, order?.keys, url, token, call.method === "DELETE");
      return movesOn && !isChange ? "at once" : "end";
    }
    if (isChange && outcome.applied !== false) {
      // A deletion can be repeated anywhere.
      if (call.write !== undefined) state.url = url;
      if (state.applied !== true) state.applied = outcome.applied;
    }
    // Even a refusal, such as 401 or 404, may only show what that node lacks.
    if (movesOn && (outcome.applied === false || !isChange)) return "at once";
    if (outcome.code === "UNKNOWN_GROUP" && call.wasUnknown !== true && this.mayLack(group, undefined)) {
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

  /** The node at which a call follows the client's earlier writes: `url` once it has them, or else the node that took them. */
  async #place(url: string, call: Call, signal: AbortSignal): Promise<string | Failure | Held> {
    const { group, order, headers } = call;
    if (order === undefined || this.#own === undefined) return url;
    // The caller's token may cover any of them, and `url` would then wait in vain.
    const needsAll = headers["session-token"] !== undefined || call.wasUnknown === true;
    for (const awaited of this.#own.missingAt(url, group, needsAll ? undefined : order.keys)) {
      const [{ url: origin, atMs }] = awaited as [OwnWrite];
      const waitMs = Math.ceil(atMs + SPREAD_MS - performance.now());
      const followsDeletion = awaited.some(({ isDeletion }) => isDeletion);
      const prefersOrigin = needsAll || followsDeletion || order.prefersOrigin === true;
      if (waitMs <= 0 && !prefersOrigin && order.mayPass()) continue;
      call.onHeld?.();
      const has = await this.#has(url, awaited, call, signal, waitMs);
      if (typeof has !== "boolean") return has;
      if (has) continue;
      const mayPass =
        !(followsDeletion && call.write !== undefined) &&
        (order.mayPass() || order.mayPass(await this.#typeOf(url, call, signal)));
      if (mayPass && !prefersOrigin) continue;
      const { whyNot, avoidance } = await this.#nodes.ask(origin, signal);
      const isKept = whyNot === undefined ? await this.#has(origin, awaited, call, signal) : undefined;
      if (isKept === true) return origin;
      // A replacement lacks them too, and nothing leaves a removed node.
      if (isKept === false || avoidance === "removed") for (const write of awaited) write.isAbandoned = true;
      else if (!mayPass) {
        const detail = `an earlier write of this client to ${group} has not reached ${url}, and ${origin}, which took it, ${whyNot ?? "fails"}; start that node, or call again to go on without that write`;
        return { code: "TIMEOUT", detail, applied: false, isTransient: true, awaited };
      }
    }
    return url;
  }

  /** Whether a node has these writes, or gets them soon. */
  async #has(
    url: string,
    writes: readonly OwnWrite[],
    call: Call,
    signal: AbortSignal,
    waitMs: number = 0,
  ): Promise<boolean | Failure> {
    const found = await this.#describe(url, call, signal, tokensOf(writes), Math.max(waitMs, CHECK_MS_MIN));
    if (!("body" in found)) {
      if (found.isTransient) this.#nodes.leave(url);
      if (found.isTransient || signal.aborted) return { ...found, applied: false };
      if (found.code === "TIMEOUT") return false;
      // Only these follow the wait. The call itself will get any other refusal too.
      if (found.code !== "UNKNOWN_GROUP" && found.code !== "GROUP_DELETED") return true;
    }
    for (const write of writes) if (write.url !== url) write.holder = url;
    return true;
  }

  #describe(url: string, call: Call, signal: AbortSignal, token?: string, timeoutMs: number = 1): Promise<Outcome> {
    const { group, state } = call;
    const path = pathOf(group) + queryOf({ timeoutMs });
    const headers: Call["headers"] = token === undefined ? {} : { "session-token": token };
    return this.#attempt(
      url,
      { group, path, headers, state, silenceMs: Math.max(call.silenceMs, 2 * SPREAD_MS) },
      signal,
    );
  }

  async #typeOf(url: string, call: Call, signal: AbortSignal): Promise<string | undefined> {
    const found = await this.#describe(url, call, signal);
    return "body" in found ? (found.body as { readonly type?: string }).type : undefined;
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
