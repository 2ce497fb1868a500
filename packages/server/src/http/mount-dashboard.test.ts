import { gCounter } from "@coppice/crdt";
import { createMemoryNetwork, createNode } from "@coppice/replication";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { type DashboardOptions, mountDashboard } from "./mount-dashboard.ts";

const token = "s".repeat(16);
const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };

async function start(options: Partial<DashboardOptions> = {}) {
  const server = createServer((_request, response) => response.end("own")).listen(0, "127.0.0.1");
  await once(server, "listening");
  const access = { identify: (id: string) => ({ id, rules: { delete: [[]] } }) };
  const node = await createNode({ types: [gCounter], access, clients: createMemoryNetwork().transport("clients") });
  onTestFinished(async () => {
    await node.close();
    server.close().closeAllConnections();
  });
  await (await node.open(["c", "1"], gCounter)).mutate((counter) => counter.increment(7));
  const dashboard = await mountDashboard(server, { node, token, ...options });
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { server, node, dashboard, origin, call: (path: string, init?: RequestInit) => fetch(origin + path, init) };
}

test("it takes only its path, and gives it back", async () => {
  const { call, dashboard, origin } = await start({ path: "/admin/sync/" });
  for (const path of ["/", "/admin/syncing", "/v1/status"]) expect(await (await call(path)).text()).toBe("own");
  const page = await call("/admin/sync");
  expect([page.url, await page.text()]).toEqual([`${origin}/admin/sync/`, expect.stringContaining("<title>Coppice")]);
  await Promise.all([dashboard.close(), dashboard.close()]);
  expect(await (await call("/admin/sync/")).text()).toBe("own");
});

test("data needs the token or its cookie, and nothing writes", async () => {
  const { call, origin } = await start();
  const paths = ["status", "dashboard/groups", "dashboard/refusals", "dashboard/stream", "groups/c%2F1/watch"];
  const signedIn = await call("/coppice/v1/dashboard/sessions", {
    method: "POST",
    headers: { ...headers, origin },
    body: "{}",
  });
  const [cookie = ""] = signedIn.headers.get("set-cookie")?.split(";") ?? [];
  for (const path of paths) {
    const statuses: number[] = [];
    for (const given of [{}, { authorization: "Bearer ann" }, { cookie, origin: "http://other.example" }, { cookie }]) {
      const response = await call(`/coppice/v1/${path}`, { headers: given });
      statuses.push(response.status);
      await response.body?.cancel();
    }
    expect([path, statuses]).toEqual([path, [401, 403, 403, 200]]);
  }
  expect((await call("/coppice/v1/groups/c%2F1/operations", { method: "POST", headers, body: "{}" })).status).toBe(404);
});

test("its streams end with the node", async () => {
  const { call, node } = await start();
  const streams = await Promise.all(
    ["groups/c%2F1/watch", "dashboard/stream"].map((path) => call(`/coppice/v1/${path}`, { headers })),
  );
  await node.close();
  expect((await Promise.all(streams.map((stream) => stream.text())))[0]).toContain('"value":7');
  expect(await (await call("/coppice/")).text()).toBe("own");
});

test("the option hosts replaces the loopback names, and wrong options are refused", async () => {
  const { call, server, node } = await start({ hosts: ["app.example"] });
  expect((await call("/coppice/v1/status", { headers })).status).toBe(421);
  for (const wrong of [{ token: undefined }, { token: "short" }, { path: "/" }, { path: "a" }, { hosts: "a" }])
    await expect(mountDashboard(server, { node, token, ...(wrong as object) })).rejects.toMatchObject({
      code: "INVALID_OPTIONS",
    });
  await expect(mountDashboard((() => {}) as never, { node, token })).rejects.toThrow("app.listen()");
});
