// What the jobs need of each end of a transfer. An end has a process of its own.
import { callers } from "../stores/rounds.ts";

const AT_ONCE = 8;

/** How the ends of Coppice are linked. The other systems have one way. */
export type Link = "pairing" | "clients" | "members";

export interface Start {
  readonly directory: string;
  readonly link: Link;
}

/** A type, unlike an interface, fits `answerCommands`. `Ref` names a stored file. */
export type FileEnd<Ref> = {
  /** Resolves to what the other end needs to connect. */
  listen(start: Start): Promise<string>;
  connect(start: Start & { address: string }): Promise<void>;
  /** Stores files. Systems whose sender learns of their arrival also wait for that. */
  put(files: { paths: readonly string[] }): Promise<Ref[]>;
  /** The other systems wait for the arrival here, at the receiver. */
  receive(files: { refs: readonly Ref[] }): Promise<void>;
  hashFiles(files: { refs: readonly Ref[] }): Promise<string[]>;
  close(): Promise<void>;
};

export type MapEnd = {
  /** Resolves to the hashes of the rows that it was to store. */
  fill(maps: { count: number }): Promise<string[]>;
  /** Resolves once this end has all that the other one has. */
  caughtUp(): Promise<void>;
  hashMaps(maps: { count: number }): Promise<string[]>;
};

/** Calls `act` for each index, eight at a time. */
export async function inParallel<Result>(count: number, act: (index: number) => Promise<Result>): Promise<Result[]> {
  const results: Result[] = [];
  await callers(
    AT_ONCE,
    (calls) => calls < count,
    async (index) => (results[index] = await act(index)),
  );
  return results;
}
