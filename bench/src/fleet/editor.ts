// Editors that send an update and their cursor for each keystroke.
import { once } from "node:events";
import { Reader, Writer } from "@coppice/crdt";
import { createClient, memoryStorage } from "coppice";
import { webSocketTransport } from "coppice/websocket";
import { yjsDoc } from "coppice/yjs";
import { WebSocket } from "ws";
import { Doc, type Text, applyUpdate, createRelativePositionFromTypeIndex } from "yjs";

const UPDATE = [0, 2];
const AWARENESS = [1];

export interface Typist {
  readonly body: Text;
  /** Appends one character and moves the cursor. */
  type(): void;
  close(): Promise<void> | void;
}

export async function socketEditor(address: string, name: string): Promise<Typist> {
  const editor = new Editor(address, name);
  await editor.joined;
  return editor;
}

export async function clientEditor(address: string, name: string): Promise<Typist> {
  const client = await createClient({ storage: memoryStorage(), transport: webSocketTransport([]), credential: name });
  await client.connect(`${address}/v1/link`);
  const replica = await client.open(["docs", name], yjsDoc({ body: "text" }));
  await replica.synced();
  const body = replica.read(({ doc }) => doc.getText("body"));
  const type = (): void => {
    body.insert(body.length, "x");
    replica.presence.set({ name: "A. Writer", cursor: body.length });
  };
  return { body, type, close: () => client.close() };
}

/** Sends what a provider of y-websocket sends. */
export class Editor {
  readonly #doc = new Doc();
  readonly body: Text = this.#doc.getText("body");
  readonly #socket: WebSocket;
  readonly joined: Promise<unknown>;
  #clock = 0;
  #closed: string | undefined;

  constructor(address: string, name: string) {
    this.#socket = new WebSocket(`${address}/v1/yjs/docs%2F${name}`, ["coppice", `bearer.user${this.#doc.clientID}`]);
    this.joined = once(this.#socket, "message");
    this.#socket.on("close", (code, reason) => (this.#closed = `${code} ${String(reason)}`));
    this.#socket.on("message", (message: Buffer) => {
      if (UPDATE.every((byte, at) => message[at] === byte))
        applyUpdate(this.#doc, new Reader(message.subarray(UPDATE.length)).bytes(), this);
    });
    this.#doc.on("update", (update: Uint8Array, origin: unknown) => origin === this || this.#send(UPDATE, update));
  }

  type(): void {
    if (this.#closed !== undefined) throw new Error(`the server has closed an editor: ${this.#closed}`);
    const { body } = this;
    body.insert(body.length, "x");
    const head = createRelativePositionFromTypeIndex(body, body.length - 1);
    const state = { user: { name: "A. Writer", color: "#30bced" }, cursor: { anchor: head, head } };
    const writer = new Writer();
    for (const number of [1, this.#doc.clientID, ++this.#clock]) writer.uint(number);
    writer.bytes(Buffer.from(JSON.stringify(state)));
    this.#send(AWARENESS, writer.take());
  }

  #send(kind: readonly number[], content: Uint8Array): void {
    const writer = new Writer();
    for (const number of kind) writer.uint(number);
    writer.bytes(content);
    this.#socket.send(writer.take());
  }

  close(): void {
    this.#socket.terminate();
  }
}
