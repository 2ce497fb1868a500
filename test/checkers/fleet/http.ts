import { type Server, TOKEN } from "./server.ts";

export interface Answer {
  /** 0 if no answer came. */
  readonly status: number;
  readonly code?: string;
  readonly value?: unknown;
  readonly digest?: string;
}

export interface Operation {
  readonly group: string;
  readonly type: string;
  readonly op: string;
  readonly entry: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export function get(server: Server | undefined, group: string): Promise<Answer> {
  return request(server, `${group}/value`, {});
}

export function post(server: Server | undefined, { group, type, op, entry, headers }: Operation): Promise<Answer> {
  const body = JSON.stringify({ type, operations: [{ op, args: [entry] }], timeoutMs: 2000 });
  return request(server, `${group}/operations`, { "content-type": "application/json", ...headers }, body);
}

async function request(server: Server | undefined, path: string, headers: object, body?: string): Promise<Answer> {
  if (server?.port === undefined) return { status: 0 };
  try {
    const response = await fetch(`http://127.0.0.1:${server.port}/v1/groups/d%2F${path}`, {
      headers: { authorization: `Bearer ${TOKEN}`, ...headers },
      signal: AbortSignal.timeout(8000),
      ...(body !== undefined && { method: "POST", body }),
    });
    return { ...((await response.json()) as object), status: response.status };
  } catch {
    return { status: 0 };
  }
}
