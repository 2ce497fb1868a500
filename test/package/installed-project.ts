// A project that has installed the tarball. Its dependencies are linked from this checkout, so that no network is needed.
// `npm run release` installs them from the registry.
import { mkdirSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { stage } from "../../scripts/stage.mjs";

const root = join(import.meta.dirname, "../..");

/** `others` are packages of `test/package.json` that the project also uses. */
export async function install(project: string, others: readonly string[]): Promise<void> {
  const modules = join(project, "node_modules");
  const link = (name: string, from: string): void => {
    mkdirSync(dirname(join(modules, name)), { recursive: true });
    symlinkSync(realpathSync(join(from, "node_modules", name)), join(modules, name), "dir");
  };
  await stage(modules);
  const { dependencies } = JSON.parse(readFileSync(join(modules, "coppice/package.json"), "utf8")) as {
    dependencies: Record<string, string>;
  };
  for (const name of [...Object.keys(dependencies), "@types/node"]) link(name, root);
  for (const name of others) link(name, join(root, "test"));
  writeFileSync(join(project, "package.json"), '{ "type": "module" }');
}
