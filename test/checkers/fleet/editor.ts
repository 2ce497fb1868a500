import { WebSocket } from "ws";
import { WebsocketProvider } from "y-websocket";
import { Doc } from "yjs";
import type { Random } from "../../simulation/random.ts";
import type { Expectations } from "./expectations.ts";
import { TOKEN } from "./server.ts";

/** The entries in the value of a document. Text that is no whole entry shows as one that nobody wrote. */
export function entriesOfDocument(value: unknown): string[] {
  return (value as { body?: string }).body?.match(/\w+/g) ?? [];
}

/** A y-websocket editor behind the balancer, which types entries and erases some of its own. */
export class Editor {
  readonly #group: string;
  readonly #doc = new Doc();
  readonly #provider: WebsocketProvider;
  readonly #typed: string[] = [];

  constructor(group: string, port: number) {
    this.#group = group;
    this.#provider = new WebsocketProvider(`ws://127.0.0.1:${port}/v1/yjs`, `d/${group}`, this.#doc, {
      WebSocketPolyfill: WebSocket as unknown as typeof globalThis.WebSocket,
      protocols: ["coppice", `bearer.${TOKEN}`],
      disableBc: true,
    });
  }

  write(expectations: Expectations, random: Random): void {
    const [body, expected] = [this.#doc.getText("body"), expectations.of(this.#group)];
    const oldest = random.chance(0.2) ? this.#typed.shift() : undefined;
    const position = oldest === undefined ? -1 : body.toJSON().indexOf(`<${oldest}>`);
    if (oldest !== undefined && position >= 0) {
      body.delete(position, oldest.length + 2);
      expected.erased.add(oldest);
      return;
    }
    const entry = expectations.newEntry(this.#group, "typed");
    this.#typed.push(entry);
    expected.promised.add(entry);
    body.insert(random.pick([0, body.length]), `<${entry}>`);
  }

  /** Undefined for a group that it does not use. */
  valueOf(group: string): unknown {
    return group === this.#group ? { body: this.#doc.getText("body").toJSON() } : undefined;
  }

  close(): void {
    this.#provider.destroy();
    this.#doc.destroy();
  }
}
