/** An application as it is written since 0.6.0: the paired devices of several people, who share spaces. */
import { createNode, lwwMap } from "coppice";
import { levelStorage } from "coppice/level";
import { libp2pTransport, pairing } from "coppice/libp2p";
import { openSpaces } from "coppice/spaces";

export const map = lwwMap();
const settings = { types: [map], syncIntervalMs: 300, onNotice() {} };

export async function startDevice(folder) {
  const devices = pairing();
  const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], admission: devices });
  const node = await createNode({ ...settings, storage: levelStorage(folder), transport });
  const spaces = await openSpaces(devices, (id) => ({ ...settings, storage: levelStorage(`${folder}/spaces/${id}`) }));
  return { node, devices, spaces, space: (name) => spaces.list().find((space) => space.name === name) };
}

export const listOf = (space) => space.node.open("list", map);
export const add = async (space, key, options = {}) =>
  (await listOf(space)).mutate((list) => list.set(key, 1), options);
export const itemsOf = async (space) => Object.keys((await listOf(space)).value()).toSorted();

/** What a device knows of its spaces, in a fixed order. */
export async function describeDevice({ spaces }) {
  const described = spaces.list().map(async (space) => ({
    id: space.id,
    name: space.name,
    state: space.state,
    people: space
      .people()
      .map(({ id, name, isMe, devices }) => ({ id, name, isMe, devices: devices.toSorted() }))
      .toSorted((one, other) => (one.id < other.id ? -1 : 1)),
    items: await itemsOf(space),
  }));
  return (await Promise.all(described)).toSorted((one, other) => (one.name < other.name ? -1 : 1));
}

export const ACCESS_GROUP = "rules";
