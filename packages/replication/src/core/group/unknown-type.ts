import type { AnyCrdtType, CrdtType, Stamp } from "@coppice/crdt";

const NO_CODE = "this node does not have the code of the type";

/** The state of a group whose type has no code on this node. */
export interface UnknownState {
  /** A state received or stored whole, if any. */
  readonly base: Uint8Array | undefined;
  /** Events since the base, in the order in which they were applied. */
  readonly events: { readonly delta: Uint8Array; readonly at: Stamp }[];
}

/** Type codes by name; `undefined` stands for a type that this node was not given. */
export type TypeRegistry = ReadonlyMap<string, AnyCrdtType>;

/**
 * The placeholder for types without code on this node: keeps their events as bytes, so that they can be stored,
 * relayed, and replayed once the type is registered. Two states cannot be joined without the code, so a received state
 * is taken only when it covers everything known here. There is a body only while no event follows the base.
 */
export const unknownType: CrdtType<UnknownState, undefined, object> = {
  name: "opaque",
  create: () => ({ base: undefined, events: [] }),
  mutator: () => ({}),
  view: () => ({}),
  apply: (state, delta, at) => void state.events.push({ delta, at }),
  join() {
    throw new TypeError(NO_CODE);
  },
  encode(state) {
    if (state.base === undefined || state.events.length > 0) throw new TypeError(NO_CODE);
    return state.base;
  },
  decode: (body) => ({ base: body, events: [] }),
  value: () => undefined,
  canonical: () => {},
};

/** The state that `type`'s own code makes of what was kept without it. */
export function reviveUnknown(type: AnyCrdtType, state: UnknownState): unknown {
  const revived: unknown = state.base === undefined ? type.create() : type.decode(state.base);
  for (const { delta, at } of state.events) type.apply(revived, delta, at);
  return revived;
}
