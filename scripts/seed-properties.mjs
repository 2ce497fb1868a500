// Runs before each test file, and seeds its property tests. Without a seed, fast-check would take one from the clock.
import { configureGlobal } from "fast-check";
import { firstSeed } from "./seeds.mjs";

configureGlobal({ seed: firstSeed() });
