// Frames for one write and idle traffic, among simulated members that joined one at a time.
// oxlint-disable-next-line no-restricted-imports -- the simulation is shared with the tests, which are not a package with exports
import { Crowd } from "../../../test/dist/simulation/crowd.js";
import type { Figure } from "../replication/figure.ts";
import type { Row } from "./system.ts";

const SIZES = [30, 100, 300];
const WRITES = 20;
/** The goals for 100 members, for each member: both must hold at every size. */
const FRAMES_EACH = 3;
const IDLE_BYTES = 5000;

async function measure(count: number): Promise<Figure[]> {
  const crowd = new Crowd(1);
  await crowd.grow(count);
  crowd.run(2000);
  const frames = Array.from({ length: 1 + WRITES }, (_, index) => {
    const pushes = crowd.pushesOf(() => crowd.increment(crowd.random.pick(crowd.members)));
    if (!crowd.allHave(index + 1)) throw new Error(`a write has not reached all ${count} members`);
    return pushes;
  });
  const figure = (what: string, value: number, unit: string, max: number): Figure => ({
    name: `${count} members: ${what}`,
    measures: "simulated: members",
    value,
    unit,
    goal: { text: `<= ${max} ${unit}`, isMet: value <= max },
  });
  return [
    figure("one write, at most", Math.max(...frames), "frames", FRAMES_EACH * count),
    figure("idle traffic of each", crowd.idleBytesPerSecond(10), "B/s", IDLE_BYTES),
  ];
}

export const gossip: Row = async () => {
  const figures: Figure[] = [];
  for (const count of SIZES) figures.push(...(await measure(count)));
  return figures;
};
