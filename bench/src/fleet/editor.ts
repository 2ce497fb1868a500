// An editor that sends what a provider of y-websocket sends for a keystroke: an update, and its cursor.
import { once } from "node:events";
import { Reader, Writer } from "@coppice/crdt";
import { WebSocket } from "ws";
import { Doc, type Text, applyUpdate, createRelativePositionFromTypeIndex } from "yjs";

const UPDATE = [0, 2];
const AWARENESS = [1];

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
