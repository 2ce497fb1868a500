/** Folders in which programs find packages under their names, as if they were installed there. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";

/** What programs install beside the packages, and what the kit's own clients need. */
const BESIDE = [
  "@automerge/automerge",
  "@automerge/automerge-repo",
  "@automerge/automerge-repo-network-websocket",
  "@types/node",
  "@types/react",
  "@libp2p/noise",
  "@libp2p/tcp",
  "@libp2p/yamux",
  "jose",
  "libp2p",
  "lmdb",
  "react",
  "react-dom",
  "rolldown",
  "ws",
  "y-websocket",
  "yjs",
  "zod",
];

/** The packages of a checkout, or those that a project has installed. */
export function packagesOf(root) {
  const isCheckout = existsSync(join(root, "packages"));
  const folders = isCheckout ? listOf(root, "packages") : [join(root, "node_modules/coppice")];
  const found = folders.filter((folder) => existsSync(join(folder, "package.json")));
  return found.map((folder) => ({ folder, manifest: JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) }));
}

function listOf(root, path) {
  const folder = join(root, path);
  return existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name)) : [];
}

/** The file of the command `coppice`. */
export function commandOf(root) {
  const main = packagesOf(root).find(({ manifest: { name } }) => name === "coppice");
  if (main === undefined) throw new Error(`${root} is neither a checkout nor a project that has coppice installed`);
  const { folder, manifest } = main;
  const path = join(folder, manifest.bin.coppice);
  if (!existsSync(path)) throw new Error(`${path} does not exist: build the checkout first`);
  return path;
}

/** Where each package lies that programs may import: those of `packagesOf`, and what there is of `BESIDE`. */
export function linksOf(root) {
  const packages = packagesOf(root);
  const beside = BESIDE.map((name) => [
    name,
    [...packages.map(({ folder }) => folder), root, import.meta.dirname].map((from) => find(from, name)),
  ]);
  return Object.fromEntries([
    ...packages.map(({ folder, manifest: { name } }) => [name, folder]),
    ...beside.map(([name, places]) => [name, places.find((place) => place !== undefined)]).filter(([, place]) => place),
  ]);
}

/** Makes a folder with the kit's programs and links to packages. */
export function createWorkspace(folder, kit, links) {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }\n');
  const isProgram = (path) => dirname(path) !== join(kit, "data") || path.endsWith(".mjs");
  for (const part of ["lib", "data"])
    cpSync(join(kit, part), join(folder, part), { recursive: true, filter: isProgram });
  for (const [name, target] of Object.entries(links)) {
    const path = join(folder, "node_modules", name);
    mkdirSync(dirname(path), { recursive: true });
    symlinkSync(target, path, "dir");
  }
  return folder;
}

function find(from, name) {
  const places = createRequire(join(from, "package.json")).resolve.paths(name) ?? [];
  const path = places.map((place) => join(place, name)).find((place) => existsSync(place));
  return path === undefined ? undefined : realpathSync(path);
}
