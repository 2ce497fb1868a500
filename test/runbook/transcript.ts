// Types the commands of a section of the runbook, and expects the output that the page shows.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../support/packaging.ts";
import type { SystemdHost } from "../support/systemd-host.ts";

/** By title, the commands of each section with their prompts and output. */
export const SECTIONS: ReadonlyMap<string, readonly string[]> = new Map(
  readFileSync(join(ROOT, "docs/operations/runbook.md"), "utf8")
    .split(/^## /m)
    .slice(1)
    .map((section) => [
      section.slice(0, section.indexOf("\n")),
      [...section.matchAll(/```console\n(.*?)```/gs)].flatMap(([, block = ""]) => block.split(/^(?=\w+\$ )/m)),
    ]),
);

export class Transcript {
  readonly #hosts: Readonly<Record<string, SystemdHost>>;
  readonly #left: string[];

  constructor(title: string, hosts: Readonly<Record<string, SystemdHost>>) {
    this.#hosts = hosts;
    this.#left = [...(SECTIONS.get(title) ?? [])];
  }

  /** Types up to and including the next command that contains `text`, and returns its output. */
  async typeThrough(text: string): Promise<string> {
    let output = "";
    for (const example of this.skipThrough(text)) output = await this.#type(example);
    return output;
  }

  /** Leaves out the commands up to and including the next that contains `text`, and returns them. */
  skipThrough(text: string): string[] {
    const last = this.#left.findIndex((example) => example.slice(0, example.indexOf("\n")).includes(text));
    if (last < 0) throw new Error(`the section has no further command with "${text}"`);
    return this.#left.splice(0, last + 1);
  }

  async typeRest(): Promise<void> {
    for (const example of this.#left.splice(0)) await this.#type(example);
  }

  async #type(example: string): Promise<string> {
    const [, host = "", command = "", answer = "", status = "0"] =
      /^(\w+)\$ (.*)\n([^]*?)(?:! status (\d)\n)?$/.exec(example) ?? [];
    const result = await this.#hosts[host]?.type(command);
    // Columns are as wide as what stands in them, and a line with only `…` may stand for no line.
    const pattern = answer
      .replaceAll(/[\\^$.*+?()[\]{}|]/g, String.raw`\$&`)
      .replaceAll(/ +/g, " +")
      .replaceAll(/^…\n|…/gm, "[^]*");
    if (result?.status === Number(status) && new RegExp(`^${pattern}$`).test(result.output)) return result.output;
    throw new Error(`the page has:\n${example}but the status is ${result?.status}, and the output:\n${result?.output}`);
  }
}
