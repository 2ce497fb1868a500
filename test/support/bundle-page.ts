import { join } from "node:path";
import { build } from "vite";

interface BundledPage {
  readonly chunks: readonly string[];
  /** The paths of the modules in the chunks. */
  readonly modules: readonly string[];
}

/**
 * Bundles a program as Vite does by default.
 *
 * @param project the folder in which `coppice` is installed
 * @param libp2p the folder in which the program's own libp2p is installed, if it has one
 */
export async function bundlePage(program: string, project: string, libp2p?: string): Promise<BundledPage> {
  const root = libp2p ?? project;
  const input = join(root, "page.js");
  const result = await build({
    configFile: false,
    logLevel: "error",
    root,
    // Coppice accepts any version of these, so a package manager installs one copy for both.
    resolve: { dedupe: libp2p === undefined ? [] : ["@libp2p/peer-id", "@multiformats/multiaddr", "uint8arrays"] },
    plugins: [
      {
        name: "page",
        enforce: "pre",
        resolveId(id, importer) {
          if (id === input) return id;
          const isElsewhere = root !== project && importer === input && id.startsWith("coppice");
          return isElsewhere ? this.resolve(id, join(project, "package.json")) : undefined;
        },
        load: (id) => (id === input ? program : undefined),
      },
    ],
    build: { write: false, rolldownOptions: { input } },
  });
  if (!("output" in result)) throw new Error("vite gave no single output");
  const chunks = result.output.filter((file) => file.type === "chunk");
  return { chunks: chunks.map(({ code }) => code), modules: chunks.flatMap(({ modules }) => Object.keys(modules)) };
}
