// `createNode`: chooses the role of a node, and adds what members, servers and operators need.
import { type GroupStorage, createMemberStore } from "@coppice/storage";
import { loadExpiry, startServer } from "#fleet";
import { NodeServices } from "./roles/member/node-services.ts";
import { validateWriteOptions } from "./clients/access/checks.ts";
import { prepareClient } from "./roles/client/client-role.ts";
import type { Core } from "./core/core.ts";
import type { StartScratch } from "./roles/member/history/past-node.ts";
import { MemberInquiries } from "./roles/member/member-inquiries.ts";
import { MemberRole } from "./roles/member/member-role.ts";
import { mergeGroup } from "./roles/member/merge-group.ts";
import { Node, servicesOf } from "./roles/member/node.ts";
import { tabInquiries } from "./roles/member/tab-inquiries.ts";
import { withScans } from "./roles/member/tab-scans.ts";
import type { LocalRole } from "./node/local-role.ts";
import { type NodeKind, type NodeOptions, type Widened, checkNodeOptions, hasExpiry } from "./node/node-options.ts";
import { STORAGE_CHOICES, requireStorage, resolveStorage } from "./node/node-storage.ts";
import { type NodeParts, startAnywhere, startNode } from "./node/start-node.ts";
import { type SignalOptions, checkSignal, invalid } from "./basics/option-checks.ts";

/**
 * Starts a node: opens its storage, lists the stored groups and starts the transport. Groups are loaded on demand.
 *
 * Rejects with `ReplicationError` `INVALID_OPTIONS` or `BAD_ADDRESS`; with `StorageError` `LOCKED` if another process
 * uses the storage, or `IO` or `CORRUPT` if it cannot be read; and on abort with the signal's reason. Nothing stays
 * open after a failure.
 *
 * @example
 * ```ts
 * import { createNode, lwwMap } from "coppice";
 *
 * const settings = lwwMap<string>();
 * const node = await createNode({ types: [settings] }); // in memory, without peers
 * const replica = await node.open(["settings", "ann"], settings);
 * await replica.mutate((map) => map.set("theme", "dark"));
 * console.log(replica.value().theme); // dark
 * await node.close();
 * ```
 */
export async function createNode<const Word = never>(
  options: NodeOptions<Widened<Word>>,
  starting: SignalOptions = {},
): Promise<Node> {
  const node = await startChecked(options as NodeOptions, starting);
  const { history } = servicesOf(node);
  if (history !== undefined) history.startScratch = startScratch;
  return node;
}

async function startScratch(refusal: Error): ReturnType<StartScratch> {
  const node = await startChecked({}, {});
  const services = servicesOf(node);
  services.refusal = refusal;
  return { node, driver: services.role.driver };
}

async function startChecked(options: NodeOptions, starting: SignalOptions): Promise<Node> {
  checkNodeOptions(options);
  validateWriteOptions(options.access);
  checkStorageNamed(options);
  const signal = checkSignal("createNode's second argument", starting);
  if (!hasExpiry(options)) return await startInRole(options, signal);
  if (options.tabs !== undefined)
    throw invalid("expireAfterMs cannot be combined with tabs: give it to another member");
  const startExpiry = await loadExpiry();
  const node = await startInRole(options, signal);
  startExpiry(node);
  return node;
}

/** Throws `INVALID_OPTIONS` if the node would be in memory by mistake. The server of a fleet has its database. */
function checkStorageNamed(options: NodeOptions): void {
  const { storage, fleet, clients, transport } = options;
  if (fleet !== undefined) return;
  if (storage === undefined && "storage" in options)
    throw invalid(`storage is undefined, as it is from a variable that is not set: pass ${STORAGE_CHOICES}`);
  if (clients !== undefined) requireStorage(storage, "a node with clients");
  if (transport !== undefined && transport.isInProcess !== true) requireStorage(storage, "a node on a network");
}

async function startInRole(options: NodeOptions, signal: AbortSignal | undefined): Promise<Node> {
  if (options.fleet !== undefined || options.feeds !== undefined) return await startServer(options, signal);
  return await startAnywhere(KIND, { ...options, storage: await resolveStorage(options.storage) }, signal);
}

const KIND: NodeKind<Node> = {
  start: (options, signal, findKeys) =>
    startNode(options, createMemberStore, (parts) => assemble({ ...parts, findKeys }), signal),
  mergeGroup,
  ofTab(storage, createRole) {
    const scanning = withScans(storage, (): Core => services.role.driver.core);
    const services = new NodeServices(scanning, createRole);
    return new Node(services, tabInquiries(services.role));
  },
};

async function assemble(parts: NodeParts<GroupStorage>): Promise<{ node: Node; role: LocalRole }> {
  const { credential } = parts.options;
  const services = new NodeServices<LocalRole>(
    parts.storage,
    credential === undefined
      ? (hooks, own) => new MemberRole(parts, hooks, own)
      : await prepareClient(parts, credential),
  );
  return { node: new Node(services, new MemberInquiries(services)), role: services.role };
}
