import { chmod, rm } from "node:fs/promises";
import { type Server, type Socket, createServer } from "node:net";
import type { Value } from "@coppice/crdt";
import { errorValues } from "./errors-as-values.ts";
import { FrameReader, FrameWriter } from "./frames.ts";
import type { RowOperation, RowService } from "./row-service.ts";

/** Serves the rows that this process has open to others of the machine. */
export class Owner {
  readonly #service: RowService;
  readonly #server: Server;
  readonly #guests = new Set<FrameWriter>();
  readonly #running = new Set<Promise<void>>();
  #isClosing = false;

  private constructor(service: RowService) {
    this.#service = service;
    this.#server = createServer((socket) => this.#accept(socket));
    this.#server.unref();
  }

  /** Listens; only whoever has the data's lock may. */
  static async listen(path: string, service: RowService): Promise<Owner> {
    const owner = new Owner(service);
    // What an owner that was killed has left behind.
    if (process.platform !== "win32") await rm(path, { force: true });
    await new Promise<void>((resolve, reject) => {
      owner.#server.once("error", reject);
      owner.#server.listen(path, resolve);
    });
    if (process.platform !== "win32") await chmod(path, 0o600);
    return owner;
  }

  #accept(socket: Socket): void {
    const guest = new FrameWriter(socket);
    this.#guests.add(guest);
    socket.unref();
    const frames = new FrameReader();
    socket.on("data", (chunk: Buffer) => {
      try {
        for (const values of frames.read(chunk)) this.#answer(guest, values);
      } catch {
        socket.destroy();
      }
    });
    socket.on("error", () => socket.destroy());
    socket.on("close", () => this.#guests.delete(guest));
  }

  #answer(guest: FrameWriter, [id = null, table, operation, ...args]: readonly Value[]): void {
    if (this.#isClosing) return guest.send([id, "closing"]);
    const answer = (values: readonly Value[]): void => {
      this.#running.delete(running);
      try {
        guest.send(values);
      } catch {
        guest.end();
      }
    };
    const running = this.#service.call(table as string, operation as RowOperation, args).then(
      (values) => answer([id, "ok", ...values]),
      (error: unknown) => answer([id, "error", ...errorValues(error)]),
    );
    this.#running.add(running);
  }

  /** Answers what it has taken, and lets the others go: one of them is the next owner. */
  async close(): Promise<void> {
    this.#isClosing = true;
    this.#server.close();
    await Promise.all(this.#running);
  }

  /** Ends the links, once the data is closed: the others try for it then. */
  end(): void {
    for (const guest of this.#guests) {
      guest.send([null, "closing"]);
      guest.end();
    }
  }
}
