/**
 * One small change of each type through each interface, in a group of one size and of ten times that size. A cell has the CPU time
 * in µs at the larger size, and in brackets its *growth*: that time divided by the time at the smaller size. All nodes, clients and
 * callers share the process, and keep their data in memory.
 *
 * Run: `npm run bench -- wide [--only WORD,…]`. A word selects the shapes with it in their name; `Loro` selects the comparison of trees.
 */
import { startGroup } from "./wide/group.ts";
import { INTERFACES } from "./wide/interfaces.ts";
import { compareTrees } from "./wide/loro-trees.ts";
import { rounded } from "./wide/measure.ts";
import { SHAPES, type Shape } from "./wide/shapes.ts";

const GROWTH_MAX = 3;

async function costsOf(shape: Shape, size: number): Promise<(number | undefined)[]> {
  await using stack = new AsyncDisposableStack();
  const group = await startGroup(stack, shape, size);
  const costs: (number | undefined)[] = [];
  for (const measure of Object.values(INTERFACES)) {
    await using own = new AsyncDisposableStack();
    costs.push(await measure(group, own));
  }
  return costs;
}

function cell(small: number | undefined, large: number | undefined): string {
  if (small === undefined || large === undefined) return "";
  const text = `${rounded(large)} (${(large / small).toFixed(1)})`;
  return large > GROWTH_MAX * small ? `**${text}**` : text;
}

const words = process.argv.slice(2);
const isChosen = (name: string): boolean => words.length === 0 || words.some((word) => name.includes(word));
const names = Object.keys(INTERFACES);
console.log(`| shape | larger size | ${names.join(" | ")} |\n|---|---|${"---|".repeat(names.length)}`);
for (const [index, shape] of SHAPES.filter(({ name }) => isChosen(name)).entries()) {
  const { name, size = 2000 } = shape;
  // Cold code would hide a growth in the smaller group, or feign one in the larger.
  if (index === 0) await costsOf(shape, size);
  const [large, small] = [await costsOf(shape, 10 * size), await costsOf(shape, size)];
  console.log(`| ${name} | ${rounded(10 * size)} | ${large.map((cost, at) => cell(small[at], cost)).join(" | ")} |`);
}
console.log();
if (isChosen("Loro")) await compareTrees();
