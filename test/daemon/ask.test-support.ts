import { coppice } from "./daemon.test-support.ts";

/** What a command prints for a data directory, and its exit status unless that is 0. */
export async function ask({ data }: { readonly data: string }, ...args: string[]): Promise<string> {
  const { status, out, err } = await coppice([...args, "--data", data]);
  return status === 0 ? (out + err).trim() : `${out}${err}exit ${status}`;
}
