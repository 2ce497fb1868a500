// Keeps Vite's development server, which serves every file of a workspace, from serving a node's data.
import { existsSync, realpathSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { dirname, join, resolve } from "node:path";

const REFUSAL = "this file belongs to a Coppice storage or export";
/** See "The data directory" in `docs/reference/formats.md`. */
const ENGINE_FILES = ["db/CURRENT", "lmdb/data.mdb", "data.sqlite"];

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
 * Returns a Vite plugin with which the development server answers 403 for the files of every Coppice data directory, and for exports
 * whose names end in `.coppice`. It recognizes a directory by its content, so also a copy, and one behind a symbolic link.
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
  if (!existsSync(path)) return false;
  const real = realpathSync.native(path);
  // A part of a data directory may itself be a link to another disk.
  return real.endsWith(".coppice") || [real, resolve(path)].some(isBelowDataDirectory);
}

function isBelowDataDirectory(path: string): boolean {
  const folder = dirname(path);
  if (folder === path) return false;
  const has = (name: string): boolean => existsSync(join(folder, name));
  const hasStorage = (has("groups") || has("secrets")) && ENGINE_FILES.some(has);
  // With a database server, only the private key or the daemon's tokens are here.
  return hasStorage || has("secrets/identity") || (has("storage.json") && has("token")) || isBelowDataDirectory(folder);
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
