// The longest pause that one large document causes for all other users of a server.
import { setTimeout as sleep } from "node:timers/promises";
import { compareFields } from "../peers/compare.ts";
import type { Figure } from "../replication/figure.ts";
import { automergeText, yjsBook } from "./documents.ts";
import { type Service, forEachService } from "./service.ts";
import type { SystemName } from "./system.ts";

/** Hocuspocus stores a document two seconds after a change. */
const STORING_MS = 2500;

/** Includes what the server does afterwards, such as storing. */
async function pauseOf(service: Service, act: () => Promise<unknown>): Promise<number> {
  return (await service.measure(() => act().then(() => service.server("quiet")), true)).pauseMs;
}

export async function yjsPause(names: readonly SystemName[], bytes: number): Promise<Figure[]> {
  const book = yjsBook(bytes);
  const results = await forEachService(names, 1, async (service) => {
    await service.start();
    const file = service.file(book);
    const upload = await pauseOf(service, () => service.clients("upload", { file }).then(() => sleep(STORING_MS)));
    await service.restart();
    return { upload, open: await pauseOf(service, () => service.clients("open")) };
  });
  const name = `pause for a Yjs document of ${(book.length / 1e6).toFixed(1)} MB`;
  return compareFields(results, {
    upload: { name: `${name}: upload`, unit: "ms", ratio: 0.5 },
    open: { name: `${name}: open`, unit: "ms", ratio: 0.5 },
  });
}

export async function automergePause(names: readonly SystemName[], bytes: number): Promise<Figure[]> {
  const saved = await automergeText(bytes);
  const results = await forEachService(names, 1, async (service, name) => {
    await service.start(true);
    const url = name === "automerge-repo" ? service.address : `${service.address}/v1/automerge-repo?token=ann`;
    return {
      upload: await pauseOf(service, () => service.clients("uploadAutomerge", { url, file: service.file(saved) })),
    };
  });
  const name = `pause for an Automerge upload of ${Math.round(saved.length / 1e3)} kB`;
  return compareFields(results, { upload: { name, unit: "ms", ratio: 1 } });
}
