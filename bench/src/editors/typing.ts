// The cost of editors who type, each on a connection of its own.
import { compareFields } from "../peers/compare.ts";
import type { Figure } from "../replication/figure.ts";
import { forEachService } from "./service.ts";
import type { SystemName } from "./system.ts";

/** Every editor repeats its cursor once in this time, so each measurement has the same share of that. */
const SECONDS = 15;
/** The compiler has then optimized most of the code, as in a server that has run for a minute. */
const WARM_UP = { seconds: 3, speed: 10 };

/** All CPU time of the server while editors type, including what it would use without a keystroke. */
function typing(names: readonly SystemName[], size: { documents: number; editors: number }, perSecond: number) {
  return forEachService(names, 1, async (service) => {
    await service.start();
    await service.clients("join", size);
    const warmUp = size.documents > 1 ? perSecond * WARM_UP.speed : perSecond;
    await service.clients("type", { count: warmUp * WARM_UP.seconds, perSecond: warmUp });
    const count = perSecond * SECONDS;
    const { cpuMs } = await service.measure(() => service.clients("type", { count, perSecond }));
    return { keystroke: cpuMs / count, resident: (await service.server<number>("memory")) / 1e6 };
  });
}

export async function manyDocuments(names: readonly SystemName[], documents: number): Promise<Figure[]> {
  return compareFields(await typing(names, { documents, editors: 3 }, 100), {
    keystroke: { name: `${documents} documents with 3 editors: CPU time for a keystroke`, unit: "ms", ratio: 1 },
    resident: { name: "resident memory", unit: "MB", ratio: 1.3 },
  });
}

/** At a higher rate, the clients would need more than one core. */
export async function crowd(names: readonly SystemName[], editors: number): Promise<Figure[]> {
  return compareFields(await typing(names, { documents: 1, editors }, 10), {
    keystroke: { name: `${editors} editors in one document: CPU time for a keystroke`, unit: "ms", ratio: 1 },
  });
}
