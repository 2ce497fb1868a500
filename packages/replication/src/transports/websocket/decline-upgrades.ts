// Lets Node.js treat an upgrade as an ordinary request, as it does on a server without an upgrade listener.
import type { IncomingMessage } from "node:http";
import type { Server } from "node:net";

type Request = IncomingMessage & { upgrade?: boolean };

interface Connection {
  readonly parser?: { onIncoming?: (request: Request, ...rest: unknown[]) => unknown } | null;
}

/** The server's request handler gets the upgrades that `isDeclined` selects, with their headers and their connection unchanged. */
export function declineUpgrades(
  server: Server & { shouldUpgradeCallback?: (request: IncomingMessage) => boolean },
  isDeclined: (request: IncomingMessage) => boolean,
): void {
  const former = server.shouldUpgradeCallback?.bind(server);
  if (former !== undefined) server.shouldUpgradeCallback = (request) => !isDeclined(request) && former(request);
  else for (const name of ["connection", "secureConnection"]) server.on(name, watch);

  // Without that callback, only the connection's parser sees a request before Node.js has decided.
  function watch({ parser }: Connection): void {
    const onIncoming = parser?.onIncoming;
    if (!parser || !onIncoming) return;
    parser.onIncoming = (request, ...rest) => {
      if (request.upgrade && request.method !== "CONNECT" && isDeclined(request)) request.upgrade = false;
      return onIncoming(request, ...rest);
    };
  }
}
