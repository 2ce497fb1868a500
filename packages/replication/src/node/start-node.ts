// How a node starts: storage, transports, catalogue, clock.
import type { BaseGroupStorage, GroupStorage, StorageBackend } from "@coppice/storage";
import { bytesToHex, randomBytes } from "../bytes.ts";
import type { ClientMemory } from "./clients/client-role.ts";
import { readLevels } from "./clients/stored-levels.ts";
import { readOutbox } from "./clients/stored-outbox.ts";
import { Driver } from "./driver.ts";
import { EarlyEvents } from "./early-events.ts";
import { type NodeOptions, type ResolvedNodeOptions, resolveOptions } from "./node-options.ts";
import { readPins } from "./pins.ts";
import type { NodeClass } from "./node-parts.ts";
import { groupStorage, secretsOf } from "./node-storage.ts";
import type { BaseNode } from "./base-node.ts";

/** Starts a node of a class. Rejects as `createNode` does, and nothing stays open then. */
export async function startNode<Made extends BaseNode>(
  Class: NodeClass<Made>,
  options: NodeOptions & { readonly storage: StorageBackend | GroupStorage },
  signal: AbortSignal | undefined,
): Promise<Made> {
  const resolved = resolveOptions(options);
  const { tabs, ...rest } = options;
  if (tabs !== undefined) return await tabs.start(Class, rest, signal);
  const early = new EarlyEvents();
  let storage: BaseGroupStorage | undefined;
  try {
    signal?.throwIfAborted();
    const store = groupStorage(options.storage, Class.createStore, early.events.damaged);
    await store.open(signal === undefined ? {} : { signal });
    storage = store;
    return await startOn(storage, Class, resolved, early, signal);
  } catch (error) {
    await storage?.close().catch(() => {});
    throw signal?.aborted === true ? signal.reason : error;
  }
}

async function readMemory(storage: BaseGroupStorage, starts: number): Promise<ClientMemory> {
  const [levels, outbox] = await Promise.all([readLevels(storage), readOutbox(storage, starts)]);
  return { levels, outbox, start: starts + 1 };
}

async function resumeClient({ core, setAside }: Driver, { outbox }: ClientMemory): Promise<void> {
  // The record must name this start, or the next one would not trust it.
  if (Object.keys(outbox?.groups ?? {}).length > 0) core.serverLink?.outbox.changed();
  await Promise.all([setAside.load(), new Promise((resolve) => core.serverLink?.outbox.whenSaved(resolve))]);
}

async function startOn<Made extends BaseNode>(
  storage: BaseGroupStorage,
  Class: NodeClass<Made>,
  options: ResolvedNodeOptions,
  early: EarlyEvents,
  signal: AbortSignal | undefined,
): Promise<Made> {
  const record = await storage.readNode();
  const pins = options.replicate === undefined ? [] : await readPins(storage);
  const incarnation = bytesToHex(randomBytes(8));
  const context = { events: early.events, incarnation, ...secretsOf(storage) };
  const starting = signal === undefined ? {} : { signal };
  const starts = record?.starts ?? 0;
  const memory = options.credential === undefined ? undefined : await readMemory(storage, starts);
  const peers = record?.peers ?? [];
  const ofClients = new EarlyEvents();
  const started = await options.transport?.start(context, starting);
  try {
    const served = await options.clients?.start(
      { ...context, events: ofClients.events, ...(started !== undefined && { id: started }) },
      starting,
    );
    const id = started ?? served ?? record?.nodeId ?? bytesToHex(randomBytes(16));
    const driver = new Driver(options, storage, id, options.replicate && [...options.replicate, ...pins], memory);
    const node = new Class({ id, incarnation, options, driver, pins });
    await storage.writeNode({ nodeId: id, starts: starts + 1, clean: false, peers });
    if (memory !== undefined) await resumeClient(driver, memory);
    await driver.list(signal);
    const clients = await driver.services?.serveClients();
    early.attach(driver.events());
    if (clients !== undefined) ofClients.attach({ ...clients, damaged: () => {} });
    driver.start();
    const about = { event: "node-started", node: id, incarnation, groups: driver.core.groups.size };
    options.logger.debug(about, `node ${id} has started`);
    if (driver.client !== undefined && record !== undefined && record.nodeId !== id && about.groups > 0) {
      const message =
        "this client has another id than before, and cannot send its earlier writes: give it its transport from the first start";
      driver.notice("NOT_REPLICATED", message);
    }
    driver.services?.keepPeers(peers);
    return node;
  } catch (error) {
    await Promise.allSettled([options.clients?.stop(), options.transport?.stop()]);
    throw error;
  }
}
