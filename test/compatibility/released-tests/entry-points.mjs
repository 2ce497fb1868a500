/** Tells which entry points export a value of a source file, in a release or in the checkout. */
import { dirname, join } from "node:path";
import { packagesOf } from "../lib/workspace.mjs";
import { ALL, exportsOf } from "./modules.mjs";

const SOURCE = "@coppice/source";

export class EntryPoints {
  #packages;
  /** The source file of each entry point. */
  #files = new Map();
  /** Every `{ entry, name }` of each declaration. */
  #exports = new Map();
  #declarations = new Map();

  constructor(root) {
    this.#packages = packagesOf(root);
    for (const { folder, manifest } of this.#packages)
      for (const [path, { [SOURCE]: source }] of Object.entries(manifest.exports))
        if (source !== undefined) this.#files.set(manifest.name + path.slice(1), join(folder, source));
    for (const [entry, file] of this.#files)
      for (const [name, declaration] of this.#declarationsOf(file))
        this.#exports.set(declaration, [...(this.#exports.get(declaration) ?? []), { entry, name }]);
  }

  /** The file that an import leads to under Node.js, or `undefined` for another project's package. */
  resolve(specifier, importer) {
    if (specifier.startsWith(".")) return join(dirname(importer), specifier);
    if (!specifier.startsWith("#")) return this.#files.get(specifier);
    const { folder, manifest } = this.#packages.find((each) => importer.startsWith(join(each.folder, "/")));
    return join(folder, manifest.imports[specifier].default[SOURCE]);
  }

  has({ entry, name }) {
    return this.#files.has(entry) && (name === ALL || this.#declarationsOf(this.#files.get(entry)).has(name));
  }

  /** Every `{ entry, name }` under which programs get an export of a file. */
  find(file, name) {
    if (name !== ALL) return this.#exports.get(this.#declarationsOf(file).get(name)) ?? [];
    return [...this.#files].filter(([, source]) => source === file).map(([entry]) => ({ entry, name }));
  }

  /** Follows each export to its declaration, since a value may be renamed, and two values may have the same name. */
  #declarationsOf(file) {
    if (this.#declarations.has(file)) return this.#declarations.get(file);
    const found = new Map();
    this.#declarations.set(file, found);
    for (const { as, from, name } of exportsOf(file)) {
      const source = from === undefined ? undefined : this.resolve(from, file);
      const inner = source === undefined ? new Map() : this.#declarationsOf(source);
      if (as !== ALL) found.set(as, inner.get(name) ?? `${source ?? from ?? file} ${name}`);
      else for (const [each, declaration] of inner) if (!found.has(each)) found.set(each, declaration);
    }
    return found;
  }
}
