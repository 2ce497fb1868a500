import { type Socket, createConnection } from "node:net";
import type { Value } from "@coppice/crdt";
import { errorOf } from "./errors-as-values.ts";
import { FrameReader, FrameWriter } from "./frames.ts";
import { LinkLost, type RowOperation, type RowService } from "./row-service.ts";

interface Waiting {
  readonly resolve: (values: readonly Value[]) => void;
  readonly reject: (error: unknown) => void;
  /** Whether the owner is known not to carry it out. Such calls fail together, so that they are repeated in order. */
  isRefused: boolean;
}

/** The rows that another process of the machine has open. */
export class Guest implements RowService {
  readonly #socket: Socket;
  readonly #requests: FrameWriter;
  readonly #waiting = new Map<number, Waiting>();
  #lastId = 0;
  /** Whether the other side has said that it closes: what it has not answered, it has not done. */
  #isClosing = false;

  private constructor(socket: Socket) {
    this.#socket = socket;
    this.#requests = new FrameWriter(socket);
    const frames = new FrameReader();
    socket.on("data", (chunk: Buffer) => {
      try {
        for (const values of frames.read(chunk)) this.#answered(values);
      } catch (error) {
        socket.destroy(error as Error);
      }
    });
    socket.on("error", () => socket.destroy());
    socket.on("close", () => this.#lost());
  }

  /** Links to the process that listens; undefined when there is none. */
  static connect(path: string): Promise<Guest | undefined> {
    return new Promise((resolve) => {
      const socket = createConnection(path);
      socket.once("error", () => resolve(undefined));
      socket.once("connect", () => {
        // Nothing that waits for an answer: the process may end.
        socket.unref();
        resolve(new Guest(socket));
      });
    });
  }

  call(table: string, operation: RowOperation, args: readonly Value[]): Promise<readonly Value[]> {
    const isRefused = this.#socket.destroyed || this.#socket.writableEnded;
    if (isRefused && this.#waiting.size === 0) return Promise.reject(new LinkLost(false));
    const id = ++this.#lastId;
    if (!isRefused) this.#requests.send([id, table, operation, ...args]);
    return new Promise((resolve, reject) => {
      if (this.#waiting.size === 0) this.#socket.ref();
      this.#waiting.set(id, { resolve, reject, isRefused });
    });
  }

  #answered([id, result, ...values]: readonly Value[]): void {
    if (id === null) {
      this.#isClosing = true;
      return;
    }
    const waiting = this.#waiting.get(id as number);
    if (result === "closing") {
      if (waiting !== undefined) waiting.isRefused = true;
      return;
    }
    this.#waiting.delete(id as number);
    if (this.#waiting.size === 0) this.#socket.unref();
    if (result === "ok") waiting?.resolve(values);
    else waiting?.reject(errorOf(values));
  }

  #lost(): void {
    for (const { reject, isRefused } of this.#waiting.values()) reject(new LinkLost(!isRefused && !this.#isClosing));
    this.#waiting.clear();
  }

  close(): Promise<void> {
    this.#requests.end();
    return Promise.resolve();
  }
}
