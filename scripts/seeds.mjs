// The seeds of campaigns and property tests. They begin at 1, or at `SEED`, which `npm run explore` draws.

export function firstSeed() {
  return Number(process.env.SEED ?? 1);
}

export function seeds(count) {
  return Array.from({ length: count }, (_, index) => firstSeed() + index);
}
