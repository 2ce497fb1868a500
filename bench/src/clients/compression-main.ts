// The server's process for the cost of compression: one Yjs document, for clients and for editors.
import { createNode, memoryStorage } from "coppice";
import { startGateway, webSocketClients } from "coppice/http";
import { yjsDoc } from "coppice/yjs";
import { answerCommands } from "../replication/commands.ts";
import { cpuNs } from "../replication/figure.ts";

answerCommands({
  async serve({ compression, text, token }: { compression: boolean; text: string; token: string }): Promise<string> {
    const [type, clients] = [yjsDoc(), webSocketClients({ compression })];
    const access = {
      identify: (id: string) => ({ id, rules: { read: ["note"] }, budget: { connectionsMax: 10_000 } }),
    };
    const node = await createNode({ types: [type], storage: memoryStorage(), clients, access });
    await (await node.open("note", type)).mutate(({ doc }) => doc.getText("body").insert(0, text));
    const [tokens, limits] = [new Map([[token, "admin" as const]]), { connectionsPerAddressMax: 10_000 }];
    return (await startGateway({ node, types: [type], clients, tokens, limits, compression })).url;
  },
  resident(): number {
    // Buffers are freed by the second.
    for (let round = 0; round < 2; round++) globalThis.gc?.();
    return process.memoryUsage().rss;
  },
  cpuNs,
});
