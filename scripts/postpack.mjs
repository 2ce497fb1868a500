// Runs after `npm pack`, and replaces what prepare.mjs made of `dist` and `bundle` with an ordinary build.
import { dirname } from "node:path";
import { buildPackages } from "./build-packages.mjs";
import { writeForwarders } from "./bundle.mjs";

buildPackages();
writeForwarders(dirname(import.meta.dirname));
