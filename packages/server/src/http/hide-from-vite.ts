// Keeps Vite's development server, which serves every file of a project, from serving a node's storage.
import { realpathSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { join, resolve, sep } from "node:path";
import { invalidOptions } from "../error.ts";

/** Any `server.fs.deny` replaces Vite's default list, so that is repeated here. */
const VITE_DENIES = [".env", ".env.*", "*.{crt,pem,key,p12,pfx,cer,der}", ".npmrc", ".yarnrc.yml", "**/.git/**"];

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
  /** Adds to `server.fs.deny`. */
  readonly config: () => { server: { fs: { deny: string[] } } };
  /** Refuses the requests that reach the storage through a symbolic link. */
  readonly configureServer: (server: ViteServer) => void;
}

/**
 * Returns a Vite plugin with which the development server answers 403 for the files in a storage folder, and for exports whose names end
 * in `.coppice`. Throws `INVALID_OPTIONS`.
 *
 * @param folder the storage, relative to the working directory. It need not exist yet
 */
export function hideFromVite(folder: string): VitePlugin {
  if (typeof folder !== "string" || folder === "")
    throw invalidOptions('hideFromVite takes the folder of the storage, such as ".data"');
  const given = resolve(folder);
  return {
    name: "coppice-hide-storage",
    config: () => ({ server: { fs: { deny: [...VITE_DENIES, "*.coppice", globOf(given), globOf(realOf(given))] } } }),
    // The list compares spellings of paths, and each symbolic link gives the storage another one.
    configureServer({ config, middlewares }) {
      middlewares.use((request, response, next) => {
        const stored = realOf(given) + sep;
        if (!filesOf(request.url ?? "", config).some((file) => realOf(file).startsWith(stored))) return next();
        response.writeHead(403, { "content-type": "text/plain" }).end("This file belongs to a Coppice storage.\n");
      });
    },
  };
}

function globOf(folder: string): string {
  return `${folder.replaceAll(sep, "/").replaceAll(/[^\w/]/g, "\\$&")}/**`;
}

function realOf(path: string): string {
  try {
    return realpathSync.native(path);
  } catch {
    return path;
  }
}

/** The files that Vite may take a URL for. */
function filesOf(url: string, { root, base, publicDir }: ViteServer["config"]): string[] {
  const [raw = ""] = url.split(/[?#]/);
  const paths = raw.startsWith(base) ? [raw, raw.slice(base.length - 1)] : [raw];
  return [...paths, ...paths.map(decoded)].flatMap((path) => {
    const bare = path.replace(/^\/@(?:fs|id)\//, "/");
    return [join(root, bare), join(publicDir, bare), resolve(bare.replace(/^\/(?=[a-z]:)/i, ""))];
  });
}

function decoded(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    return path;
  }
}
