// @module-tag deep
import { expect, it, onTestFinished } from "vitest";
import { hasPostgres, query, startCluster } from "./cluster.test-support.ts";
import { postgresStorage } from "./index.ts";

it.runIf(hasPostgres)("a write fails if its wait for a synchronous standby is cancelled", async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.remove());
  const sql = (text: string) => query(cluster.address, text);
  const standbys = async (names: string): Promise<void> => {
    await sql(`ALTER SYSTEM SET synchronous_standby_names = '${names}'`);
    await sql("SELECT pg_reload_conf()");
  };
  const backend = postgresStorage(`${cluster.address}&options=-c%20client_min_messages%3Derror`);
  await backend.open();
  onTestFinished(() => backend.close());
  const put = (key: string) =>
    backend.write([{ op: "put", key, value: Uint8Array.of(1) }]).then(() => "acknowledged", String);
  await standbys("absent");
  // The server applies the setting a little later, so the first writes may not wait.
  const writing = (async () => {
    for (let count = 0; count < 100_000; count++) {
      const outcome = await put("a");
      if (outcome !== "acknowledged") return outcome;
    }
    return "acknowledged";
  })();
  await expect
    .poll(() => sql("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"))
    .toHaveLength(1);
  expect(await writing).toContain("standby was cancelled");
  await standbys("");
  await expect.poll(() => put("b")).toBe("acknowledged");
});
