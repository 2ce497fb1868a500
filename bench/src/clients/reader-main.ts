// The process of the page that reads: it says when the next write, or the next bare message, has arrived.
import { once } from "node:events";
import { createNode, memoryStorage } from "coppice";
import { webSocketTransport } from "coppice/websocket";
import { WebSocket } from "ws";
import { answerCommands } from "../replication/commands.ts";
import { nowNs, until } from "../replication/figure.ts";
import { NOTE, type Served, notesOf } from "./application.ts";

const arrivals: number[] = [];
let wake = (): void => {};

function arrived(): void {
  arrivals.push(nowNs());
  wake();
}

answerCommands({
  async start({ url, tokens, relay }: Served & { relay: string }): Promise<void> {
    const page = await createNode({
      types: [NOTE],
      storage: memoryStorage(),
      transport: webSocketTransport([url]),
      credential: tokens,
    });
    await until("the login", () => page.login === "accepted");
    const note = await page.open(notesOf(0)[0] ?? "", NOTE);
    await note.synced();
    await once(new WebSocket(relay).on("message", arrived), "open");
    note.subscribe(arrived);
  },
  async next(): Promise<number | undefined> {
    if (arrivals.length === 0) await new Promise<void>((resolve) => (wake = resolve));
    return arrivals.shift();
  },
});
