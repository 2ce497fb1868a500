import {
  type BaseNode,
  type ClientOptions,
  type CredentialSource,
  ReplicationError,
  type SignalOptions,
  type Widened,
  createClient,
} from "@coppice/replication";
import { sharedTabs } from "@coppice/replication/tabs";
import { webSocketTransport } from "@coppice/replication/websocket";
import { levelStorage } from "@coppice/storage/level";

/** Options of {@link connectPage}: those of `createClient`, with defaults for a page. */
export interface PageOptions<Word extends string = never> extends Omit<
  ClientOptions<Word>,
  "storage" | "credential" | "tabs" | "transport"
> {
  /** The user's credential. A function is called again before the credential expires, and after a refusal. */
  readonly credential: CredentialSource;
  /** The server's URL, or several that are tried in turn. Default: `/v1/link` on the page's origin. */
  readonly url?: string | readonly string[];
  /**
   * Default: the IndexedDB database `coppice`, or `coppice-USER` with the option `user`. A page that has used `createClient` must
   * pass its former storage, which has its unsent writes.
   */
  readonly storage?: ClientOptions["storage"];
}

/**
 * Starts a client that keeps its data in IndexedDB, and shares that storage and one WebSocket with the page's other tabs. It
 * resolves without waiting for the server. Rejects as `createClient` does, and with `BAD_ADDRESS`.
 */
export async function connectPage<const Word = never>(
  options: PageOptions<Widened<Word>>,
  starting: SignalOptions = {},
): Promise<BaseNode> {
  const { url = "/v1/link", ...client } = options as PageOptions;
  if ("tabs" in client)
    throw new ReplicationError("INVALID_OPTIONS", "connectPage has no option tabs; use createClient");
  const addresses = typeof url === "string" ? [url] : url;
  const transport = (): ReturnType<typeof webSocketTransport> => webSocketTransport(addresses);
  // Only the leader tab makes a transport, but every tab should report a bad address.
  transport();
  const storage = client.storage ?? levelStorage(client.user === undefined ? "coppice" : `coppice-${client.user}`);
  return await createClient({ ...client, storage, tabs: sharedTabs({ transport }) }, starting);
}
