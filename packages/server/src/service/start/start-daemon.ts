// Runs the daemon of `coppice start` in a program.
/// <reference lib="esnext.disposable" preserve="true" />
import type { AnyCrdtType } from "@coppice/crdt";
import type { Node } from "@coppice/replication";
import { onAbort } from "@coppice/storage/basics";
import { type DaemonOptions, runDaemon } from "../daemon/daemon.ts";
import type { DomainSettings } from "../daemon/domain-settings.ts";
import { type Log, fromLevel, jsonLog, limitRepeats, textLog } from "../daemon/log.ts";
import { isRecord } from "../daemon/setting-kinds.ts";
import { type Settings, checkSettingNames, resolveSettings, settingsOf } from "../daemon/settings.ts";
import { invalidOptions } from "../../basics/error.ts";
import { DeclaredTypes } from "../http/groups/declared-types.ts";
import { placeRestored } from "../migration/place-restored.ts";
import { daemonOptions } from "./daemon-options.ts";

/** The settings of `coppice start` except those of a fleet, named as in its configuration file, and the following. */
export type DaemonSettings = {
  readonly [Name in Exclude<keyof Settings, "domains" | "fleet" | "fleetWait">]?: Settings[Name] | undefined;
} & {
  /** The data directory. */
  readonly data: string;
  /** The program's types, beside the built-in ones. An HTTP write to a group with the name of some must fit one of those. */
  readonly types?: readonly AnyCrdtType[];
  /** The settings of single domains. If `type` is a type instead of a name, HTTP reads and writes its groups with that type. */
  readonly domains?: Readonly<Record<string, Omit<DomainSettings, "type"> & { readonly type?: string | AnyCrdtType }>>;
  /** An admin token to accept, as `COPPICE_TOKEN` is for the command. */
  readonly token?: string | undefined;
  /** Aborts the start, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
};

/** The result of {@link startDaemon}. */
export interface Daemon extends AsyncDisposable {
  /** The member. Its `close` and `leave` also stop the daemon. */
  readonly node: Node;
  /** The address of the HTTP API; undefined with `http: "off"`. */
  readonly url: string | undefined;
  /** Resolves once the daemon has stopped, also after `coppice leave`. Rejects if a failure has stopped it, such as a lost storage. */
  readonly closed: Promise<void>;
  /** Stops the daemon as a signal stops the command, and returns {@link closed}. */
  close(): Promise<void>;
}

/**
 * Starts the daemon of `coppice start` in this process, and resolves once it serves. All commands work on its data directory. It takes no
 * settings from the environment, and handles no signals. It logs to the standard error, by default only warnings and errors. This feature
 * is a *preview*.
 *
 * Rejects with `INVALID_OPTIONS`, `LOCKED`, `ADDRESS_IN_USE`, `UNSAFE_BIND`, an error of the storage, or the signal's reason.
 *
 * @example
 * ```ts
 * import { pnCounter } from "coppice";
 * import { startDaemon } from "coppice/daemon";
 *
 * const daemon = await startDaemon({ data: "./shop", http: "127.0.0.1:0" });
 * const stock = await daemon.node.open(["stock", "tea"], pnCounter);
 * await stock.mutate((counter) => counter.increment(10));
 * console.log(stock.value()); // 10
 * await daemon.close();
 * ```
 */
export async function startDaemon(given: DaemonSettings): Promise<Daemon> {
  const { settings, types } = readSettings(given);
  const options = await daemonOptions(settings, given.token);
  given.signal?.throwIfAborted();
  const { log, flush } = logOf(settings);
  const stop = new AbortController();
  const stopListening = onAbort(given.signal, () => stop.abort(given.signal?.reason));
  return await new Promise<Daemon>((resolve, reject) => {
    const close = (): Promise<void> => {
      stop.abort("close");
      return closed;
    };
    const onReady = (node: Node, url: string | undefined): void => {
      stopListening();
      if (stop.signal.aborted) return;
      closed.catch((error: unknown) => log("error", "failed", `the daemon has stopped: ${String(error)}`));
      resolve({ node, url, closed, close, [Symbol.asyncDispose]: close });
    };
    const closed = run({ ...options, program: { types, onReady } }, log, stop.signal).finally(() => {
      stopListening();
      flush();
    });
    // These have no effect once the daemon has been returned.
    closed.then(
      () => reject(stop.signal.reason),
      (error: unknown) => reject(stop.signal.aborted ? stop.signal.reason : error),
    );
  });
}

async function run(options: DaemonOptions, log: Log, stop: AbortSignal): Promise<void> {
  await placeRestored(options, log, stop);
  await runDaemon(options, log, stop);
}

function readSettings(given: DaemonSettings): { readonly settings: Settings; readonly types: DeclaredTypes } {
  if (!isRecord(given) || given.data === undefined)
    throw invalidOptions('startDaemon needs a data directory, such as { data: "./data" }');
  checkSettingNames(given, "startDaemon", ["types", "token", "signal"]);
  if ("fleet" in given || "fleetWait" in given)
    throw invalidOptions("startDaemon runs a member; for a server of a fleet, use createNode and startGateway");
  const { types = [], domains = {} } = given;
  if (!Array.isArray(types) || !types.every(isType))
    throw invalidOptions("types must be a list of types, such as [pnCounter, lwwMap()]");
  const byDomain = new Map<string, AnyCrdtType>();
  const named = Object.entries(isRecord(domains) ? domains : {}).map(([name, domain]) => {
    if (!isType(domain?.type)) return [name, domain];
    byDomain.set(name, domain.type);
    return [name, { ...domain, type: domain.type.name }];
  });
  const file = {
    ...given,
    logLevel: given.logLevel ?? "warn",
    ...(byDomain.size > 0 && { domains: Object.fromEntries(named) }),
  };
  const resolved = resolveSettings({ flags: {}, environment: {}, file, fileName: "the settings of startDaemon" });
  return { settings: settingsOf(resolved), types: new DeclaredTypes(types, byDomain) };
}

function isType(given: unknown): given is AnyCrdtType {
  return isRecord(given) && typeof given["name"] === "string" && typeof given["mutator"] === "function";
}

function logOf({ logFormat, logLevel }: Settings): ReturnType<typeof limitRepeats> {
  const write = (line: string): void => void process.stderr.write(line);
  const log = fromLevel(logLevel, logFormat === "json" ? jsonLog(write) : textLog(write));
  return logLevel === "debug" ? { log, flush: () => {} } : limitRepeats(log);
}
