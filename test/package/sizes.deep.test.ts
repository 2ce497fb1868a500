// What users download: the installed package, and the pages that Vite builds from it.
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { type TestContext, afterAll, beforeAll, expect, test } from "vitest";
import { NEWEST, exampleWith } from "../newest-libp2p/newest.ts";
import { bundlePage } from "../support/bundle-page.ts";
import { install } from "./installed-project.ts";

const RECORDED = JSON.parse(readFileSync(join(import.meta.dirname, "sizes.json"), "utf8")) as Record<string, number>;
/** The growth above a record at which a test fails. */
const ALARM = 1.05;

const use = (names: string, from: string): string => `import { ${names} } from "${from}"; console.log(${names});\n`;

const STORAGE = use("levelStorage", "coppice/level");
const CLIENT = use("createClient", "coppice") + STORAGE + use("webSocketTransport", "coppice/websocket");
const MAP = CLIENT + use("lwwMap", "coppice");
const TABS = CLIENT + use("saveState", "coppice") + use("sharedTabs", "coppice/tabs");
const MEMBER = use("createNode, lwwMap", "coppice") + STORAGE;
const PAIRING = MEMBER + use("libp2pTransport, pairing", "coppice/libp2p");
const OWN_LIBP2P =
  use("noise", "@libp2p/noise") +
  use("webSockets", "@libp2p/websockets") +
  use("yamux", "@libp2p/yamux") +
  use("overLibp2p, pairing", "coppice/libp2p-own") +
  use("createLibp2p", "libp2p");

const SERVER_MODULES = /fleet\/|trial\/trial/;
const MEMBER_MODULES = /\/(member-protocol|node-services|group-store)\.js|libp2p/;
/** The libp2p packages that Coppice installs for itself. */
const OUR_LIBP2P = /\/\.pnpm\/@?libp2p/;

/** Each page, and the modules that it must not contain. */
const PAGES: { name: string; program: string; without: RegExp; isLending?: boolean }[] = [
  {
    name: "HTTP client with its live map",
    program: use("createHttpClient", "coppice/http-client"),
    without: MEMBER_MODULES,
  },
  { name: "client: one map", program: MAP, without: MEMBER_MODULES },
  {
    name: "client: connectPage with one map",
    program: use("lwwMap", "coppice") + use("connectPage", "coppice/tabs"),
    without: MEMBER_MODULES,
  },
  {
    name: "client: one encrypted map",
    program: MAP + use("createKey, createKeyRing, reseal, sealStatus, sealed", "coppice/sealed"),
    without: MEMBER_MODULES,
  },
  {
    name: "client: a table and tabs",
    program: TABS + use("defineTable, openTable, unchecked", "coppice/collections"),
    without: MEMBER_MODULES,
  },
  {
    name: "client: Yjs, cursors and tabs",
    program: TABS + use("awareness, yjsDoc", "coppice/yjs"),
    without: MEMBER_MODULES,
  },
  {
    name: "member: libp2pTransport",
    program: MEMBER + use("libp2pTransport", "coppice/libp2p"),
    without: /circuit-relay|libp2p\/relay\/|libp2p\/pairing\//,
  },
  { name: "member: pairing", program: PAIRING, without: /circuit-relay|libp2p\/relay\/|\/spaces\// },
  {
    name: "member: pairing and spaces",
    program: PAIRING + use("openSpaces", "coppice/spaces"),
    without: /circuit-relay/,
  },
  { name: "member: pairing and relays", program: PAIRING + use("relays", "coppice/relay"), without: /relay-server/ },
  { name: "member: its own libp2p", program: MEMBER + OWN_LIBP2P, without: OUR_LIBP2P, isLending: true },
  {
    name: "member: WebRTC",
    program: `${exampleWith("@libp2p/webrtc")} console.log(startDevice);`,
    without: OUR_LIBP2P,
    isLending: true,
  },
];

const project = mkdtempSync(join(tmpdir(), "coppice-sizes-"));
beforeAll(() => install(project, ["yjs", "react"]));
afterAll(() => rmSync(project, { recursive: true, force: true, maxRetries: 3 }));

async function expectRecorded(name: string, bytes: number, { annotate }: TestContext): Promise<void> {
  await annotate(`"${name}": ${bytes}`);
  const remedy = `record ${bytes} in test/package/sizes.json, with the reason in the commit`;
  expect(bytes, `if "${name}" had to grow, ${remedy}`).toBeLessThan(ALARM * (RECORDED[name] ?? 0));
}

test.for(PAGES)(
  "the page $name has its recorded size",
  async ({ name, program, without, isLending = false }, context) => {
    context.skip(isLending && NEWEST === "", "COPPICE_NEWEST_LIBP2P is not set; npm run explore sets it");
    const { chunks, modules } = await bundlePage(program, project, isLending ? NEWEST : undefined);
    // A page that starts offline needs all its chunks.
    const bytes = chunks.reduce((sum, code) => sum + gzipSync(code, { level: 9 }).length, 0);
    await expectRecorded(name, bytes, context);
    expect(modules.filter((id) => without.test(id) || SERVER_MODULES.test(id))).toEqual([]);
  },
);

test("the code of the package has its recorded size", async (context) => {
  const folder = join(project, "node_modules/coppice");
  const code = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((path) => /\.(js|ts|map)$/.test(path));
  const bytes = code.reduce((sum, path) => sum + statSync(join(folder, path)).size, 0);
  await expectRecorded("package: code, declarations and maps", bytes, context);
});

test("only a page that imports inspect loads it", async () => {
  expect((await bundlePage(TABS, project)).chunks.join()).not.toContain("waitingFor:");
  expect((await bundlePage(TABS + use("inspect", "coppice"), project)).chunks.join()).toContain("waitingFor:");
});

test("only a page that imports attachments loads them, although coppice/react has their hook", async () => {
  const loads = async (program: string): Promise<boolean> =>
    (await bundlePage(program, project)).modules.some((id) => id.includes("/attachments/"));
  expect(await loads(TABS + use("useSaveState", "coppice/react"))).toBe(false);
  expect(await loads(TABS + use("useAttachment", "coppice/react"))).toBe(false);
  expect(await loads(TABS + use("openAttachments", "coppice/attachments"))).toBe(true);
});

test("a page keeps the modules that are imported only for their effects", async () => {
  const { modules } = await bundlePage(PAIRING, project);
  expect(modules).toContainEqual(expect.stringContaining("coppice/packages/storage/dist/dispose-symbols.js"));
});
