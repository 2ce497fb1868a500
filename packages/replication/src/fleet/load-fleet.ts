// Loads the code of a fleet server on demand. Browsers get `start-fleet-browser.ts` instead, so their bundles have no dynamic
// import, for which a bundler would wrap every module that both sides share.
import type { startFleetNode as start } from "./start-fleet.ts";

export const startFleetNode: typeof start = async (options, journal, signal) =>
  await (await import("./start-fleet.ts")).startFleetNode(options, journal, signal);
