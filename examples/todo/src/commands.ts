// The commands that change a list, and those that share one.
import type { NamedPairing } from "coppice/libp2p";
import type { Files } from "./files.ts";
import type { List } from "./list.ts";
import type { SharedList } from "./shared-list.ts";
import type { Sharing } from "./sharing.ts";

export type Commands = Record<string, (number: string, ...words: string[]) => unknown>;

/** The shared list that the user is working on. Without one, it is the private list. */
export interface Selection {
  shared?: SharedList | undefined;
}

export function pick<Item>(items: readonly Item[], number: string): Item {
  const item = items[Number(number) - 1];
  if (item === undefined) throw new Error(`There is no number "${number}".`);
  return item;
}

export function listCommands(list: List, files: Files): Commands {
  return {
    "/done": (number) => {
      const [id, item] = pick(list.items(), number);
      return list.change(id, { ...item, done: !item.done });
    },
    "/delete": (number) => list.change(pick(list.items(), number)[0], undefined),
    "/attach": async (number, ...words) => {
      const [id, item] = pick(list.items(), number);
      await list.change(id, { ...item, file: await files.put(words.join(" ")) });
    },
    "/save": (number, ...words) => files.save(pick(list.items(), number)[1].file, words.join(" ")),
    "/clear": () => list.clear(),
    "/restore": () => list.takeCopies(true),
    "/discard": () => list.takeCopies(false),
  };
}

export function sharingCommands(
  { sharing, devices, own }: { readonly sharing: Sharing; readonly devices: NamedPairing; readonly own: List },
  selection: Selection,
  print: (line: string) => void,
): Commands {
  const select = (shared: SharedList | undefined): void => {
    print(`You are now working on ${shared?.space.name ?? "your private list"}.`);
    selection.shared = shared;
  };
  const selected = (): SharedList => {
    if (selection.shared === undefined) throw new Error("This list is private. Type /lists, and choose another.");
    return selection.shared;
  };
  const others = ({ space }: SharedList) =>
    space
      .people()
      .filter(({ isMe }) => !isMe)
      .toSorted((a, b) => (a.id < b.id ? -1 : 1));
  return {
    "/share": async (...words) => {
      const name = words.join(" ");
      if (name === "") throw new Error("Give the other person's name: /share NAME");
      if (selection.shared === undefined) select(await sharing.create(devices.label()));
      print(`On a device of their own, ${name} types: /join ${await selected().invite(name)}`);
    },
    "/join": async (...words) => select(await sharing.join(words.join(""))),
    "/lists": () =>
      ["Private", ...sharing.lists().map(({ space }) => space.name)].forEach((name, index) =>
        print(`  ${index + 1}. ${name}`),
      ),
    "/list": (number) => {
      select(number === "1" ? undefined : pick([undefined, ...sharing.lists()], number));
      (selection.shared?.list ?? own).show();
    },
    "/people": () => {
      print(`You share ${selected().space.name} with:`);
      others(selected()).forEach(({ name }, index) => print(`  ${index + 1}. ${name}`));
    },
    "/remove": (number) => selected().remove(pick(others(selected()), number)),
    "/part": () => selected().space.leave(),
  };
}
