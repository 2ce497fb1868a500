/** A device keeps each of its spaces in another storage, which a command on the device's own must not omit silently. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";
import { counted } from "../amounts.ts";
import { printable } from "../printable.ts";
import { isServed } from "./client.ts";
import type { ExportOptions } from "./export-file.ts";
import { CliError, EXIT } from "./failure.ts";

interface Options extends ExportOptions {
  readonly withoutSpaces?: true;
  readonly dryRun?: true;
}

/** Adds `--without-spaces`. Without it, the command does its work and then fails if the storage is that of a device with spaces. */
export function namingSpaces(command: Command): Command {
  const help = "succeed although the device has spaces, which are in storages of their own";
  return command.option("--without-spaces", help).hook("postAction", async () => {
    const { data, storage, fleet, url, timeout, prefix, dryRun, withoutSpaces } = command.opts<Options>();
    if (data === undefined || (withoutSpaces ?? dryRun ?? fleet ?? prefix) !== undefined) return;
    // A daemon has no spaces.
    if (storage === undefined && (url !== undefined || (await isServed(data, timeout)))) return;
    const spaces = await (await import("../daemon/offline.ts")).storedSpaces(data, storage);
    if (spaces.length === 0) return;
    const places = spaces.map(({ id, name, storage: own }) => `${JSON.stringify(name)} (${placeOf(data, id, own)})`);
    const remedy = `Run ${command.name()} for each of them too, and add --without-spaces here`;
    const message = `this covered the device's own groups, but not its ${counted(spaces.length, "space")}: ${places.join(", ")}. ${remedy}`;
    throw new CliError(EXIT.unavailable, "SPACES_OMITTED", printable(message));
  });
}

/** The option that names a space's storage. Its program may have run in another directory, and the files may have been moved. */
function placeOf(data: string, id: string, storage: string | undefined): string {
  if (storage === undefined) return `id ${id}`;
  const [, scheme = "", location = ""] = /^(\w+):(.*)$/s.exec(storage) ?? [];
  const parts = location.split(/[/\\]/);
  const tails = parts.map((_, index) => parts.slice(index).join("/")).filter((tail) => tail.includes(id));
  const near = tails.flatMap((tail) => [join(data, tail), join(data, "..", tail)]).find((path) => existsSync(path));
  return `--storage ${near === undefined ? storage : `${scheme}:${near}`}`;
}
