// Two Syncthing devices that share a folder. They listen on loopback, and contact nothing but each other.
import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { createReadStream, linkSync, mkdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { stop } from "../servers.ts";
import { freePorts, retry } from "../stores/cluster.ts";
import { type Files, hashOf } from "./data.ts";
import type { Cost, Stage } from "./stage.ts";

/** Each question costs the receiver CPU time. */
const POLL_MS = 50;
const OPTIONS = {
  globalAnnounceEnabled: false,
  localAnnounceEnabled: false,
  announceLANAddresses: false,
  relaysEnabled: false,
  natEnabled: false,
  stunKeepaliveStartS: 0,
  autoUpgradeIntervalH: 0,
  urAccepted: -1,
  crashReportingEnabled: false,
  startBrowser: false,
  // The other systems run at normal priority too.
  setLowPriority: false,
};

interface Device {
  readonly id: string;
  readonly home: string;
  readonly folder: string;
  readonly apiKey: string;
  readonly port: number;
  readonly apiPort: number;
}

export function hasSyncthing(): boolean {
  return spawnSync("syncthing", ["--version"]).error === undefined;
}

/** `generate` only writes a key and settings. */
function generate(directory: string, [port = 0, apiPort = 0]: readonly number[]): Device {
  const [home, folder] = [join(directory, "home"), join(directory, "folder")];
  mkdirSync(join(folder, ".stfolder"), { recursive: true });
  const run = (...args: string[]): string =>
    execFileSync("syncthing", [...args, `--home=${home}`], { encoding: "utf8", stdio: "pipe", env: environment(home) });
  run("generate", "--no-default-folder", "--skip-port-probing");
  return { id: run("serve", "--device-id").trim(), home, folder, apiKey: randomUUID(), port, apiPort };
}

/** The user's variables could override the settings. With STMONITORED it starts no supervisor, so there is one process to measure. */
function environment(home: string): NodeJS.ProcessEnv {
  return { PATH: process.env["PATH"], HOME: home, STMONITORED: "yes" };
}

function settingsOf({ folder, apiKey, port, apiPort }: Device, all: readonly Device[]): string {
  const options = Object.entries({ ...OPTIONS, listenAddress: `tcp://127.0.0.1:${port}` });
  const peer = (each: Device): string =>
    `<device id="${each.id}" compression="metadata"><address>tcp://127.0.0.1:${each.port}</address></device>`;
  return `<configuration version="36">
    <folder id="bulk" path="${folder}" type="sendreceive" rescanIntervalS="0" fsWatcherEnabled="false">
      ${all.map(({ id }) => `<device id="${id}"></device>`).join("")}
    </folder>
    ${all.map(peer).join("")}
    <gui enabled="true" tls="false"><address>127.0.0.1:${apiPort}</address><apikey>${apiKey}</apikey></gui>
    <options>${options.map(([name, value]) => `<${name}>${value}</${name}>`).join("")}</options>
  </configuration>`;
}

async function ask<Answer>({ apiKey, apiPort }: Device, path: string, method = "GET"): Promise<Answer> {
  const response = await fetch(`http://127.0.0.1:${apiPort}/rest/${path}`, {
    method,
    headers: { "X-API-Key": apiKey },
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`Syncthing refused ${path}: ${text}`);
  return JSON.parse(text || "null") as Answer;
}

async function startPair(stage: Stage): Promise<readonly [Device, Device]> {
  const ports = await freePorts(4);
  const pair = [generate(stage.path("a"), ports), generate(stage.path("b"), ports.slice(2))] as const;
  for (const device of pair) {
    // The generated settings have discovery on, so they are replaced before the first start.
    writeFileSync(join(device.home, "config.xml"), settingsOf(device, pair));
    const args = ["serve", `--home=${device.home}`, "--no-browser", "--no-restart", "--no-upgrade"];
    const child = spawn("syncthing", args, { stdio: "ignore", env: environment(device.home) });
    stage.add({ pid: child.pid ?? 0, kill: () => stop(child, "SIGKILL") });
    // The files must not appear during the first scan.
    await retry(async () =>
      assert.equal((await ask<{ state: string }>(device, "db/status?folder=bulk")).state, "idle"),
    );
  }
  type Links = { connections: Record<string, { connected: boolean }> };
  await retry(async () =>
    assert.ok((await ask<Links>(pair[0], "system/connections")).connections[pair[1].id]?.connected),
  );
  return pair;
}

export async function betweenSyncthings(stage: Stage, { paths, hashes }: Files): Promise<Cost> {
  const [sender, receiver] = await startPair(stage);
  for (const path of paths) linkSync(path, join(sender.folder, basename(path)));
  const cost = await stage.measure(async () => {
    const endAt = performance.now() + stage.timeoutMs;
    // Its watcher would wait ten seconds.
    await ask(sender, "db/scan?folder=bulk", "POST");
    while ((await ask<{ localFiles: number }>(receiver, "db/status?folder=bulk")).localFiles < paths.length) {
      if (performance.now() > endAt) throw new Error("Syncthing has not delivered the files");
      await sleep(POLL_MS);
    }
  });
  for (const [index, path] of paths.entries()) {
    const found = await hashOf(createReadStream(join(receiver.folder, basename(path))));
    assert.equal(found, hashes[index], "a file has arrived with other bytes");
  }
  return cost;
}
