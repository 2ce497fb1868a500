import { execFile, execFileSync } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { Daemon, temporaryDirectory } from "./daemon.test-support.ts";

const run = promisify(execFile);
const example = fileURLToPath(new URL("../../examples/python", import.meta.url));

function hasPython(): boolean {
  try {
    execFileSync("python3", ["-c", "import sys; sys.exit(sys.version_info < (3, 9))"], { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}

test.runIf(hasPython())("the Python example counts, follows and changes", { tags: "deep" }, async () => {
  const data = await temporaryDirectory();
  await Daemon.start(data, "--views", join(example, "views.mjs"));
  const { stdout } = await run("python3", [join(example, "main.py"), data], { timeout: 60_000 });
  const [first, last, ...rest] = stdout.trimEnd().split("\n");
  expect(first).toBe("visits: 10");
  expect(last).toMatch(/^visits: 15, digest [0-9a-f]{16}$/);
  expect(rest).toEqual([
    "words: {'hello': 2}",
    "groups: python/visits, python/words",
    "events, by a view: [7, 0]",
    "calls in this session: 2",
    "a value comes back as it was given: True",
    "changed in python/flags/web: [{'path': ['dark'], 'value': True}]",
    "with the token for reading: FORBIDDEN",
  ]);
  const elsewhere = run("python3", [join(example, "main.py"), join(data, "none")]);
  await expect(elsewhere).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/^error: no node runs on .*; start it: coppice start --data .*\n$/) as string,
  });
});

/** Its first URL is dead, and the response to its first change is lost. */
const RETRYING = `
import http.client, sys
from coppice import Client
respond, lost = http.client.HTTPConnection.getresponse, []
def lose_once(self):
    response = respond(self)
    if self._method == "POST" and not lost:
        lost.append(response.status)
        raise ConnectionResetError()
    return response
http.client.HTTPConnection.getresponse = lose_once
client = Client(sys.argv[1:3], open(sys.argv[3]).read().strip())
client.increment("views", 5)
print(lost, client.value("views"))
`;

test.runIf(hasPython())(
  "the Python client skips a dead node, and repeats a change once",
  { tags: "deep" },
  async () => {
    const [dead, live] = await Promise.all([1, 2].map(async () => await Daemon.start(await temporaryDirectory())));
    await dead?.stop();
    const args = [dead?.ready.url, live?.ready.url, live?.ready.tokenFile].map(String);
    const { stdout } = await run("python3", ["-B", "-c", RETRYING, ...args], { cwd: example, timeout: 60_000 });
    expect(stdout.trim()).toBe("[200] 5");
  },
);
