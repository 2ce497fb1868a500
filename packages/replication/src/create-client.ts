// `createClient`: a node that imports nothing of what only members, servers and operators need.
import { BaseGroupStore, type GroupStorage, type StorageBackend } from "@coppice/storage";
import type { CredentialSource } from "./clients/access/access-options.ts";
import { prepareClient } from "./roles/client/client-role.ts";
import { checkStorageUser } from "./roles/client/own-storage.ts";
import { readOutbox } from "./roles/client/stored-outbox.ts";
import { GuestBacklog } from "./clients/rebase/guest-backlog.ts";
import { ProvisionalWrites } from "./clients/rebase/provisional-writes.ts";
import { BY_TIME } from "./core/lifecycle/large-writes.ts";
import type { CoreRole } from "./core/core-role.ts";
import type { RoleEnvironment } from "./core/core.ts";
import { BaseNode } from "./node/base-node.ts";
import { Driver } from "./node/driver.ts";
import { LocalRole } from "./node/local-role.ts";
import { COMMON_OPTIONS, type NodeKind, type NodeOptions, type OfMembers, type Widened } from "./node/node-options.ts";
import { type NodeParts, startAnywhere, startWithStore } from "./node/start-node.ts";
import { type SignalOptions, checkNames, checkSignal, invalid } from "./basics/option-checks.ts";

/** Options of `createClient`: those of `createNode` that concern a client. */
export interface ClientOptions<Word extends string = never> extends Omit<NodeOptions<Word>, OfMembers> {
  /** Where groups are kept: `levelStorage(name)`, or `memoryStorage()`. A storage belongs to one `user`. */
  readonly storage: StorageBackend | GroupStorage;
  /**
   * The user's credential. A function is called again before the credential expires, and after a refusal. It is
   * required with `transport` or `tabs`; without those, writes stay local until a start that has one.
   */
  readonly credential?: CredentialSource;
}

/**
 * Starts a client of the server that its transport connects to. It behaves and rejects as `createNode` with a
 * `credential` does, but makes a smaller bundle.
 *
 * @example
 * ```ts
 * import { createClient, createMemoryNetwork, createNode, gCounter, memoryStorage } from "coppice";
 *
 * const network = createMemoryNetwork();
 * const server = await createNode({
 *   types: [gCounter],
 *   storage: memoryStorage(),
 *   clients: network.transport("server"),
 *   access: { identify: (id) => ({ id, rules: { write: [["likes"]] } }) }, // trusts any name
 * });
 * const transport = network.transport("phone");
 * const client = await createClient({ storage: memoryStorage(), transport, credential: "ann" });
 * await client.connect("memory:/server");
 * const likes = await client.open(["likes", "post-1"], gCounter);
 * await likes.mutate((counter) => counter.increment(1), { ack: { replicas: 1 } });
 * console.log(likes.access); // write
 * await Promise.all([client.close(), server.close()]);
 * ```
 */
export async function createClient<const Word = never>(
  options: ClientOptions<Widened<Word>>,
  starting: SignalOptions = {},
): Promise<BaseNode> {
  checkNames("createClient", options, COMMON_OPTIONS);
  if (options.credential === undefined && (options.transport ?? options.tabs) !== undefined)
    throw invalid("createClient needs a credential; createNode makes a member");
  return await startAnywhere(KIND, options as ClientOptions, checkSignal("createClient's second argument", starting));
}

const KIND: NodeKind = {
  start: (options, signal, findKeys) =>
    startWithStore(
      options,
      (...args) => new BaseGroupStore(...args),
      (parts) => assemble({ ...parts, findKeys }),
      signal,
      true,
    ),
  ofTab: (_storage, createRole) => new BaseNode(createRole({})),
};

async function assemble(parts: NodeParts): Promise<{ node: BaseNode; role: LocalRole }> {
  const { credential, policy } = parts.options;
  // A server takes events and no states, so the journal keeps them for the first login.
  const hasJournal = parts.storage.durability("-").durable && policy.durability !== "snapshot";
  const createRole = hasJournal ? guestRole : (): CoreRole => ({ unacknowledgedMax: 0 });
  if (credential === undefined) await checkStorageUser(parts, await readOutbox(parts.storage, parts.starts));
  const role =
    credential === undefined
      ? new LocalRole(new Driver(parts, { createRole }), parts.pins, {})
      : (await prepareClient(parts, credential))({});
  return { node: new BaseNode(role), role };
}

/** The older writes of a guest are ordered by their times. */
const GUEST_PLACES = 500;

/** A guest has no server yet. Any finite message size makes it note what each write means, which that server will need. */
function guestRole(environment: RoleEnvironment): CoreRole {
  const provisional = new ProvisionalWrites(environment, () => Number.MAX_SAFE_INTEGER);
  const backlog = new GuestBacklog(provisional.notes);
  return {
    unacknowledgedMax: Infinity,
    provisional,
    largeWrites: BY_TIME,
    changed: (group) => backlog.changed(group),
    committing: ({ changes }) => {
      provisional.sequence.trim(GUEST_PLACES);
      provisional.sequence.store(changes.notes);
    },
  };
}
