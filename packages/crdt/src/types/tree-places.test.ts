import { expect, it } from "vitest";
import { seeds } from "../../../../scripts/seeds.mjs";
import { type TreeMutator, tree } from "../index.ts";
import { endPosition } from "../kernel/position.ts";
import type { MapStore, RegisterStore } from "../kernel/store.ts";
import { Random, createReplicas } from "../testing/index.ts";

/** The definition: all placements from the oldest to the latest. Returns the children of each node, and the number of refusals. */
function replayed({ children }: MapStore): { childrenOf(id: string): string[]; cycles: number } {
  const nodes = [...children].map(([id, node]) => {
    const register = (node as MapStore).children.get("p") as RegisterStore | undefined;
    const [parent = "", from = "", at = 0] = (register?.value ?? []) as [string?, string?, (string | number)?];
    const time = register?.time ?? 0;
    return {
      id,
      parent,
      from,
      time,
      seq: register?.seq ?? 0,
      text: typeof at === "string" ? at : endPosition(time, at),
    };
  });
  const parents = new Map<string, string>();
  const isWithin = (at: string | undefined, id: string): boolean =>
    !!at && (at === id || isWithin(parents.get(at), id));
  let cycles = 0;
  for (const { id, parent, from } of nodes.toSorted(
    (a, b) => a.time - b.time || a.seq - b.seq || (a.id < b.id ? -1 : 1),
  )) {
    if (isWithin(parent, id)) cycles++;
    parents.set(
      id,
      [parent, from].find((above) => above === "" || (children.has(above) && !isWithin(above, id))) ?? "",
    );
  }
  const ordered = nodes
    .sort((a, b) => ((a.text === b.text ? a.id < b.id : a.text < b.text) ? -1 : 1))
    .map(({ id }) => id);
  return { childrenOf: (parent) => ordered.filter((id) => parents.get(id) === parent), cycles };
}

function change(nodes: TreeMutator<number>, ids: readonly string[], random: Random): void {
  const [id, parent] = [random.pick(ids), random.pick(["", ...ids])];
  const before = random.pick([undefined, ...nodes.children(parent)]);
  if (!nodes.has(id)) nodes.create(id, 0, parent, before);
  else if (random.chance(0.9)) nodes.move(id, parent, before);
  else if (random.chance(0.5)) nodes.set(id, 1);
  else nodes.delete(id);
}

function run(seed: number): number {
  const random = new Random(seed);
  const ids = Array.from({ length: [4, 8, 50][seed % 3] as number }, (_, index) => `n${index}`);
  const replicas = createReplicas(tree<number>(), 4);
  let cycles = 0;
  for (let step = 0; step < 400; step++) {
    const [replica, other] = [random.pick(replicas), random.pick(replicas)];
    if (random.chance(0.05)) replica.joinFrom(other);
    else if (random.chance(0.1)) for (const event of other.events.values()) replica.receive(event);
    else {
      try {
        replica.mutate((nodes) => change(nodes, ids, random));
      } catch (error) {
        if (!(error instanceof RangeError)) throw error;
      }
    }
    const expected = replayed(replica.state.root as MapStore);
    const view = replica.type.view(replica.state);
    const listed = (children: (id: string) => unknown): string => JSON.stringify(["", ...ids].map(children));
    expect(listed((id) => view.children(id))).toBe(listed((id) => expected.childrenOf(id)));
    cycles += expected.cycles;
  }
  return cycles;
}

it("places that are updated node by node are those of a replay of all moves", () => {
  expect(seeds(4).reduce((cycles, seed) => cycles + run(seed), 0)).toBeGreaterThan(0);
});

it("so they are for more seeds", { tags: "deep" }, () => seeds(100).slice(4).forEach(run));
