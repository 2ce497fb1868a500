// Chooses the node that gets new requests.
import { abortable, pause, withTimeout } from "@coppice/storage/basics";
import type { Fetch } from "./fetch.ts";

/** After this time the next node is asked too. The earlier answer still counts, because the line may be slow. */
const HEAD_START_MS = 1000;
const PROBE_MS = 30_000;

/** Stays with one node while it answers, so that a program reads its own writes; then takes the next that is ready. */
export class NodeChoice {
  readonly #fetch: Fetch;
  readonly #urls: readonly string[];
  #next = 0;
  #current: string | undefined;
  #searching: Promise<void> | undefined;
  #callers = 0;
  /** Why each node was passed over since the last choice. */
  readonly #reasons = new Map<string, string>();

  constructor(urls: readonly string[], fetch: Fetch) {
    this.#fetch = fetch;
    this.#urls = urls;
  }

  get reasons(): string {
    return this.#urls.map((url) => `${url} ${this.#reasons.get(url) ?? "has not responded yet"}`).join("; ");
  }

  /** Undefined when no node is ready, or the signal has fired. */
  async choose(signal: AbortSignal): Promise<string | undefined> {
    if (this.#current !== undefined) return this.#current;
    this.#callers++;
    const searching = (this.#searching ??= this.#search().finally(() => (this.#searching = undefined)));
    await abortable(searching, signal).catch(() => {});
    this.#callers--;
    return signal.aborted ? undefined : this.#current;
  }

  /** The node has failed, or is about to stop. */
  leave(url: string): void {
    if (this.#current === url) this.#current = undefined;
  }

  async #search(): Promise<void> {
    const [urls, failed, search] = [this.#urls, new Set<number>(), new AbortController()];
    const { signal } = search;
    const probe = async (index: number): Promise<void> => {
      const url = urls[index] as string;
      this.#next = (index + 1) % urls.length;
      const reason = await withTimeout(PROBE_MS, late, [signal], (limit) => whyNot(this.#fetch, url, limit));
      if (signal.aborted) return;
      if (reason !== undefined) {
        this.#reasons.set(url, reason);
        return void failed.add(index);
      }
      [this.#current, this.#next] = [url, (index + 1) % urls.length];
      this.#reasons.clear();
      search.abort();
    };
    while (!signal.aborted && failed.size < urls.length && this.#callers > 0)
      await Promise.race([probe(this.#next), pause(HEAD_START_MS, signal)]);
    search.abort();
  }
}

const late = (): Error => new Error("timed out");

/** Asks without a token: the versions that refuse that are the ones that ignore idempotency keys. */
async function whyNot(fetch: Fetch, url: string, signal: AbortSignal): Promise<string | undefined> {
  try {
    const response = await fetch(`${url}/v1/ready`, { redirect: "error", signal });
    await response.text();
    if (response.status === 401) return "runs a version without idempotency keys";
    return response.ok ? undefined : `answers ${response.status}`;
  } catch (error) {
    return `does not respond (${failureCode(error)})`;
  }
}

/** Why `fetch` has failed, such as `ECONNREFUSED`. */
export function failureCode(error: unknown): string {
  const { cause, message } = error as Error & { readonly cause?: { readonly code?: string } };
  return cause?.code ?? message;
}
