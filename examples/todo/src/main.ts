// A shared, encrypted to-do list. Any device prints a code, another joins with it, and they replicate through a relay.
import { randomUUID } from "node:crypto";
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { type Notice, createNode } from "coppice";
import { attachmentTypes } from "coppice/attachments";
import { levelStorage } from "coppice/level";
import { type KeyRing, createKeyRing, sealed } from "coppice/sealed";
import { type Commands, type Selection, listCommands, pick, sharingCommands } from "./commands.ts";
import { Files } from "./files.ts";
import { KEEPER, circleOf, handOverKeys } from "./handover.ts";
import { keep } from "./keeper.ts";
import { loadKeys, splitCode, withKeys } from "./key.ts";
import { LIST_ID, SET_ASIDE, itemMap, openList } from "./list.ts";
import { adviceAfterRemoval, checkName, describeDevices, nameAfterFolder, nameOf } from "./names.ts";
import { startNetwork } from "./network.ts";
import { Removals } from "./removals.ts";
import { openSharing } from "./sharing.ts";

const HELP =
  "Type an item to add it. Commands: /done N, /delete N, /attach N PATH, /save N PATH, /clear, /invite, /keeper, /devices, /name NAME, /rename N NAME, /unpair N, /rotate, /leave, /share NAME, /join CODE, /lists, /list N, /people, /remove N, /part, /quit";

/** Text from another device must not control the terminal. */
function print(line: string): void {
  console.log(line.replaceAll(/\p{Cc}/gu, " "));
}

function report(error: unknown): void {
  console.error(error instanceof Error ? error.message : error);
}

/** Each code names a folder of its own, so that any number of devices can run on one machine. */
async function invite(removals: Removals, ring: KeyRing): Promise<void> {
  const label = `device-${randomUUID().slice(0, 6)}`;
  const code = withKeys(await removals.invite(label), ring);
  print(`On the other device, run: npm run todo -- --data todo-data/${label} --join ${code}`);
}

async function runDevice(data: string, relay: string | undefined, code: string | undefined): Promise<void> {
  const joining = code === undefined ? undefined : splitCode(code);
  if (joining?.keys.length === 0) throw new Error("This code has no key. Type /invite on a device.");
  const ring = createKeyRing();
  const types = [sealed(itemMap, ring), ...attachmentTypes];
  await using network = await startNetwork(data, relay);
  const { devices, transport } = network;
  const onNotice = (notice: Notice): void => {
    if (notice.code === "DEVICE_REMOVED") adviceAfterRemoval(data).forEach(print);
    else if (notice.code === "SET_ASIDE" && String(notice.group) === String(LIST_ID)) print(SET_ASIDE);
    else if (notice.code === "STORAGE_FAILED") report(notice.message);
  };
  await using node = await createNode({ types, storage: levelStorage(`${data}/node`), transport, onNotice });
  node.onPeer((event, peer) => print(`${nameOf(devices, peer)} is ${event === "join" ? "online" : "offline"}.`));
  await loadKeys(ring, node, data, joining?.keys ?? []);
  ring.subscribe(() => print(`Using key ${ring.keys()[0]?.generation}.`));
  if (joining !== undefined) await devices.join(joining.invite);
  await nameAfterFolder(node, devices, data);
  const removals = new Removals(devices, ring, data);
  const updateKeys = handOverKeys(node, circleOf(devices), ring, removals, report);

  const files = await Files.open(node, ring, print);
  const list = await openList(node, ring, files, print);
  const encryptAgain = async (): Promise<void> => {
    await updateKeys();
    await list.reseal();
    print("The list is encrypted with a new key.");
  };
  const sharing = await openSharing({ node, devices, data }, ring, { print, report });
  const selection: Selection = {};
  const commands: Commands = {
    ...sharingCommands({ sharing, devices, own: list }, selection, print),
    "/invite": () => invite(removals, ring),
    "/keeper": async () => {
      const code = await removals.invite(KEEPER);
      print(`On an always-on machine, run: npm run todo -- --keeper --join ${code}`);
    },
    "/devices": () => describeDevices(node, devices).forEach(print),
    "/name": (...words) => devices.rename(node.id, checkName(words.join(" "))),
    "/rename": (number, ...words) => devices.rename(pick(devices.list(), number).peer, checkName(words.join(" "))),
    "/unpair": (number) => devices.remove(pick(devices.list(), number).peer).then(encryptAgain),
    "/rotate": () => ring.rotate().then(encryptAgain),
    "/leave": async () => print(`This device has left.${(await devices.leave()) ? "" : " Type /unpair on another."}`),
  };
  const run = async (line: string): Promise<unknown> => {
    const [command = "", number = "", ...words] = line.split(/\s+/);
    const chosen = selection.shared ?? { list, files, updateKeys };
    await Promise.all([updateKeys(), chosen.updateKeys()]);
    if (!line.startsWith("/")) return await chosen.list.add(line);
    return (commands[command] ?? listCommands(chosen.list, chosen.files)[command] ?? (() => print(HELP)))(
      number,
      ...words,
    );
  };

  await updateKeys();
  if (devices.list().length === 0) await invite(removals, ring);
  print(HELP);
  list.show();
  for await (const line of createInterface({ input: process.stdin })) {
    if (line.trim() === "/quit") break;
    if (line.trim() !== "") await run(line.trim()).catch(report);
  }
  process.stdin.destroy();
}

async function main(): Promise<void> {
  const text = { type: "string" } as const;
  const { values } = parseArgs({ options: { data: text, join: text, relay: text, keeper: { type: "boolean" } } });
  const { data, join, relay, keeper = false } = values;
  if (!keeper)
    return await runDevice(data ?? (join === undefined ? "todo-data/first" : "todo-data/second"), relay, join);
  if (join !== undefined && splitCode(join).keys.length > 0)
    throw new Error("This code contains the key, which the keeper must not get. Type /keeper on a device.");
  await keep(data ?? "todo-data/keeper", relay, join);
}

await main().catch((error: unknown) => {
  report(error);
  process.exitCode = 1;
});
