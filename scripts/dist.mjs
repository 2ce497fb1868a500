// Keeps the packages' `dist` folders equal to what their sources compile to. The compiler never deletes or checks its output.
import { existsSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { publishedPackages } from "./manifest.mjs";

/** Deletes the files in `dist` below `root` that have no source in `checkout`, such as the output of a moved module. */
export function removeStaleFiles(root, checkout = root) {
  for (const { folder } of publishedPackages()) {
    const dist = join(root, folder, "dist");
    if (!existsSync(dist)) continue;
    for (const name of readdirSync(dist, { recursive: true, encoding: "utf8" })) {
      const source = join(checkout, folder, "src", name.replace(/\.(js|d\.ts)(\.map)?$/, ".ts"));
      if (!existsSync(source) && statSync(join(dist, name)).isFile()) rmSync(join(dist, name));
    }
  }
}

/** Deletes each `dist` that `trimPackages` has changed, so that the next build writes it again. */
export function discardTrimmed(root) {
  for (const { folder } of publishedPackages()) {
    if (!existsSync(join(root, folder, "dist/package.json"))) continue;
    for (const name of [".tsbuild/src.tsbuildinfo", "dist"])
      rmSync(join(root, folder, name), { recursive: true, force: true });
  }
}
