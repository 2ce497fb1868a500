// Runs the same scenarios in Chromium, Firefox and WebKit.
import { describe } from "vitest";
import { HAS_VARIATIONS } from "../support/depth.ts";
import { findChromium, startChromium } from "./chromium.ts";
import type { Device } from "./device.ts";
import { findFirefox, startFirefox } from "./firefox.ts";
import { findWebKit, startWebKit } from "./webkit.ts";

export interface Engine {
  readonly name: "Chromium" | "Firefox" | "WebKit";
  start(): Promise<Device>;
}

const ENGINES = [
  { name: "Chromium", executable: findChromium(), start: startChromium, packages: "chromium" },
  { name: "Firefox", executable: findFirefox(), start: startFirefox, packages: "firefox-esr" },
  { name: "WebKit", executable: findWebKit(), start: startWebKit, packages: "webkit2gtk-driver xvfb xauth" },
] as const;

/** Declares a suite for each engine, and skips the engines that are not installed. The gate has only Chromium. */
export function describeInEngines(title: string, suite: (engine: Engine) => void): void {
  for (const { name, executable, start, packages } of ENGINES) {
    if (name !== "Chromium" && !HAS_VARIATIONS) continue;
    const remark = executable === undefined ? ` (skipped; on Debian: apt-get install ${packages})` : "";
    describe.skipIf(executable === undefined)(`${title} in ${name}${remark}`, { timeout: 400_000 }, () => {
      suite({ name, start: () => start(executable ?? "") });
    });
  }
}
