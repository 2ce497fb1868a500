// The list itself. A device that clears it deletes only what it has seen: one that holds more sets its copy aside.
import { randomUUID } from "node:crypto";
import { type Node, type SetAsideGroup, lwwMap } from "coppice";
import type { AttachmentRef } from "coppice/attachments";
import { type KeyRing, reseal, sealStatus, sealed } from "coppice/sealed";
import type { Files } from "./files.ts";

export interface Item {
  readonly text: string;
  readonly done: boolean;
  readonly file?: AttachmentRef;
}

export interface List {
  /** With their ids, the oldest first. */
  items(): [string, Item][];
  add(text: string): Promise<unknown>;
  /** Undefined deletes the item. A file that the item no longer has is deleted too. */
  change(id: string, item: Item | undefined): Promise<unknown>;
  clear(): Promise<void>;
  /** Removes the copies that are set aside. With `restores`, their items return to the list first. */
  takeCopies(restores: boolean): Promise<void>;
  reseal(): Promise<unknown>;
  show(): void;
}

export const LIST_ID: string[] = ["todo", "items"];
export const itemMap: ReturnType<typeof lwwMap<Item>> = lwwMap<Item>();
export const SET_ASIDE = "Another device cleared the list without having seen all of it. Type /restore or /discard.";

function describe({ text, done, file }: Item): string {
  return `[${done ? "x" : " "}] ${text}${file ? ` (${file.name}, ${file.size} bytes)` : ""}`;
}

export async function openList(
  node: Node,
  ring: KeyRing,
  files: Files,
  print: (line: string) => void,
  title: string = "To do",
): Promise<List> {
  const type = sealed(itemMap, ring);
  // The list may arrive before its new key does.
  const open = () => node.open(LIST_ID, type, { allowLocked: true, recreate: true });
  const list = await open();
  const items = () => Object.entries(list.value()).toSorted(([one], [other]) => (one < other ? -1 : 1));
  const show = (): void => {
    print(`${title} (${items().length}):`);
    items().forEach(([, item], index) => print(`  ${index + 1}. ${describe(item)}`));
    if (sealStatus(list).locked > 0) print("Waiting for a new key. Keep this device and another online together.");
  };
  // The first handle goes on with the new list.
  const recreate = async (): Promise<void> => (await open()).close();
  list.subscribe(show);
  list.onDelete(() => void recreate().then(show, (error: unknown) => print(String(error))));
  const copies = async (): Promise<SetAsideGroup[]> =>
    (await node.listSetAside()).filter(({ id, awaitsKey }) => String(id) === String(LIST_ID) && !awaitsKey);
  if ((await copies()).length > 0) print(SET_ASIDE);
  return {
    items,
    show,
    // The id sorts items by time, and is unique across devices.
    add: (text) => list.mutate((map) => map.set(`${Date.now()}-${randomUUID()}`, { text, done: false })),
    // The item goes first: a crash in between leaves an unused file, rather than an item whose file is gone.
    async change(id, item) {
      const former = list.value()[id]?.file;
      await list.mutate((map) => void (item === undefined ? map.delete(id) : map.set(id, item)));
      if (former?.id !== item?.file?.id) await files.delete(former);
    },
    async clear() {
      const cleared = items();
      await node.delete(LIST_ID).then(recreate);
      for (const [, { file }] of cleared) await files.delete(file);
    },
    reseal: () => reseal(list, { allowLocked: true }),
    async takeCopies(restores) {
      await recreate();
      const found = await copies();
      if (found.length === 0) throw new Error("Nothing is set aside on this device.");
      for (const { id, epoch, serial } of found) {
        const copy = restores ? await node.readSetAside(id, epoch, serial, type) : undefined;
        await list.mutate((map) => {
          // Another device may have restored the same items, and changed them since.
          for (const [key, item] of Object.entries((copy?.value ?? {}) as Record<string, Item>))
            if (!map.has(key)) map.set(key, item);
        });
        await node.removeSetAside(id, epoch, serial);
      }
    },
  };
}
