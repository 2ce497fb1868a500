// Takes in the stores that tabs once had for themselves.
import { type StorageBackend, formatGroupId } from "@coppice/storage";
import { bytesToUtf8, utf8ToBytes } from "../../basics/bytes.ts";
import type { Group } from "../../core/directory/group.ts";
import { stateToKeep } from "../../core/group/kept-state.ts";
import { createClient } from "../../create-client.ts";
import type { Driver } from "../../node/driver.ts";
import { type BaseNode, openRole } from "../../node/base-node.ts";
import { known, loadUnlessDeleted } from "../../node/groups.ts";
import type { NodeKind } from "../../node/node-options.ts";
import { formatDigest } from "../../core/group/digest.ts";
import { ReplicationError } from "../../error.ts";
import { writeSecret } from "../../basics/secrets.ts";

/** Beside a client's other small files: a line for each state of a former store that was compared with the server. */
const FILE = "former-states";

/**
 * The former stores keep their groups, and a second time finds nothing new. What fails is a notice. A client needs its server
 * for this, so it returns at once.
 */
export async function takeIn(
  node: BaseNode,
  stores: readonly StorageBackend[],
  { mergeGroup }: Pick<NodeKind, "mergeGroup">,
): Promise<void> {
  if (node.login === undefined && mergeGroup !== undefined) {
    for (const store of stores)
      await eachGroup(node, store, (source, group) => mergeGroup(openRole(node).driver, source, group));
  } else if (stores.length > 0) {
    let turn = Promise.resolve();
    const begin = (): void => {
      if (node.login === "accepted") turn = turn.then(() => compareAll(node, stores)).catch(() => {});
    };
    node.onLogin(begin);
    begin();
  }
}

async function eachGroup(
  node: BaseNode,
  storage: StorageBackend,
  take: (source: Driver, group: Group) => Promise<void>,
): Promise<void> {
  const { driver } = openRole(node);
  const report = (error: unknown): void => {
    driver.notice(
      "FORMER_STORE_SKIPPED",
      `${storage.name} was not merged completely; the next start retries: ${String(error)}`,
    );
  };
  try {
    const former = await createClient({ types: driver.options.types, storage });
    const source = openRole(former).driver;
    for (const group of Array.from(source.core.groups.values()))
      if (!driver.isStopped) await take(source, group).catch(report);
    await former.close();
  } catch (error) {
    report(error);
  }
}

/** Rejects when the node closes or its storage fails, which the save state shows. */
async function compareAll(node: BaseNode, stores: readonly StorageBackend[]): Promise<void> {
  const { driver } = openRole(node);
  const done = new Set(bytesToUtf8(await driver.storage.readSecret(FILE)).split("\n"));
  const before = done.size;
  for (const store of stores) {
    await eachGroup(node, store, async (source, group) => {
      if (group.hasJournalTail) await loadUnlessDeleted(source, group);
      const line = `${group.key} ${formatDigest(group.digest())}`;
      const mayBeOwed = group.phase === "deleted" || source.core.hasUnsent(group);
      if (!mayBeOwed || done.has(line) || node.login !== "accepted") return;
      await compare(node, source, group);
      done.add(line);
    });
  }
  if (done.size > before) await writeSecret(driver.storage, FILE, utf8ToBytes([...done].join("\n")));
}

/**
 * A client can send only its own events, and each depends on all that it knows. So nothing is merged, or no later write to the
 * group could be sent: a deletion is repeated, and a state with writes that the server lacks is moved aside.
 */
async function compare(node: BaseNode, source: Driver, theirs: Group): Promise<void> {
  const { driver } = openRole(node);
  const served = await fromServer(node, theirs);
  if (theirs.phase === "deleted") {
    if (served?.epoch === theirs.epoch - 1 && served.vector.size > 0) await node.delete(theirs.id).catch(unlessRefused);
    return;
  }
  const events = source.core.unseen.count(theirs, served?.epoch === theirs.epoch ? served.vector : undefined);
  if (events === 0) return;
  await loadUnlessDeleted(source, theirs);
  const state = theirs.engine && stateToKeep(theirs.engine);
  // The same serial each time, so that an interrupted run leaves no second copy.
  if (state !== undefined) driver.core.pipeline.supersede({ ...state, serial: theirs.digest()[0] + 1 });
  await driver.settled();
  const message = `group ${formatGroupId(theirs.id)}: a former store has ${events} unconfirmed writes; that state is in node.listSetAside()`;
  driver.notice("SET_ASIDE", message, { group: theirs.id });
}

/** A group once the server has brought it up to date; undefined when that does not give it. */
async function fromServer(
  node: BaseNode,
  { id, typeName }: Group,
): Promise<Pick<Group, "epoch" | "vector"> | undefined> {
  const { driver } = openRole(node);
  const type = driver.core.type(typeName);
  if (type === undefined) throw new Error(`types lacks ${typeName}, of group ${formatGroupId(id)}`);
  const replica = await node.open(id, type).catch(unlessRefused);
  if (replica === undefined) return undefined;
  try {
    await replica.synced();
    const { epoch, vector, isCompared } = known(driver, id);
    if (!isCompared) throw new Error("the link to the server was lost");
    return { epoch, vector };
  } catch (error) {
    return unlessRefused(error);
  } finally {
    replica.close();
  }
}

function unlessRefused(error: unknown): undefined {
  if (error instanceof ReplicationError && ["FORBIDDEN", "GROUP_DELETED", "TYPE_CONFLICT"].includes(error.code))
    return undefined;
  throw error;
}
