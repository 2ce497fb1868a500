// Release fcc2c98 could only be used from a clone, and programs for it import the default backend by this path.
export { type LevelOptions, levelStorage } from "../backends/level/index.ts";
