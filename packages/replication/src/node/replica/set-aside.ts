import type { AnyCrdtType } from "@coppice/crdt";
import { type GroupId, type BaseGroupStorage, type SetAsideState, encodeGroupId } from "@coppice/storage";
import { decodeJson } from "../../basics/bytes.ts";
import { keptBody, keptType } from "../../core/group/kept-state.ts";
import { type SetAsideWrite, type StoredWrite, openWrite, roundPrefix } from "../../clients/rebase/set-aside-writes.ts";
import { applyPatch, baseNoteName, baseOf } from "../../clients/rebase/state-patches.ts";
import { ReplicationError } from "../../error.ts";

/**
 * A state that was set aside, because it had refused writes, or writes that a deletion or a restore had not seen.
 */
export interface SetAsideGroup {
  readonly id: GroupId;
  readonly type: string;
  readonly epoch: number;
  /** Distinguishes several states with refused writes in one epoch. */
  readonly serial?: number;
  /** Events in it, of all actors. */
  readonly events: number;
  /** Bytes that are stored for it. A state that differs little from an earlier one takes only the difference. */
  readonly bytes: number;
  /** When it was moved aside, in Unix milliseconds. */
  readonly keptAt: number;
  /** On a client: its own writes for which the state is kept. Absent if none is known. */
  readonly writes?: readonly SetAsideWrite[];
  /**
   * True if it is no conflict, but what this device shows of an encrypted group while it lacks the newest key. The save state does
   * not count it, and the node removes it when the key has arrived.
   */
  readonly awaitsKey?: true;
}

/** A superseded state with its content. */
export interface SetAsideContent extends SetAsideGroup {
  /** The complete state, as `CrdtType.encode` made it. Without the code of the type, it may be in an internal form. */
  readonly body: Uint8Array;
  /** The value; undefined when this node has no code of the type, or no key. */
  readonly value: unknown;
}

/** A stored state with its rounds, the oldest first; see `set-aside-writes.ts`. */
export interface KeptState extends SetAsideState {
  /** The size of its patch, if it is stored as one. */
  readonly storedBytes?: number;
  readonly rounds?: readonly { readonly serial: number | undefined; readonly writes: readonly StoredWrite[] }[];
}

export async function* keptStates(
  storage: BaseGroupStorage,
  options: { readonly id?: GroupId; readonly signal?: AbortSignal },
): AsyncGenerator<KeptState> {
  let base: { readonly name: string; readonly body: Uint8Array | undefined } | undefined;
  for await (const page of storage.listSetAside(options)) {
    for (let state of page as readonly KeptState[]) {
      const serial = baseOf(state);
      if (serial !== undefined) {
        const name = encodeGroupId(state.id) + baseNoteName(state.epoch, serial);
        if (base?.name !== name) base = { name, body: await readBase(storage, state, serial) };
        // Without its base it is listed with its writes, and has no value.
        if (base.body) state = { ...state, ...applyPatch(base.body, state), storedBytes: state.body.length };
      }
      const [prefix, rounds] = [roundPrefix(state), []] as [string, NonNullable<KeptState["rounds"]>[number][]];
      for await (const notes of storage.listNotes?.({ prefix, id: state.id }) ?? [])
        for (const { name, bytes } of notes) {
          const writes = (bytes && decodeJson(bytes)) as StoredWrite[];
          rounds.push({ serial: Number(name.slice(prefix.length)) || undefined, writes });
        }
      // A tab gets the rounds with the state.
      yield rounds.length === 0
        ? state
        : { ...state, rounds: rounds.sort((a, b) => (a.serial ?? 0) - (b.serial ?? 0)) };
    }
  }
}

async function readBase(
  storage: BaseGroupStorage,
  { id, epoch }: SetAsideState,
  serial: number,
): Promise<Uint8Array | undefined> {
  for await (const page of storage.listSetAside({ id }))
    for (const state of page) if (state.epoch === epoch && state.serial === serial) return state.body;
  for await (const [note] of storage.listNotes?.({ prefix: baseNoteName(epoch, serial), id }) ?? [])
    if (note) return note.bytes;
  return undefined;
}

export async function listSetAside(storage: BaseGroupStorage, signal?: AbortSignal): Promise<SetAsideGroup[]> {
  const found: SetAsideGroup[] = [];
  for await (const state of keptStates(storage, signal === undefined ? {} : { signal })) found.push(describe(state));
  return found;
}

/** The state of a serial, which may be that of a round. Without one: that which has none, or else the newest of the epoch. */
export async function findSetAside(
  storage: BaseGroupStorage,
  id: GroupId,
  epoch: number,
  serial: number | undefined,
): Promise<KeptState | undefined> {
  let newest: KeptState | undefined;
  for await (const state of keptStates(storage, { id })) {
    if (state.epoch !== epoch) continue;
    if (state.serial === serial || state.rounds?.some((round) => round.serial === serial) === true) return state;
    newest = state;
  }
  return serial === undefined ? newest : undefined;
}

export function contentOf(state: KeptState, type: AnyCrdtType | undefined): SetAsideContent {
  const about = describe(state, type);
  if (type !== undefined && type.name !== about.type)
    throw new ReplicationError("TYPE_CONFLICT", `that state is of type ${about.type}, not ${type.name}`);
  const body = keptBody(state, type);
  const decoded: unknown = type?.decode(body);
  type?.encryption?.unlock(decoded, { isShared: false, allowsLocked: false });
  return { ...about, body, value: type?.isKeyless === true ? undefined : type?.value(decoded) };
}

export function describe(
  { id, type, epoch, vector, keptAt, body, rounds, ...state }: KeptState,
  code?: AnyCrdtType,
): SetAsideGroup {
  const serial = rounds?.at(-1)?.serial ?? state.serial;
  return {
    id,
    type: keptType(type),
    epoch,
    ...(serial !== undefined && { serial }),
    events: vector.total(),
    bytes: state.storedBytes ?? body.length,
    keptAt,
    ...(rounds !== undefined && {
      writes: rounds.flatMap(({ writes }) => writes.map((write) => openWrite(write, code))),
    }),
  };
}
