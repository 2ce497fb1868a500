// Starts servers with the settings of the Compose file and the Deployment, behind nginx with the Compose file's configuration.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { expect, onTestFinished, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { Daemon, temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { INCREMENT, TOKEN, call, fleetDatabase } from "../daemon/fleet.test-support.ts";
import { NO_FLEETS, canRunFleets } from "../support/fleet-database.ts";
import { IMAGE_VARIABLES, type POD, mapValues, packaged } from "../support/packaging.ts";
import { unusedPort } from "../support/ports.ts";

type Variables = Record<string, string>;

test.skipIf(!canRunFleets)(
  `the settings of a fleet's containers work with those of the image (${NO_FLEETS})`,
  async () => {
    const [database, port, folder] = [await fleetDatabase(), await unusedPort(), await temporaryDirectory()];
    const { services } = parse(packaged("fleet-compose.yaml")) as { services: { coppice: { environment: Variables } } };
    const ofCompose = mapValues(services.coppice.environment, (value) =>
      value
        .replace("coppice@postgres/coppice", `test@127.0.0.1:${database.direct}/postgres`)
        .replace(/^\$\{POSTGRES_PASSWORD.*/, "test-secret")
        .replace(/^\$\{COPPICE_TOKEN.*/, TOKEN)
        .replace("127.0.0.1:7475", `127.0.0.1:${port}`),
    );
    const deployment = parseAllDocuments(packaged("fleet-kubernetes.yaml")).at(-1)?.toJS() as {
      spec: { template: { spec: typeof POD } };
    };
    const { env } = deployment.spec.template.spec.containers[0];
    const ofPod = Object.fromEntries(env.map(({ name, value = "" }) => [name, value.replaceAll(/\$\(\w+\)/g, "pod")]));
    const { COPPICE_FLEET, COPPICE_TOKEN, PGPASSWORD } = ofCompose;
    // The helper's flag --http replaces the public address by one on loopback.
    const [composed, pod] = await Promise.all([
      Daemon.startWith({ ...IMAGE_VARIABLES, ...ofCompose }),
      Daemon.startWith({ ...IMAGE_VARIABLES, ...ofPod, COPPICE_FLEET, COPPICE_TOKEN, PGPASSWORD }),
    ]);
    expect((await call(pod, "POST /v1/groups/a%2Fb/operations", INCREMENT)).status).toBe(200);

    const site = packaged("fleet-nginx.conf")
      .replace(/resolver .*\n.*resolve;/, `server ${new URL(composed.ready.url ?? "").host};`)
      .replace("listen 80;", `listen 127.0.0.1:${port};`);
    expect(site).toContain(`listen 127.0.0.1:${port};`);
    const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path ${folder};`);
    const main = `daemon off; master_process off; pid ${folder}/pid; events {} http { access_log off; ${paths.join(" ")}\n${site} }`;
    await writeFile(`${folder}/nginx.conf`, main);
    const nginx = spawn("nginx", ["-e", "stderr", "-c", `${folder}/nginx.conf`], { stdio: "ignore" });
    const exited = once(nginx, "exit");
    onTestFinished(async () => void (nginx.kill("SIGKILL"), await exited));
    const headers = { authorization: `Bearer ${TOKEN}` };
    const read = async () => await (await fetch(`http://127.0.0.1:${port}/v1/groups/a%2Fb/value`, { headers })).json();
    await expect.poll(read).toMatchObject({ value: 1 });
  },
);
