// A list that several people share. It is a space with a key ring of its own.
import type { KeyRing } from "coppice/sealed";
import type { Person, Space } from "coppice/spaces";
import { Files } from "./files.ts";
import { handOverKeys } from "./handover.ts";
import { withKeys } from "./key.ts";
import { type List, openList } from "./list.ts";
import { SharedRemovals } from "./shared-removals.ts";

export interface Terminal {
  readonly print: (line: string) => void;
  readonly report: (error: unknown) => void;
}

export interface SharedList {
  readonly space: Space;
  readonly list: List;
  readonly files: Files;
  updateKeys(): Promise<void>;
  /** Returns the one code that another person needs. */
  invite(name: string): Promise<string>;
  remove(person: Person): Promise<void>;
  /** Call when the people or the state may have changed. */
  changed(): void;
}

/** The ring must have a key of the list. */
export async function openSharedList(
  space: Space,
  ring: KeyRing,
  data: string,
  terminal: Terminal,
): Promise<SharedList> {
  const { print, report } = terminal;
  const removals = new SharedRemovals(space, ring, data);
  const circle = {
    recipients: () => removals.members().filter((peer) => peer !== space.node.id),
    messages: space.messages.bind(space),
  };
  const updateKeys = handOverKeys(space.node, circle, ring, removals, report);
  ring.subscribe(() => print(`${space.name} uses key ${ring.keys()[0]?.generation}.`));
  const files = await Files.open(space.node, ring, print);
  const list = await openList(space.node, ring, files, print, space.name);
  list.show();
  let shown = "";
  return {
    space,
    list,
    files,
    updateKeys,
    invite: async (name) => withKeys(await removals.invite(name), ring),
    async remove({ id, name }) {
      await space.remove(id);
      await updateKeys();
      await list.reseal();
      print(`${name} is removed, and ${space.name} is encrypted with a new key.`);
    },
    changed() {
      updateKeys().catch((error: { code?: string }) => error.code === "CLOSED" || report(error));
      const news = describeAbsences(space);
      if (news.join() !== shown) news.forEach(print);
      shown = news.join();
    },
  };
}

function describeAbsences(space: Space): string[] {
  if (space.state === "left") return [`You have left ${space.name}. Your copy stays here.`];
  if (space.state === "removed")
    return [`You are no member of ${space.name} any more. Your copy stays here. To return, /join with a new code.`];
  return space
    .excluded()
    .map(({ name }) => `${name} entered ${space.name} through a removed device. To bring them back, /share again.`);
}
