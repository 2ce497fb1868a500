// A place is the name of a backend, in a form that means the same from every working directory.
import { absolutePath, followMove, mayExist } from "#platform";
import type { StorageBackend } from "../backend.ts";
import { decodePlacement } from "./formats/placement-record.ts";

const IN_DIRECTORY = /^(level:|lmdb:|sqlite:)(.*)$/s;

export function placeOf({ name }: StorageBackend): string {
  return withDirectory(name, absolutePath);
}

export function isGone(place: string): boolean {
  const directory = directoryOf(place);
  return directory !== undefined && !mayExist(directory);
}

/**
 * The place of each domain in a placement record that was found at the place `home`.
 *
 * @internal For the other packages of this project.
 */
export function recordedPlaces(bytes: Uint8Array | undefined, home: string): Map<string, string> {
  const record = decodePlacement(bytes);
  const [before, now] = [directoryOf(record?.home ?? ""), directoryOf(home)];
  const follow = (path: string): string => (before && now ? followMove(path, before, now) : path);
  return new Map([...(record?.domains ?? [])].map(([domain, place]) => [domain, withDirectory(place, follow)]));
}

function directoryOf(place: string): string | undefined {
  return IN_DIRECTORY.exec(place)?.[2];
}

function withDirectory(place: string, change: (directory: string) => string): string {
  return place.replace(IN_DIRECTORY, (_, scheme: string, directory: string) => scheme + change(directory));
}
