// Signs and sends requests as https://www.standardwebhooks.com specifies.
import { createHmac, randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { GroupId } from "@coppice/storage";
import { abortable, backoffMs, withTimeout } from "@coppice/storage/basics";
import { type Outgoing, listsOf } from "./webhook-bodies.ts";

/** Room for what surrounds the changes in a body. */
const ENVELOPE_BYTES = 192;
/** A large group takes many requests, and should not start over for one that fails. */
const ATTEMPTS = 3;
const RETRY_MS = 100;
const RETRY_AFTER_MS_MAX = 300_000;
const ANSWER_BYTES_MAX = 1024;

export interface WebhookOptions {
  readonly name: string;
  readonly url: string;
  readonly secret: string | readonly string[] | undefined;
  readonly timeoutMs: number;
  readonly bodyBytesMax: number;
}

export interface Webhook {
  changes(changes: readonly Outgoing[], signal: AbortSignal): Promise<void>;
  readonly reserve: (position: number, signal: AbortSignal) => Promise<number>;
  prune(prefix: GroupId, position: number, signal: AbortSignal): Promise<void>;
}

/** No message quotes the URL, whose path is often a secret. */
export function webhook(
  { name, url, secret, timeoutMs, bodyBytesMax }: WebhookOptions,
  refuse: (reason: string) => Error,
): Webhook {
  const target = URL.canParse(url) ? new URL(url) : undefined;
  if (target === undefined || !/^https?:$/.test(target.protocol) || target.username + target.password !== "")
    throw refuse("url must begin with https:// or http://, and have no user or password");
  const keys = [secret]
    .flat()
    .map((text) => Buffer.from(/^whsec_([A-Za-z\d+/]+=*)$/.exec(text ?? "")?.[1] ?? "", "base64"));
  if (keys.length === 0 || keys.some(({ length }) => length < 24 || length > 64))
    throw refuse(
      'secret must be "whsec_" and 24 to 64 bytes in base64, as from: echo whsec_$(openssl rand -base64 32)',
    );
  const late = (): Error => new Error(`the webhook did not answer within ${timeoutMs} ms (timeoutMs)`);
  let quietUntil = 0;

  const send = async (body: string, isRepeatable: boolean, signal: AbortSignal, take = discard): Promise<void> => {
    const id = `msg_${randomUUID()}`;
    for (let attempt = 0; ; attempt++) {
      const waitMs = Math.max(
        quietUntil - performance.now(),
        attempt === 0 ? 0 : backoffMs(attempt - 1, RETRY_MS, Infinity),
      );
      if (waitMs > 0) await abortable(delay(waitMs, undefined, { signal }), signal);
      const failure = await withTimeout(timeoutMs, late, [signal], (own) => post(target, keys, id, body, own, take));
      if (failure === undefined) return;
      quietUntil = Math.max(quietUntil, performance.now() + failure.waitMs);
      if (!isRepeatable || attempt + 1 === ATTEMPTS || failure.waitMs > 0)
        throw new Error(`the webhook ${failure.reason}`);
    }
  };

  // The empty list suits a receiver that does not look at the type.
  const event = (type: string, data: object): string =>
    JSON.stringify({ type, timestamp: new Date().toISOString(), data: { feed: name, ...data, changes: [] } });

  return {
    async changes(changes, signal) {
      const head = `"type":"coppice.changes","timestamp":"${new Date().toISOString()}"`;
      for (const { text, isRepeatable } of listsOf(changes, bodyBytesMax - ENVELOPE_BYTES))
        await send(`{${head},"data":{"feed":"${name}","changes":[${text}]}}`, isRepeatable, signal);
    },
    async reserve(position, signal) {
      let answer = "";
      await send(event("coppice.reserve", { position }), true, signal, async (response) => {
        answer = await shortText(response);
      });
      return positionIn(answer);
    },
    prune: (prefix, position, signal) => send(event("coppice.prune", { prefix, position }), true, signal),
  };
}

async function discard(response: Response): Promise<void> {
  await response.body?.cancel();
}

/** Empty if the body is too long. */
async function shortText({ body }: Response): Promise<string> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of body ?? []) {
    bytes = Buffer.concat([bytes, chunk as Uint8Array]);
    if (bytes.length > ANSWER_BYTES_MAX) return "";
  }
  return bytes.toString();
}

function positionIn(answer: string): number {
  try {
    const { position } = JSON.parse(answer) as { position?: unknown };
    if (typeof position === "number") return position;
  } catch {
    // The message below says what is expected.
  }
  throw new Error(
    `the webhook must answer coppice.reserve with { "position": NUMBER }, in at most ${ANSWER_BYTES_MAX} bytes`,
  );
}

/** Resolves with the failure, if any. Rejects only on abort. */
async function post(
  url: URL,
  keys: readonly Buffer[],
  id: string,
  body: string,
  signal: AbortSignal,
  take: (response: Response) => Promise<void>,
): Promise<{ readonly reason: string; readonly waitMs: number } | undefined> {
  const timestamp = String(Math.floor(Date.now() / 1000));
  const sign = (key: Buffer): string =>
    `v1,${createHmac("sha256", key).update(`${id}.${timestamp}.${body}`).digest("base64")}`;
  const headers = {
    "content-type": "application/json",
    "webhook-id": id,
    "webhook-timestamp": timestamp,
    "webhook-signature": keys.map(sign).join(" "),
  };
  try {
    const response = await fetch(url, { method: "POST", headers, body, redirect: "manual", signal });
    await (response.ok ? take : discard)(response);
    if (response.ok) return undefined;
    const after = [429, 503].includes(response.status) ? (response.headers.get("retry-after") ?? "") : "";
    const waitMs = (/^\d+$/.test(after) ? Number(after) * 1000 : Date.parse(after) - Date.now()) || 0;
    const hint = response.status < 400 ? "; redirects are not followed" : "";
    return { reason: `answered with status ${response.status}${hint}`, waitMs: Math.min(waitMs, RETRY_AFTER_MS_MAX) };
  } catch (error) {
    signal.throwIfAborted();
    const { code, message = "no connection" } = (error as { cause?: { code?: string; message?: string } }).cause ?? {};
    return { reason: `cannot be reached: ${code ?? message}`, waitMs: 0 };
  }
}
