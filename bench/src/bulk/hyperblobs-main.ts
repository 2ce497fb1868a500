// One end of Hyperblobs.
import { PEERS_FOLDER } from "../peers/system.ts";
import { answerCommands } from "../replication/commands.ts";
import { hashOf } from "./data.ts";
import { type FileEnd, inParallel } from "./end.ts";

interface Adapter extends Pick<FileEnd<object>, "listen" | "connect" | "receive" | "close"> {
  write(path: string): Promise<object>;
  read(ref: object): AsyncIterable<Uint8Array>;
}

const adapter = (await import(new URL("bulk/hyperblobs.mjs", PEERS_FOLDER).href)) as Adapter;
const end: FileEnd<object> = {
  ...adapter,
  put: ({ paths }) => inParallel(paths.length, (at) => adapter.write(paths[at] as string)),
  hashFiles: ({ refs }) => inParallel(refs.length, (at) => hashOf(adapter.read(refs[at] as object))),
};
answerCommands(end);
