// Ignores the `Upgrade` of a request. The types are structural, since pages import this entry point too.

interface Head {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  readonly httpVersion: string;
  readonly rawHeaders: readonly string[];
}

interface Server {
  shouldUpgradeCallback?: (request: { readonly headers: Readonly<Record<string, unknown>> }) => boolean;
  emit(event: string, socket: unknown): boolean;
}

/** More are not written again: Node leaves out those beyond a thousand or two, and one may tell where the body ends. */
const HEADERS_MAX = 500;
const TARGET = /^[\u0021-\u00ff]+$/;
const VALUE = /^[\t\u0020-\u007e\u0080-\u00ff]*$/;
/** The headers that go with the upgrade, which are also named in `Connection`. */
const UPGRADE_HEADERS: ReadonlySet<string> = new Set(["upgrade", "http2-settings"]);

/**
 * The parser of Node stops at the head of such a request. A server that does not listen for upgrades gets it as any other,
 * but what follows it in the same packet is lost. So its head is written again without the upgrade, put back before what
 * follows, and the connection handed to the server as a new one.
 */
export function readAgain(
  server: Server,
  request: Head,
  socket: { unshift(bytes: Uint8Array): void; destroy(): unknown },
  rest: Uint8Array,
): void {
  const head = headWithoutUpgrade(request);
  if (head === undefined) {
    socket.destroy();
    return;
  }
  socket.unshift(Buffer.concat([Buffer.from(head, "latin1"), rest]));
  server.emit("encrypted" in socket ? "secureConnection" : "connection", socket);
}

/**
 * Node.js 26 parses the body of an upgrade, so `readAgain` would take the next request for it. While `isAlone` says that
 * no other listener may want the upgrade, such a request is therefore left to the server's handler from the start.
 * Returns the requests that were.
 */
export function keepBodies(server: Server, isAlone: () => boolean): WeakSet<object> {
  const kept = new WeakSet<object>();
  const former = server.shouldUpgradeCallback?.bind(server);
  if (former === undefined || Number.parseInt(process.versions.node, 10) < 26) return kept;
  server.shouldUpgradeCallback = (request) => {
    const hasBody = "transfer-encoding" in request.headers || Number(request.headers["content-length"]) > 0;
    if (!hasBody || !isAlone()) return former(request);
    kept.add(request);
    return false;
  };
  return kept;
}

/** Undefined for what would not be read as it was before. */
function headWithoutUpgrade({ method, url = "", httpVersion, rawHeaders }: Head): string | undefined {
  if (rawHeaders.length > 2 * HEADERS_MAX || !TARGET.test(url)) return undefined;
  let head = `${method} ${url} HTTP/${httpVersion}\r\n`;
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const [name = "", given = ""] = rawHeaders.slice(at, at + 2);
    if (!VALUE.test(given)) return undefined;
    if (UPGRADE_HEADERS.has(name.toLowerCase())) continue;
    const value = name.toLowerCase() === "connection" ? withoutUpgrade(given) : given;
    head += `${name}: ${value}\r\n`;
  }
  return `${head}\r\n`;
}

function withoutUpgrade(connection: string): string {
  const options = connection.split(",").map((option) => option.trim());
  return options.filter((option) => !UPGRADE_HEADERS.has(option.toLowerCase())).join(", ");
}
