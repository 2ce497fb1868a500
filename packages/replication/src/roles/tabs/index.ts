// `sharedTabs`: the tabs of a page are one node, with one store and one link.
import { StorageBackend } from "@coppice/storage";
import { abortable, onAbort } from "@coppice/storage/basics";
import { bytesToHex, randomBytes } from "../../basics/bytes.ts";
import { type NodeKind, type NodeOptions, type Tabs, resolveOptions } from "../../node/node-options.ts";
import { type BaseNode, roleOf } from "../../node/base-node.ts";
import { noticeListener } from "../../node/default-notices.ts";
import { type OptionNames, checkNames, invalid } from "../../basics/option-checks.ts";
import type { PeerId, Transport } from "../../transport.ts";
import { requireUser } from "../client/own-storage.ts";
import { browser } from "./browser.ts";
import { Candidate } from "./candidate.ts";
import { closeOnRequest, closeTabs } from "./close-tabs.ts";
import { HolderLink } from "./holder-link.ts";
import type { News } from "./messages.ts";
import { TabDriver } from "./tab-driver.ts";
import { TabRole } from "./tab-role.ts";
import { type TabStorageEnvironment, tabStorage } from "./tab-storage.ts";

export interface SharedTabsOptions {
  /** Creates the transport each time that this tab becomes the leader. Default: none. */
  readonly transport?: () => Transport;
  /**
   * Stores that tabs previously had for themselves, as members. A member merges their groups into the shared store. A
   * client compares them with its server, and sets aside what the server lacks. Default: none.
   */
  readonly formerStores?: readonly StorageBackend[];
}

const OPTIONS: OptionNames<SharedTabsOptions> = { transport: true, formerStores: true };

/**
 * Returns the option `tabs` of a node, with which all tabs that name the same storage share it. The leader tab owns the
 * store and the connection, and another tab takes over when it closes, crashes or freezes. Throws `INVALID_OPTIONS`.
 *
 * @example
 * ```ts
 * import { createClient, gCounter } from "coppice";
 * import { levelStorage } from "coppice/level";
 * import { sharedTabs } from "coppice/tabs";
 *
 * // Each tab runs this. To reach a server, add a credential and the option `transport` of `sharedTabs`.
 * const node = await createClient({
 *   types: [gCounter],
 *   storage: levelStorage("app"),
 *   tabs: sharedTabs(),
 *   credential: [],
 * });
 * const visits = await node.open("visits", gCounter);
 * await visits.mutate((counter) => counter.increment(1));
 * console.log(visits.value()); // 1
 * await node.close();
 * ```
 */
export function sharedTabs(options: SharedTabsOptions = {}): Tabs {
  checkNames("sharedTabs", options, OPTIONS);
  const { transport, formerStores = [] } = options;
  if (transport !== undefined && typeof transport !== "function") {
    throw invalid(
      "the transport of sharedTabs must be a function that creates one, such as () => webSocketTransport(urls)",
    );
  }
  if (!Array.isArray(formerStores) || !formerStores.every((store) => store instanceof StorageBackend)) {
    throw invalid('formerStores must be a list of backends, such as [levelStorage("app-2")]');
  }
  return {
    start: (kind, nodeOptions, signal) => start(kind, nodeOptions, options, signal),
    closeAll: (storage, signal) => closeTabs(nameOf(storage), signal),
  };
}

/** The name of the lock, and the prefix of the channels, of the tabs that share a storage. */
function nameOf(storage: StorageBackend): string {
  return `coppice-tabs ${storage.name}`;
}

/** Returns the backend. Throws `INVALID_OPTIONS`. */
function sharedBackend(options: NodeOptions): StorageBackend {
  const { storage, policies = {} } = options;
  if (!(storage instanceof StorageBackend) || !storage.capabilities.durable) {
    throw invalid('tabs needs a durable backend to share, such as storage: levelStorage("app")');
  }
  if (options.transport !== undefined)
    throw invalid("with tabs, the transport is given as sharedTabs({ transport: () => … })");
  if ([options, ...Object.values(policies)].some(({ durability }) => durability === "snapshot")) {
    throw invalid('tabs needs a journal: use durability "log"');
  }
  requireUser(options);
  return storage;
}

async function start<Made extends BaseNode>(
  kind: NodeKind<Made>,
  options: NodeOptions,
  shared: SharedTabsOptions,
  signal: AbortSignal | undefined,
): Promise<Made> {
  const storage = sharedBackend(options);
  const name = nameOf(storage);
  let driver: TabDriver | undefined;
  const failed = (error: unknown): void => (driver === undefined ? link.close(error) : driver.takeoverFailed(error));
  const link: HolderLink = new HolderLink(options.user, failed);
  const candidate = new Candidate({
    name,
    kind,
    options: { ...options, storage },
    transport: shared.transport,
    formerStores: shared.formerStores ?? [],
    shelf: link.shelf,
    user: () => link.user,
    failed,
  });
  link.onGuest = () => candidate.claim();
  const close = (): Promise<void> => {
    link.close();
    return candidate.close();
  };
  const welcomed = new Promise<Made>((resolve, reject) => {
    onAbort(link.signal, () =>
      driver === undefined ? reject(link.signal.reason) : driver.takeoverFailed(link.signal.reason),
    );
    link.onNews = (news) => {
      const tab = assemble(kind, options, news, { link, close, canSync: storage.capabilities.sync });
      driver = tab.driver;
      const role = roleOf(tab.node) as TabRole;
      // A leader that was accepted and has no credential now has signed out, and stays.
      const claim = (): void => {
        if (role.login && !role.wasAccepted) candidate.claim();
      };
      role.loginWatchers.add((login) => login === "refused" && claim());
      role.onRenewal = claim;
      claim();
      closeOnRequest(name, tab.node, link.signal);
      // This tab may be frozen before its next commit.
      for (const type of ["visibilitychange", "freeze"])
        browser.document?.addEventListener(type, () => tab.driver.passWrites(), { signal: link.signal });
      resolve(tab.node);
    };
    link.open(name).catch(reject);
  });
  try {
    return await abortable(welcomed, signal);
  } catch (error) {
    await close();
    throw error;
  }
}

/** A tab's node, from the first news. It has the id of the holder's, so that its events count as that one's own. */
function assemble<Made extends BaseNode>(
  kind: NodeKind<Made>,
  given: NodeOptions,
  first: News,
  parts: Pick<TabStorageEnvironment, "link" | "close" | "canSync">,
): { readonly node: Made; readonly driver: TabDriver } {
  const { types = [], limits = {}, rosters = {}, domains, now = Date.now } = given;
  const id = first.welcome?.id as PeerId;
  let status = (): News["status"] => first.status;
  const options = resolveOptions({
    types,
    limits,
    rosters,
    ...(domains && { domains }),
    onNotice: noticeListener(given),
    now: () => Math.max(now() + status().clockOffsetMs, status().heardAt ?? 0),
    snapshotIntervalMs: false,
    // A tab's commit ends with the holder's, which has the durability of the options.
    durability: "log",
  });
  const storage = tabStorage({ ...parts, driver: () => driver });
  const own = { id, incarnation: bytesToHex(randomBytes(8)), options, storage, pins: [] };
  const node = kind.ofTab(storage, (hooks) => new TabRole(new TabDriver(own, hooks, parts.link, first.status), hooks));
  const driver = roleOf(node).driver as TabDriver;
  status = () => driver.holder;
  driver.apply(first);
  driver.start();
  return { node, driver };
}
