// A server with a gateway, and requests to it.
import { type NodeOptions, builtinTypes, createNode, memoryStorage } from "coppice";
import { type GatewayOptions, startGateway } from "coppice/http";
import { onTestFinished } from "vitest";

const ADMIN = "t".repeat(43);

interface Request {
  /** Default: the operator's. */
  readonly token?: string;
  readonly headers?: Record<string, string>;
  readonly body?: unknown;
}

export function caller(url: string) {
  return async (method: string, path: string, { token = ADMIN, headers, body }: Request = {}) => {
    const response = await fetch(url + path, {
      method,
      headers: {
        authorization: `Bearer ${token}`,
        ...(body !== undefined && { "content-type": "application/json" }),
        ...headers,
      },
      ...(body !== undefined && { body: JSON.stringify(body) }),
    });
    return { status: response.status, body: JSON.parse((await response.text()) || "null") as unknown };
  };
}

export async function serve(options: Partial<GatewayOptions>, nodeOptions: NodeOptions) {
  const node = await createNode({
    types: builtinTypes,
    ...(nodeOptions.fleet === undefined && { storage: memoryStorage() }),
    onNotice: () => {},
    ...nodeOptions,
  });
  const gateway = await startGateway({ node, types: builtinTypes, tokens: new Map([[ADMIN, "admin"]]), ...options });
  const close = (): Promise<void> => gateway.close().then(() => node.close());
  onTestFinished(close);
  return { node, url: gateway.url, close, call: caller(gateway.url) };
}
