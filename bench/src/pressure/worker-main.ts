// The process of the server, or of the account that presses it.
import { builtinTypes as types, createNode } from "coppice";
import { startGateway, webSocketClients } from "coppice/http";
import { levelStorage } from "coppice/level";
import { answerCommands } from "../replication/commands.ts";
import { PRESSURES } from "./pressures.ts";

let marked = performance.eventLoopUtilization();

answerCommands({
  async serve({ path }: { path: string }): Promise<string> {
    const clients = webSocketClients();
    const access = { identify: (id: string) => ({ id, rules: { write: [["notes", id]] } }) };
    const node = await createNode({ types, clients, access, storage: levelStorage(path), onNotice: () => {} });
    return (await startGateway({ node, types, clients })).url;
  },
  /** The part of the time since the last call in which the event loop was busy. */
  utilization(): number {
    const former = marked;
    marked = performance.eventLoopUtilization();
    return performance.eventLoopUtilization(marked, former).utilization;
  },
  ready: () => true,
  async press({ url, kind, user }: { url: string; kind: string; user: string }): Promise<void> {
    const chosen = Object.entries(PRESSURES).filter(([name]) => kind === name || kind === "all");
    if (chosen.length === 0) throw new TypeError(`no pressure is called ${kind}: ${Object.keys(PRESSURES).join(", ")}`);
    await Promise.all(chosen.map(([, pressure]) => pressure(url, user)));
  },
});
