// Runs nginx or Caddy on loopback with the configuration from `packaging`, changing only addresses and file names.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { createRequire } from "node:module";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

/** Found from the package, because the checkers run a compiled copy of this file in another folder. */
const PACKAGING = join(createRequire(import.meta.url).resolve("coppice/package.json"), "../../../packaging");

export type ProxyName = "nginx" | "caddy";

export interface ProxyOptions {
  /** From `unusedPort`. */
  readonly port: number;
  /** The URLs of the nodes. */
  readonly nodes: readonly string[];
  /** The files of a certificate. Default: plain HTTP. */
  readonly tls?: { readonly cert: string; readonly key: string } | undefined;
  /** Changes the configuration further. */
  readonly edit?: ((configuration: string) => string) | undefined;
}

export interface ReverseProxy {
  /** The nodes' URL through the proxy, ending in `/sync`. */
  readonly url: string;
  stop(): Promise<void>;
}

export function isInstalled(name: ProxyName): boolean {
  return spawnSync(name, [name === "nginx" ? "-v" : "version"]).status === 0;
}

export async function startProxy(name: ProxyName, options: ProxyOptions): Promise<ReverseProxy> {
  const { port, tls, edit = (text) => text } = options;
  const folder = mkdtempSync(join(tmpdir(), "coppice-proxy-"));
  const file = join(folder, "configuration");
  writeFileSync(file, edit(name === "nginx" ? nginxConfiguration(options, folder) : caddyConfiguration(options)));
  const args = name === "nginx" ? ["-e", "stderr", "-c", file] : ["run", "--adapter", "caddyfile", "--config", file];
  const env = { ...process.env, XDG_CONFIG_HOME: folder, XDG_DATA_HOME: folder };
  const child = spawn(name, args, { env, stdio: ["ignore", "ignore", "pipe"] });
  let log = "";
  child.stderr.on("data", (chunk: Buffer) => (log += chunk.toString()));
  const closed = once(child, "close");
  const stop = async (): Promise<void> => {
    child.kill("SIGKILL");
    await closed;
    rmSync(folder, { recursive: true, force: true });
  };
  const signal = AbortSignal.timeout(60_000);
  while (!(await isListening(port))) {
    if (child.exitCode !== null || signal.aborted) {
      await stop();
      throw new Error(`${name} did not start: ${log}`);
    }
    await sleep(5);
  }
  return { url: `${tls === undefined ? "http" : "https"}://127.0.0.1:${port}/sync`, stop };
}

/**
 * Stops nginx after it has passed on what the nodes have sent so far. As a single process it has no graceful stop, but it handles
 * events in the order in which they occur, so the response to a later request shows that the earlier ones are handled.
 */
export async function drainAndStop(nginx: ReverseProxy): Promise<void> {
  // nginx refuses this URL without asking a node. The request fails if nginx has stopped already.
  const request = get(new URL("/%zz", nginx.url), { agent: false });
  await once(request, "response").catch(() => undefined);
  request.destroy();
  await nginx.stop();
}

async function isListening(port: number): Promise<boolean> {
  const socket = connect(port, "127.0.0.1");
  const connected = await once(socket, "connect").catch(() => undefined);
  socket.destroy();
  return connected !== undefined;
}

/** Throws if the file lacks a pattern: it could otherwise make the proxy listen on a public address. */
function adapted(file: string, ...changes: (readonly [RegExp, string])[]): string {
  let text = readFileSync(join(PACKAGING, file), "utf8");
  for (const [pattern, replacement] of changes) {
    if (!pattern.test(text)) throw new Error(`packaging/${file} does not match ${pattern}`);
    text = text.replace(pattern, replacement);
  }
  return text;
}

function nginxConfiguration({ port, nodes, tls }: ProxyOptions, folder: string): string {
  const site = adapted(
    "nginx.conf",
    [/server 127.0.0.1:7475;/, nodes.map((url) => `server ${new URL(url).host};`).join(" ")],
    [/listen 443 ssl;/, `listen 127.0.0.1:${port}${tls === undefined ? "" : " ssl"};`],
    [/ssl_certificate .*/, tls === undefined ? "" : `ssl_certificate ${tls.cert};`],
    [/ssl_certificate_key .*/, tls === undefined ? "" : `ssl_certificate_key ${tls.key};`],
    [/\/var\/log\/nginx/, folder],
  );
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path ${folder};`);
  return `daemon off; master_process off; pid ${folder}/pid; events {}
    http { access_log off; ${paths.join(" ")}\n${site} }`;
}

function caddyConfiguration({ port, nodes, tls }: ProxyOptions): string {
  const site = adapted(
    "Caddyfile",
    [/^example\.com \{/m, `${tls === undefined ? "http" : "https"}://:${port} {\nbind 127.0.0.1`],
    [/\ttls .*/, tls === undefined ? "" : `tls ${tls.cert} ${tls.key}`],
    [/127.0.0.1:7475/, nodes.map((url) => new URL(url).host).join(" ")],
  );
  return `{\nadmin off\nauto_https off\nocsp_stapling off\nskip_install_trust\n}\n${site}`;
}
