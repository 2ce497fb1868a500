// A lower bound for a start after a kill: one scan of the LevelDB that a node has left, a checksum of each value, and the
// one event of each journal applied to our map type. No node, and nothing that a later write or a peer would need.
import { Reader, lwwMap } from "@coppice/crdt";
import { decodeGroupKey } from "@coppice/storage";
import { ClassicLevel } from "classic-level";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import type { SharedMap, System, Value } from "./system.ts";

const TYPE = lwwMap<Value>();
/** See `flat-keys.ts` of the storage. */
const LOG_SPACE = " l";

function unsupported(): never {
  throw new Error("the bare store only reads");
}

/** See `journal-entry.ts` of the storage, and `run.ts` of the core. */
function replay(entry: Uint8Array): SharedMap {
  const reader = new Reader(entry);
  // Version, position, count, codec, and the length of the run.
  for (let field = 0; field < 5; field++) reader.uint();
  const stamp = {
    actor: reader.actor(),
    seq: reader.uint(),
    count: reader.uint(),
    time: reader.uint(),
    rows: reader.uint(),
  };
  const state = TYPE.create();
  const length = reader.uint();
  const { actor, seq, time } = stamp;
  TYPE.applyAll?.(state, {
    actor,
    seq,
    time,
    bytes: entry,
    start: reader.at,
    end: reader.at + length,
    next: () => stamp.count-- > 0,
  });
  const view = TYPE.view(state);
  return { get: (key) => view.get(key), set: unsupported, onChange: unsupported };
}

export const system: System = {
  async host(directory) {
    const path = join(directory, "db");
    if (!existsSync(path)) return await (await import("./coppice.ts")).startHost(directory, {});
    const database = new ClassicLevel<string, Uint8Array>(path, { valueEncoding: "view" });
    const iterator = database.iterator({ highWaterMarkBytes: 1 << 20 });
    const maps = new Map<unknown, SharedMap>();
    for (let page = await iterator.nextv(1000); page.length > 0;) {
      const next = iterator.nextv(1000);
      for (const [key, value] of page) {
        crc32(value);
        if (key.startsWith(LOG_SPACE))
          maps.set(decodeGroupKey(key.slice(LOG_SPACE.length, key.lastIndexOf("!") + 1))[1], replay(value));
      }
      page = await next;
    }
    await iterator.close();
    return {
      address: "",
      open: async (id) => maps.get(id) ?? unsupported(),
      flush: unsupported,
      close: () => database.close(),
    };
  },
  client: unsupported,
};
