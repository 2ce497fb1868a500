/** Two paired devices behind NAT routers and `coppice relay`, in network namespaces, with default settings. Needs root. */
import { setTimeout as sleep } from "node:timers/promises";
/* oxlint-disable no-restricted-imports -- the lab is shared with the tests, which are not a package with exports */
import { RelayedHomes } from "../../test/dist/support/nat-devices.js";
import { canMakeNatLab } from "../../test/dist/support/nat-lab.js";

const MB = 1_000_000;
const VALUE_BYTES = 50_000;
const ROUNDS = 3;

if (!canMakeNatLab()) {
  console.log("skipped: this benchmark needs root, iproute2 and nftables");
  process.exit();
}

const homes = new RelayedHomes("home");
const { lab } = homes;
process.once("SIGINT", () => void homes.close().finally(() => process.exit(130)));

function report(figure: string, measured: string, goal: string): void {
  console.log(`${figure.padEnd(48)} ${measured.padEnd(26)} goal: ${goal}`);
}

try {
  const [a, b] = await homes.pair();
  let keys = 0;
  const transfer = async (count: number, bytes: number): Promise<void> => {
    await a.call("write", String(keys), count, bytes);
    keys += count;
    await b.until((state) => state.keys === keys);
  };
  /** From the end of a disturbance until a write of that moment has arrived. */
  const recovery = async (
    figure: string,
    goal: string,
    disturb: (round: number) => Promise<unknown>,
  ): Promise<void> => {
    const seconds: string[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      // The link settles, and each round starts at another point between two heartbeats.
      await sleep(6_000 + round * 1_700);
      await disturb(round);
      const start = performance.now();
      await transfer(1, 100);
      seconds.push(((performance.now() - start) / 1000).toFixed(1));
    }
    report(`a write arrives after ${figure}`, `${seconds.join(", ")} s`, goal);
  };

  for (const which of ["first", "second"]) {
    const [bytes, cpuMs] = [lab.publicBytes(), homes.relayCpuMs()];
    await transfer((10 * MB) / VALUE_BYTES, VALUE_BYTES);
    const overhead = ((lab.publicBytes() - bytes) / (10 * MB) - 1) * 100;
    report(`${which} 10 MB: bytes received at the relay`, `${overhead.toFixed(1)} % more`, "5 %");
    report(`${which} 10 MB: CPU time of the relay`, `${(homes.relayCpuMs() - cpuMs) / 10} ms a MB`, "50 ms");
  }

  await recovery("a restart of the relay", "10 s", async () => {
    await homes.killRelay();
    await sleep(15_000);
    await homes.startRelay();
  });
  await recovery("40 s of sleep", "5 s", async () => {
    b.child.kill("SIGSTOP");
    lab.unplug("b");
    await sleep(40_000);
    lab.move("b", "b", 10);
    b.child.kill("SIGCONT");
  });
  await recovery("a new address", "20 s", async (round) => lab.move("b", "b", 20 + round));

  lab.move("b", "a", 30);
  await b.until(({ links }) => links[0] === "direct");
  const beforeDirect = lab.publicBytes();
  await transfer(MB / VALUE_BYTES, VALUE_BYTES);
  report(
    "1 MB in one home: bytes received at the relay",
    `${(((lab.publicBytes() - beforeDirect) / MB) * 100).toFixed(2)} %`,
    "1 %",
  );
} finally {
  await homes.close();
}
