// How a node starts: storage, transports, role, catalogue, clock.
import type { BaseGroupStorage, GroupStorage } from "@coppice/storage";
import { checkAborted } from "@coppice/storage/basics";
import { bytesToHex, randomBytes } from "../basics/bytes.ts";
import { isFullError } from "../core/lifecycle/full-storage.ts";
import { isRandomId } from "../core/node-name.ts";
import { loadIdentity } from "../basics/identity.ts";
import { invalid } from "../basics/option-checks.ts";
import type { TransportContext } from "../transport.ts";
import type { BaseNode } from "./base-node.ts";
import type { DriverParts, FindKeys } from "./driver.ts";
import { EarlyEvents } from "./early-events.ts";
import type { LocalRole } from "./local-role.ts";
import { type NodeKind, type StartOptions, hasExpiry, resolveOptions } from "./node-options.ts";
import { type StoreFactory, groupStorage } from "./node-storage.ts";
import { readPins } from "./pins.ts";
import type { ResolvedNodeOptions } from "./settings.ts";

/** What a role is made of. */
export interface NodeParts<Store extends BaseGroupStorage = BaseGroupStorage> extends DriverParts {
  readonly storage: Store | GroupStorage;
  /** How often a node has started on the storage before. */
  readonly starts: number;
  /** The events of the transport in the option `clients`, which `createClient` does not have. */
  readonly clientEvents?: EarlyEvents;
  readonly findKeys?: FindKeys | undefined;
}

/** Chooses the role, and makes the node. */
export type Assemble<Store extends BaseGroupStorage, Made> = (
  parts: NodeParts<Store>,
) => Promise<{ readonly node: Made; readonly role: LocalRole }>;

/** The options that each node was started with, for `eraseClient`. */
export const startOptions: WeakMap<BaseNode, StartOptions> = new WeakMap();

/** Starts the node of a tab if the option `tabs` is given, and otherwise one that has the store itself. */
export async function startAnywhere<Made extends BaseNode>(
  kind: NodeKind<Made>,
  options: StartOptions,
  signal: AbortSignal | undefined,
): Promise<Made> {
  const { tabs, ...rest } = options;
  // Bad options fail in every tab, not only in the one that holds the store.
  if (tabs !== undefined) resolveOptions(options);
  const node = await (tabs?.start(kind, rest, signal) ?? kind.start(options, signal));
  startOptions.set(node, { ...options });
  return node;
}

/** Starts the transport in the option `clients`, under the id of the other transport if there is one. Resolves to its id. */
type StartClients = (
  context: TransportContext,
  id: string | undefined,
  starting: { signal?: AbortSignal },
) => Promise<string> | undefined;

/** Starts a node of `createNode` that has the store itself. Rejects as `createNode` does, and nothing stays open then. */
export function startNode<Store extends BaseGroupStorage, Made>(
  options: StartOptions,
  createStore: StoreFactory<Store>,
  assemble: Assemble<Store, Made>,
  signal: AbortSignal | undefined,
): Promise<Made> {
  const clientEvents = new EarlyEvents();
  return startWithStore(
    options,
    createStore,
    (parts) => assemble({ ...parts, clientEvents }),
    signal,
    options.credential !== undefined,
    (context, id, starting) =>
      options.clients?.start(
        {
          ...context,
          events: clientEvents.events,
          isForClients: true,
          ...(id !== undefined && { id, memberAddresses: options.transport?.addresses() }),
        },
        starting,
      ),
  );
}

/** What {@link startNode} and `createClient` have in common. */
export async function startWithStore<Store extends BaseGroupStorage, Made>(
  options: StartOptions,
  createStore: StoreFactory<Store>,
  assemble: Assemble<Store, Made>,
  signal: AbortSignal | undefined,
  isClient: boolean,
  startClients?: StartClients,
): Promise<Made> {
  const resolved = resolveOptions(options);
  if (isClient && hasExpiry(options)) throw invalid("a client expires nothing: give expireAfterMs to its server");
  const early = new EarlyEvents();
  let storage: Store | GroupStorage | undefined;
  try {
    checkAborted(signal);
    const store = groupStorage(options.storage, createStore, early.events.damaged, resolved.now);
    await store.open(signal === undefined ? {} : { signal });
    storage = store;
    return await startOn(storage, assemble, resolved, early, signal, isClient, startClients);
  } catch (error) {
    await storage?.close().catch(() => {});
    throw signal?.aborted === true ? signal.reason : error;
  }
}

async function startOn<Store extends BaseGroupStorage, Made>(
  storage: Store | GroupStorage,
  assemble: Assemble<Store, Made>,
  options: ResolvedNodeOptions,
  early: EarlyEvents,
  signal: AbortSignal | undefined,
  isClient: boolean,
  startClients: StartClients | undefined,
): Promise<Made> {
  const record = await storage.readNode();
  const pins = options.replicate === undefined ? [] : await readPins(storage);
  const incarnation = bytesToHex(randomBytes(8));
  const context: TransportContext = {
    events: early.events,
    incarnation,
    isClient,
    readSecret: (name) => storage.readSecret(name),
    writeSecret: (name, bytes) => storage.writeSecret(name, bytes),
  };
  const starting = signal === undefined ? {} : { signal };
  const starts = record?.starts ?? 0;
  const started = await options.transport?.start(context, starting);
  try {
    const served = await startClients?.(context, started, starting);
    const known = started ?? served ?? record?.nodeId;
    const writer = isClient && isFree(known, options) ? await laterId(context) : undefined;
    const id = known ?? writer ?? bytesToHex(randomBytes(16));
    const { node, role } = await assemble({ id, writer, incarnation, options, storage, pins, starts });
    const write = (nodeId: string): Promise<void> =>
      storage.writeNode({ nodeId, starts: starts + 1, clean: false, peers: record?.peers ?? [] });
    // A client keeps a former id until its role has marked the writes that were made under it.
    const formerId = (isClient ? record?.nodeId : undefined) ?? id;
    await write(formerId).catch((error: unknown) => {
      if (!isFullError(error) || record === undefined || !role.continueRun(record)) throw error;
    });
    await role.start(record, signal);
    if (formerId !== id) await write(id);
    const { driver } = role;
    early.attach(driver.events());
    driver.start();
    const about = { event: "node-started", node: id, incarnation, groups: driver.core.groups.size };
    options.logger.debug(about, `node ${id} has started`);
    return node;
  } catch (error) {
    await Promise.allSettled([options.clients?.stop(), options.transport?.stop()]);
    throw error;
  }
}

/** Whether no transport has given a client its id. Releases up to 0.2.0 gave a guest a random one, which stays its `id`. */
function isFree(id: string | undefined, { credential }: ResolvedNodeOptions): boolean {
  return id === undefined || (credential === undefined && isRandomId(id));
}

/** A server takes only events under the id of the link, so a client writes under the id that a later transport will find. */
async function laterId(context: TransportContext): Promise<string | undefined> {
  // An insecure page has no Web Crypto, and works without a transport.
  return (await loadIdentity(context).catch(() => {}))?.id;
}
