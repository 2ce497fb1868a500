import { canonical } from "../../harness/canonical.ts";
import { codeOf } from "../../harness/command.ts";
import { until } from "../../harness/waiting.ts";
import { type AnyReplica, openGroup } from "./groups.ts";
import type { World } from "./world.ts";

/** Agreement must last for so many looks, so that it is no passing state. */
const CALM_LOOKS = 5;

/** Waits until every client says "saved on the server" or "set aside". It is a violation if one never does. */
export async function awaitSaved(world: World, patienceMs: number, when: string): Promise<void> {
  if (await until(() => areAllSaved(world), patienceMs)) return;
  for (const { name, session } of world.clients.filter((client) => !client.isSaved())) {
    world.report.violation(
      "STUCK",
      `${name} ${when}: ${session?.node.login}, ${canonical(session?.saveState.getSnapshot())}`,
    );
  }
}

function areAllSaved({ clients }: World): boolean {
  // Every client is asked, because that also records its claims.
  return clients.map((client) => client.isSaved()).every(Boolean);
}

/** Opens every group on every node, and waits until all show the same. Returns the values of the first server. */
export async function converge(world: World, patienceMs: number): Promise<Map<string, unknown>> {
  const { servers, clients, history, report } = world;
  const nodes = [...servers, ...clients.map(({ name, session }) => ({ name, node: session?.node }))];
  const replicas = new Map<string, AnyReplica>();
  let differences: string[] = [];

  async function show({ name, node }: (typeof nodes)[number], group: string): Promise<string> {
    if (node === undefined) throw new Error(`${name} is down`);
    try {
      const replica = replicas.get(`${name} ${group}`) ?? (await openGroup(node, group));
      replicas.set(`${name} ${group}`, replica);
      return canonical(replica.value());
    } catch (error) {
      // With the name, so that two errors do not agree.
      return `${codeOf(error)} on ${name}`;
    }
  }

  let calm = 0;
  await until(async () => {
    differences = [];
    for (const group of history.groups) {
      const shown = await Promise.all(nodes.map((node) => show(node, group)));
      const other = shown.findIndex((value) => value !== shown[0]);
      if (other >= 0) differences.push(`${group}: ${nodes[other]?.name} has ${shown[other]}, s0 has ${shown[0]}`);
    }
    calm = differences.length === 0 && areAllSaved(world) ? calm + 1 : 0;
    return calm >= CALM_LOOKS;
  }, patienceMs);
  for (const difference of differences) report.violation("DIVERGED", difference);
  if (calm === 0 && differences.length === 0) await awaitSaved(world, 0, "with all groups open");
  return new Map([...history.groups].map((group) => [group, replicas.get(`s0 ${group}`)?.value()]));
}
