import type { AnyCrdtType } from "@coppice/crdt";
import type { GroupId, BaseGroupStorage, SupersededState } from "@coppice/storage";
import { keptBody, keptType } from "../core/group/kept-state.ts";
import { ReplicationError } from "../error.ts";

/**
 * A state that was set aside, because it had local writes that were refused, or that no peer had when its epoch ended.
 */
export interface SupersededGroup {
  readonly id: GroupId;
  readonly type: string;
  readonly epoch: number;
  /** Distinguishes several states with refused writes in one epoch. */
  readonly serial?: number;
  /** Events in it, of all actors. */
  readonly events: number;
  /** Bytes of the state. */
  readonly bytes: number;
  /** When it was moved aside, in Unix milliseconds. */
  readonly keptAt: number;
}

/** A superseded state with its content. */
export interface SupersededContent extends SupersededGroup {
  /** The complete state, as `CrdtType.encode` made it. Without the code of the type, it may be in an internal form. */
  readonly body: Uint8Array;
  /** The value; undefined when this node has no code of the type, or no key. */
  readonly value: unknown;
}

export async function listSuperseded(storage: BaseGroupStorage, signal?: AbortSignal): Promise<SupersededGroup[]> {
  const found: SupersededGroup[] = [];
  const options = signal === undefined ? {} : { signal };
  for await (const page of storage.listSuperseded(options)) found.push(...page.map(describe));
  return found;
}

/** The state of a serial. Without one: that which has none, or else the newest of the epoch. */
export async function findSuperseded(
  storage: BaseGroupStorage,
  id: GroupId,
  epoch: number,
  serial: number | undefined,
): Promise<SupersededState | undefined> {
  let newest: SupersededState | undefined;
  for await (const page of storage.listSuperseded({ id })) {
    for (const state of page) {
      if (state.epoch !== epoch) continue;
      if (state.serial === serial) return state;
      newest = state;
    }
  }
  return serial === undefined ? newest : undefined;
}

export function contentOf(state: SupersededState, type: AnyCrdtType | undefined): SupersededContent {
  const about = describe(state);
  if (type !== undefined && type.name !== about.type)
    throw new ReplicationError("TYPE_CONFLICT", `that state is of type ${about.type}, not ${type.name}`);
  const body = keptBody(state, type);
  const decoded: unknown = type?.decode(body);
  type?.encryption?.unlock(decoded, { isShared: false, allowsLocked: false });
  return { ...about, body, value: type?.isKeyless === true ? undefined : type?.value(decoded) };
}

function describe({ id, type, epoch, serial, vector, keptAt, body }: SupersededState): SupersededGroup {
  return {
    id,
    type: keptType(type),
    epoch,
    ...(serial !== undefined && { serial }),
    events: vector.total(),
    bytes: body.length,
    keptAt,
  };
}
