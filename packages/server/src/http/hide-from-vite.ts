// Keeps Vite's development server, which serves every file of a workspace, from serving a node's data.
import { closeSync, existsSync, openSync, readSync, realpathSync, statSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { basename, dirname, join, resolve } from "node:path";

const REFUSAL =
  "hideFromVite: this file is an export, or is in the folder of a storage; keep other files outside that folder";
/** See "The data directory" in `docs/reference/formats.md`. */
const ENGINE_FILES = ["db/CURRENT", "lmdb/data.mdb", "data.sqlite"];
/** SQLite's files, and exports that may be unfinished or compressed. */
const DATA_NAME = /^data\.sqlite(?:-\w+)?$|\.coppice(?:\.(?:part|gz|bz2|xz|zst|zip))?$/;
const EXPORT_START = "COPPICE";
const TAB = 9;

/** The part of Vite's development server that {@link hideFromVite} uses. */
export interface ViteServer {
  /** Where the server finds the file of a URL. */
  readonly config: { readonly root: string; readonly base: string; readonly publicDir: string };
  /** The handlers of requests. */
  readonly middlewares: {
    use(handler: (request: IncomingMessage, response: ServerResponse, next: () => void) => void): unknown;
  };
}

/** The result of {@link hideFromVite}, for Vite's option `plugins`. */
export interface VitePlugin {
  /** Names the plugin in Vite's messages. */
  readonly name: string;
  /** Runs before Vite's own plugins, which load any file as text. */
  readonly enforce: "pre";
  /** Refuses such a file as a module. */
  readonly load: (id: string) => undefined;
  /** Refuses the requests for such a file. */
  readonly configureServer: (server: ViteServer) => void;
}

/**
 * Returns a Vite plugin with which the development server answers 403 for the files of Coppice storages, tokens and backups. It
 * recognizes them by their content, so also copies and those behind symbolic links, but not archives of them, or the files of
 * `exportRows`. It also hides other
 * databases of LevelDB and LMDB, and files named `data.sqlite`.
 */
export function hideFromVite(): VitePlugin {
  return {
    name: "coppice-hide-data",
    enforce: "pre",
    load(id) {
      if (isData(id.replace(/[?#].*/s, ""))) throw new Error(REFUSAL);
    },
    configureServer({ config, middlewares }) {
      middlewares.use((request, response, next) => {
        if (filesOf(request.url ?? "", config).some(isData))
          response.writeHead(403, { "content-type": "text/plain" }).end(REFUSAL);
        else next();
      });
    },
  };
}

function isData(path: string): boolean {
  if (!existsSync(path) || !statSync(path).isFile()) return false;
  // A part of a data directory may itself be a link to another disk.
  const spellings = [resolve(path), realpathSync.native(path)];
  return spellings.some((each) => DATA_NAME.test(basename(each)) || isBelowData(each)) || isExport(path);
}

/** A new storage has little more than its engine's folder, and people copy that by itself. */
function isBelowData(path: string): boolean {
  const folder = dirname(path);
  if (folder === path) return false;
  const has = (name: string): boolean => existsSync(join(folder, name));
  const isEngine = has("data.mdb") || (has("CURRENT") && has("LOCK"));
  const isStorage = ["groups", "synced", "secrets/lineage"].some(has) && ENGINE_FILES.some(has);
  const hasTokens = has("token") && ["token.read", "storage.json"].some(has);
  // With a database server, only the private key or the daemon's tokens are here.
  return isEngine || isStorage || has("secrets/identity") || hasTokens || isBelowData(folder);
}

function isExport(path: string): boolean {
  const start = Buffer.alloc(EXPORT_START.length + 1);
  const file = openSync(path, "r");
  try {
    const isFull = readSync(file, start) === start.length;
    // The version follows. In a text, it would be a printable character or white space.
    return isFull && start.toString("latin1").startsWith(EXPORT_START) && (start.at(-1) as number) < TAB;
  } finally {
    closeSync(file);
  }
}

/** The files that Vite may take a URL for. */
function filesOf(url: string, { root, base, publicDir }: ViteServer["config"]): string[] {
  const urls = url.startsWith(base) ? [url, url.slice(base.length - 1)] : [url];
  return urls.flatMap(pathsOf).flatMap((path) => {
    const bare = path.replace(/^\/@fs\//, "/");
    return [join(root, bare), join(publicDir, bare), resolve(bare.replace(/^\/(?=[a-z]:)/i, ""))];
  });
}

/** Vite's handlers differ in whether they normalize and decode a path. */
function pathsOf(url: string): string[] {
  const paths = [url.replace(/[?#].*/s, "")];
  if (URL.canParse(url, "http://localhost")) paths.push(new URL(url, "http://localhost").pathname);
  return paths.flatMap((path) => {
    try {
      return [path, decodeURI(path), decodeURIComponent(path)];
    } catch {
      return [path];
    }
  });
}
