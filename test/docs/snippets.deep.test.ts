// Compiles the snippets of the manual as strict TypeScript. A module that must be JavaScript has its types in comments.
import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { NEWEST, ROOT } from "../newest-libp2p/newest.ts";
import { PROGRAM_PAGES } from "../support/document-program.ts";
import { snippetsOf } from "../support/snippets.ts";

/** These pages have tests of their own, which supply what their examples build on. */
const TESTED_ELSEWHERE = /api\/|\/(tutorial|types|own-types|moving-in|transports)\.md/;
/** Only the smoke tests install these packages. */
const NOT_INSTALLED = /"(express|next|jest-environment-jsdom)"/;

/** What fragments take from the text around them. */
const GIVEN = `
  declare const node: import("coppice").Node;
  declare const orSet: typeof import("coppice").orSet;
  declare const types: import("coppice").AnyCrdtType[];
  declare const options: Parameters<typeof import("coppice").createClient>[0];
  declare const policies: typeof options.policies;
  declare const sessions: Map<string, import("coppice").User>;
  declare const httpServer: import("node:http").Server;
  declare const doc: import("yjs").Doc;
  declare const cards: import("coppice/collections").TableHandleOf<typeof import("./cards.mjs").cards>;
  declare const id: string, token: string, user: string, userId: string;
  declare const createClient: typeof import("coppice").createClient;
  declare const connectPage: typeof import("coppice/tabs").connectPage;
  declare const levelStorage: typeof import("coppice/level").levelStorage;
  declare const transact: typeof import("coppice/collections").transact;
  declare const views: import("coppice").ReplicaOf<typeof import("coppice").gCounter>;
  declare const JournalFile: new (path: string) => ReturnType<typeof levelStorage>;
  declare function freshPath(): Promise<string>;
  declare function showErrors(reasons?: readonly string[]): void;
  declare function offerToUser(writes: unknown, value: unknown): Promise<void>;`;

const FILES = {
  "given.d.ts": GIVEN,
  "access.ts": "export const identify = (id: string) => ({ id });",
  "cards.mts": `import { defineTable, unchecked } from "coppice/collections";
    const schema = unchecked<{ board: string; id: string; price: number }>();
    export const cards = defineTable({ name: "cards", key: ["board", "id"], schema });`,
  "tsconfig.json": JSON.stringify({
    compilerOptions: {
      strict: true,
      target: "esnext",
      module: "preserve",
      moduleDetection: "force",
      jsx: "react-jsx",
      types: ["node", "vite/client"],
      allowImportingTsExtensions: true,
      checkJs: true,
      skipLibCheck: true,
      noEmit: true,
      paths: { fastify: [join(ROOT, "packages/server/node_modules/fastify")] },
    },
  }),
};

/** By file name. The examples that form a program are compiled in `program-documents.test.ts`. */
function snippetFiles(page: string): [string, string][] {
  const isProgram = PROGRAM_PAGES.includes(page.slice("docs/".length));
  return snippetsOf(page).flatMap(({ language, file, code }, index) => {
    if (!/^[jt]sx?$/.test(language) || NOT_INSTALLED.test(code)) return [];
    if (isProgram && language === "ts" && file === undefined) return [];
    return [[file ?? `${page.replaceAll("/", "-")}-${index}.${language.replace("j", "t")}`, code]];
  });
}

const pages = readdirSync(join(ROOT, "docs"), { recursive: true, encoding: "utf8" })
  .map((path) => `docs/${path}`)
  .filter((page) => page.endsWith(".md") && !TESTED_ELSEWHERE.test(page));
const snippets = ["README.md", ...pages].flatMap(snippetFiles);
const needsLibp2p = ([, code]: [string, string]): boolean => code.includes('from "libp2p"');

function compile(files: [string, string][], packages?: string): string {
  const folder = join(ROOT, "test/.tsbuild", `snippets-${process.pid}`);
  mkdirSync(folder, { recursive: true });
  onTestFinished(() => rmSync(folder, { recursive: true }));
  if (packages !== undefined) symlinkSync(packages, join(folder, "node_modules"));
  for (const [name, code] of [...Object.entries(FILES), ...files])
    writeFileSync(join(folder, name), code, { flag: "wx" });
  const compiler = join(ROOT, "node_modules/typescript/bin/tsc");
  const { stdout, stderr } = spawnSync(process.execPath, [compiler], { cwd: folder, encoding: "utf8" });
  return stdout + stderr;
}

test("the snippets compile", () => {
  expect(snippets.length).toBeGreaterThan(40);
  expect(compile(snippets.filter((snippet) => !needsLibp2p(snippet)))).toBe("");
});

test.skipIf(NEWEST === "")("those with a libp2p node of their own compile with the newest libp2p", () => {
  expect(snippets.filter(needsLibp2p)).toHaveLength(2);
  expect(compile(snippets.filter(needsLibp2p), join(NEWEST, "node_modules"))).toBe("");
});
