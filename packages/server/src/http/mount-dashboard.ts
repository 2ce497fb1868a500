// The dashboard below a path of a program's own HTTP server.
import { setMaxListeners } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Server } from "node:net";
import { type Node, ReplicationError } from "@coppice/replication";
import { NodeInternals, checkServer, divert, internalsOf, loopbackHosts } from "@coppice/replication/internal";
import { type OptionNames, checkNames } from "@coppice/storage/basics";
import type { FastifyInstance } from "fastify";
import { TokenStore } from "../auth/token-store.ts";
import { ServerError, invalidOptions } from "../error.ts";
import type { NoticeLog } from "../notice-log.ts";
import { assetRoutes } from "./dashboard/assets.ts";
import { browserSessionRoutes, dashboardRoutes } from "./dashboard/routes.ts";
import { guard, routeContext } from "./gateway.ts";
import { WatchHub } from "./watches/watch-hub.ts";
import { statusRoutes } from "./routes/status.ts";
import { watchRoutes } from "./routes/watch.ts";
import { comparedHost } from "./server/address.ts";
import { createApp } from "./server/app.ts";
import { checkLimits } from "./server/limits.ts";

/** Options of {@link mountDashboard}. */
export interface DashboardOptions {
  /** The node to show. */
  readonly node: Node;
  /** The secret with which operators sign in: at least 16 letters, digits, `-` or `_`. It permits reading every group. */
  readonly token: string;
  /** Where the dashboard is served. Default `/coppice`. */
  readonly path?: string;
  /**
   * The hosts under which browsers reach the server, as in their URLs: `app.example`. Default: `localhost`, `127.0.0.1` and
   * `[::1]`, with the server's port.
   */
  readonly hosts?: readonly string[];
  /** The notices to show. Pass its `add` to the node as `onNotice`. Default: those since this call. */
  readonly notices?: NoticeLog;
  /** Called with unexpected errors. Default: none. */
  readonly onError?: (error: unknown) => void;
}

/** The result of {@link mountDashboard}. */
export interface MountedDashboard {
  /** Ends the dashboard's streams, and gives its path back to the server; idempotent. */
  close(): Promise<void>;
}

const OPTIONS: OptionNames<DashboardOptions> = {
  node: true,
  token: true,
  path: true,
  hosts: true,
  notices: true,
  onError: true,
};

/**
 * Serves the read-only dashboard below one path of an HTTP or HTTPS server, until the node closes. The server's own handlers
 * and middleware do not see those requests. Rejects with `INVALID_OPTIONS`, or `CLOSED`.
 */
export async function mountDashboard(server: Server, options: DashboardOptions): Promise<MountedDashboard> {
  checkOptions(server, options);
  const path = (options.path ?? "/coppice").replace(/\/$/, "");
  const [hosts, origins, ending] = [new Set<string>(), new Set<string>(), new AbortController()];
  const allow = (host: string): void => {
    hosts.add(comparedHost("http", host));
    origins.add(`https://${comparedHost("https", host)}`);
  };
  options.hosts?.forEach(allow);
  const app = await createDashboard(options, path, { hosts, origins }, ending);
  const stop = divert(server, "request", (request: IncomingMessage, response: ServerResponse) => {
    const { url = "" } = request;
    // The page refers to its files relatively.
    if (url.split("?", 1)[0] === path)
      response.writeHead(302, { location: `.${path.slice(path.lastIndexOf("/"))}/` }).end();
    else if (url.startsWith(`${path}/`)) {
      if (options.hosts === undefined) loopbackHosts(request).forEach(allow);
      request.url = url.slice(path.length);
      app.routing(request, response);
    } else return false;
    return true;
  });
  const close = async (): Promise<void> => {
    stop();
    ending.abort(new ReplicationError("CLOSED", "the dashboard is closing"));
    await app.close();
  };
  try {
    internalsOf(options.node).onClose(() => void close().catch(options.onError ?? (() => {})));
  } catch (error) {
    await close();
    throw error;
  }
  return { close };
}

function checkOptions(server: Server, options: DashboardOptions): void {
  checkServer("mountDashboard", server);
  checkNames("mountDashboard", options, OPTIONS, invalidOptions);
  const { token, path = "/coppice", hosts = [] } = options;
  if (typeof token !== "string" || !/^[\w-]{16,}$/.test(token))
    throw invalidOptions('token must have at least 16 letters, digits, "-" or "_"; crypto.randomUUID() makes one');
  if (typeof path !== "string" || !/^(?:\/[\w.~-]+)+\/?$/.test(path))
    throw invalidOptions('path must begin with "/" and have a name, as in "/coppice"');
  if (!Array.isArray(hosts) || !hosts.every((host) => typeof host === "string"))
    throw invalidOptions('hosts must be a list, such as ["app.example"]');
}

/** Only the routes that the page calls. None of them writes. */
async function createDashboard(
  { node, token, notices, onError }: DashboardOptions,
  path: string,
  names: { readonly hosts: ReadonlySet<string>; readonly origins: ReadonlySet<string> },
  ending: AbortController,
): Promise<FastifyInstance> {
  const { types } = new NodeInternals(node);
  const limits = checkLimits(undefined);
  const app = createApp({ limits, tls: undefined, onError });
  // The guard reads it, and only the plugin for WebSockets would set it.
  app.decorateRequest("ws", false);
  setMaxListeners(0, ending.signal);
  const guarding = { node, adminGroups: [], limits, scheme: "http", ...names } as const;
  const { fleet, sessions } = await guard(app, guarding, TokenStore.of(new Map([[token, "read"]])), ending.signal);
  // Mounting the dashboard must not give users an HTTP interface.
  app.addHook("onRequest", ({ grant }, _reply, done) =>
    done(grant?.user && new ServerError("FORBIDDEN", "this needs the dashboard's token, not the credential of a user")),
  );
  const ends = { closing: ending, closed: ending };
  const context = routeContext(app, { node, types }, { fleet, ends, limits });
  statusRoutes(app, context);
  watchRoutes(app, context, new WatchHub(context));
  dashboardRoutes(app, context, notices);
  browserSessionRoutes(app, sessions, () => path);
  await assetRoutes(app);
  await app.ready();
  return app;
}
