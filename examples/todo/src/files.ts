// The files of items. They are encrypted with the keys of the list, and an item holds only a reference.
import { openAsBlob } from "node:fs";
import { open, rm, stat, writeFile } from "node:fs/promises";
import { basename } from "node:path";
import type { Node } from "coppice";
import { type AttachmentProgress, type AttachmentRef, type Attachments, openAttachments } from "coppice/attachments";
import { type KeyRing, sealed } from "coppice/sealed";

/** A read waits for parts that have not arrived, and their device may never return. */
const STALL_MS = 10_000;

const EXPLANATIONS: Record<string, string> = {
  ENOENT: "there is no such file or folder",
  EEXIST: "it exists already",
  GROUP_DELETED: "the attachment was deleted",
};

function failure(action: string, cause: unknown): Error {
  const { code = "", message } = cause as NodeJS.ErrnoException;
  return new Error(`Cannot ${action}: ${EXPLANATIONS[code] ?? message}.`, { cause });
}

export class Files {
  readonly #attachments: Attachments;
  readonly #print: (line: string) => void;

  private constructor(attachments: Attachments, print: (line: string) => void) {
    this.#attachments = attachments;
    this.#print = print;
  }

  static async open(node: Node, ring: KeyRing, print: (line: string) => void): Promise<Files> {
    return new Files(await openAttachments(node, ["todo", "files"], { wrap: (type) => sealed(type, ring) }), print);
  }

  /** Resolves once the file is stored on this device, also offline. */
  async put(path: string): Promise<AttachmentRef> {
    if (path === "") throw new Error("Give a path: /attach N PATH");
    try {
      if (!(await stat(path)).isFile()) throw new Error("it is not a file");
      const options = { name: basename(path), onProgress: this.#progress("Encrypting") };
      const file = await this.#attachments.put(await openAsBlob(path), options);
      // The prompt does not wait for this. It rejects if the file is deleted or the program ends first.
      this.#attachments.uploaded(file).then(
        () => this.#print(`${file.name} has reached another device.`),
        () => {},
      );
      return file;
    } catch (error) {
      throw failure(`attach ${path}`, error);
    }
  }

  /** Only the user chooses the path. The name in the reference comes from another device, and could be `../.profile`. */
  async save(file: AttachmentRef | undefined, path: string): Promise<void> {
    if (file === undefined) throw new Error("This item has no attachment.");
    if (path === "") throw new Error("Give a path: /save N PATH");
    try {
      await using target = await open(path, "wx");
      await writeFile(target, this.#read(file)).catch(async (error: unknown) => {
        await rm(path);
        throw error;
      });
    } catch (error) {
      throw failure(`save ${path}`, error);
    }
    this.#print(`Saved ${path}.`);
  }

  async *#read(file: AttachmentRef): AsyncGenerator<Uint8Array> {
    const [stalled, onProgress] = [new AbortController(), this.#progress("Saving")];
    const advice = "the attachment has not arrived. Keep a device that has it online, and try again";
    const timer = setTimeout(() => stalled.abort(new Error(advice)), STALL_MS);
    let doneBytes = 0;
    try {
      for await (const bytes of this.#attachments.read(file, { signal: stalled.signal })) {
        yield bytes;
        timer.refresh();
        onProgress({ doneBytes: (doneBytes += bytes.length), totalBytes: file.size });
      }
    } finally {
      clearTimeout(timer);
    }
  }

  /** Deletes it on all devices. */
  async delete(file: AttachmentRef | undefined): Promise<void> {
    if (file !== undefined) await this.#attachments.delete(file);
  }

  /** Prints at most ten lines for a file. */
  #progress(verb: string): (progress: AttachmentProgress) => void {
    let shown = 0;
    return ({ doneBytes, totalBytes }) => {
      const percent = 10 * Math.floor((10 * doneBytes) / totalBytes);
      if (percent > shown) this.#print(`${verb}: ${(shown = percent)} %`);
    };
  }
}
