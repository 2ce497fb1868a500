// Types the `console` examples of a page into a shell.
import { spawn } from "node:child_process";
import { chmod, mkdir, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { expect } from "vitest";
import { COMMAND, type Result, temporaryDirectory } from "../daemon/daemon.test-support.ts";

interface Example {
  readonly command: string;
  /** What is printed; `…` stands for anything. */
  readonly answer: string;
  /** Whether it is meant to fail. */
  readonly fails: boolean;
}

export function examples(text: string): Example[] {
  const blocks = [...text.matchAll(/```console\n(.*?)```/gs)].map(([, block = ""]) => block);
  return blocks.flatMap((block) =>
    block
      .split(/^\$ /m)
      .slice(1)
      .map((part): Example => {
        const [command = "", ...lines] = part.split("\n");
        const answer = lines.filter((line) => !line.startsWith("!")).join("\n");
        return { command, answer, fails: lines.some((line) => line.startsWith("!")) };
      }),
  );
}

/** Columns are as wide as what stands in them, which differs. */
function narrowed(text: string): string {
  return text.replaceAll(/ +/g, " ");
}

function pattern(answer: string): RegExp {
  const escaped = narrowed(answer).replaceAll(/[\\^$.*+?()[\]{}|]/g, String.raw`\$&`);
  return new RegExp(`^${escaped.replaceAll("…", "[^]*")}$`);
}

/** A directory with a command `coppice`, as an installation would put it on the path. */
async function installed(): Promise<string> {
  const bin = join(await temporaryDirectory(), "bin");
  await mkdir(bin);
  await writeFile(join(bin, "coppice"), `#!/bin/sh\nexec "${process.execPath}" "${COMMAND}" "$@"\n`);
  await chmod(join(bin, "coppice"), 0o755);
  return bin;
}

function shell(command: string, env: NodeJS.ProcessEnv, cwd?: string): Promise<Result> {
  const child = spawn("/bin/sh", ["-c", command], { env, cwd, stdio: ["ignore", "pipe", "pipe"] });
  let out = "";
  let err = "";
  child.stdout.on("data", (chunk: Buffer) => (out += chunk.toString()));
  child.stderr.on("data", (chunk: Buffer) => (err += chunk.toString()));
  return new Promise((resolve) => child.on("close", (status) => resolve({ status, out, err })));
}

/** Returns a function that types an example, and expects the answer that the page shows. */
export async function terminal(
  variables: NodeJS.ProcessEnv,
  cwd?: string,
): Promise<(example: Example) => Promise<void>> {
  const env = { ...process.env, ...variables, PATH: `${await installed()}${delimiter}${process.env["PATH"]}` };
  return async ({ command, answer, fails }) => {
    const result = await shell(command, env, cwd);
    expect({ command, ...result, failed: result.status !== 0 }).toMatchObject({ command, failed: fails });
    expect(narrowed(result.out)).toMatch(pattern(answer));
  };
}
