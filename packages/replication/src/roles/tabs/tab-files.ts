// The calls of attachments for any node. A tab sends them to the holder.
import { type GroupId, decodeGroupKey } from "@coppice/storage";
import { abortable } from "@coppice/storage/basics";
import { selectionOf } from "../../core/directory/selections.ts";
import { ReplicationError } from "../../error.ts";
import { type BaseNode, openRole } from "../../node/base-node.ts";
import { FileCalls } from "../../node/files/file-calls.ts";
import { readPins } from "../../node/pins.ts";
import type { Role } from "../../node/role.ts";
import type { TabDriver } from "./tab-driver.ts";

export type Files = Pick<FileCalls, keyof FileCalls>;

/** The methods reject with `CLOSED`, among others. */
export function filesOf(node: BaseNode): Files {
  const call = async (method: keyof Files, args: readonly unknown[], signal?: AbortSignal): Promise<never> => {
    const role = openRole(node);
    const apply = (calls: Files): never => Reflect.apply(calls[method], calls, [...args, signal]) as never;
    if (!("holder" in role.driver)) return apply(new FileCalls(role));
    const driver = role.driver as TabDriver;
    await abortable(driver.committed(), signal);
    try {
      return (await driver.link.call("files", [method, args], signal)) as never;
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
      return apply(underRelease(role));
    }
  };
  return {
    release: (files, asks, signal) => call("release", [files, asks], signal),
    evict: (file, signal) => call("evict", [file], signal),
    ask: (ids, isPatient, signal) => call("ask", [ids, isPatient], signal),
    isOut: () => call("isOut", []),
    deleteUnseen: (id, typeName, epoch, signal) => call("deleteUnseen", [id, typeName, epoch], signal),
    keep: (file) => call("keep", [file]),
    unkeep: (file) => call("unkeep", [file]),
    kept: (prefix) => call("kept", [prefix]),
  };
}

/** A holder that runs a released version lacks the calls. Copies then stay, and it deletes only what it finds. */
function underRelease(role: Role): Files {
  return {
    release: async (files) => files.length,
    evict: async () => {
      throw new ReplicationError("NOT_REPLICATED", "another tab runs an earlier version; reload the tabs of this page");
    },
    ask: async () => undefined,
    isOut: async () => false,
    deleteUnseen: (id, _type, _epoch, signal) =>
      role.delete(id, signal).catch((error: unknown) => {
        if ((error as ReplicationError).code !== "UNKNOWN_GROUP") throw error;
      }),
    keep: (file) => role.pin(file),
    unkeep: (file) => role.unpin(file),
    kept: async (prefix) => {
      const pins = (await readPins(role.driver.storage)).filter((pin) => pin.startsWith(selectionOf(prefix)));
      return pins.map((pin): [GroupId, boolean] => [decodeGroupKey(`${pin}!`), false]);
    },
  };
}
