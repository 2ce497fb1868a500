// Wraps a type so that its groups are encrypted. `coppice/sealed` adds the cipher.
import { equals } from "uint8arrays/equals";
import { Writer } from "../codec.ts";
import { CrdtError } from "../error.ts";
import { type Rebaser, rebaserOf, rebasers } from "../rebase/rebaser.ts";
import type { AnyCrdtType, CrdtType, Encryption, MessageCipher, Transaction } from "../type.ts";
import { boxesOf } from "./box-set.ts";
import { TAIL_BYTES_MIN } from "./box-writer.ts";
import { BoxKeys, type Cipher } from "./box.ts";
import { Opened } from "./opened.ts";
import { type SealedState, sealedLog } from "./sealed-log.ts";
import { sealedRebaser } from "./sealed-rebaser.ts";

type Keys = readonly [Uint8Array, ...Uint8Array[]];
type Sealed = CrdtType<SealedState, unknown, unknown> & { readonly encryption: Encryption<SealedState> };

/** @internal For the other packages of this project. */
export interface Sealing {
  readonly cipher: Cipher;
  /** The program's keys for the group with this encoded id, the newest first. */
  keysOf(group: string): Keys;
  /** The group's id, for error messages. */
  nameOf(group: string): string;
  /** See `Encryption.attend`. A type that is bound to a group passes the result of `keysOf`. */
  attend?(driver: object, use?: { readonly group: string; readonly keys: Keys; readonly isOpen: boolean }): void;
  /** See `Encryption.recall`. */
  recall?(driver: object, group: string): Promise<void> | undefined;
  /** For tests, which need frequent checkpoints. */
  readonly tailBytesMin?: number;
}

/** One inner type in one group. */
interface Binding {
  readonly inner: AnyCrdtType;
  readonly sealing: Sealing;
  readonly group: string;
}

/**
 * A node binds the result to each group that it opens. Outside a node, as in `crdtSuite`, it works as the type of a group
 * whose id is the empty string.
 *
 * @internal For the other packages of this project.
 */
export function sealedType<Value, Mutator extends View, View>(
  inner: CrdtType<unknown, Value, Mutator, View>,
  sealing: Sealing,
): CrdtType<SealedState, Value, Mutator, View> {
  const forGroup = (group: string): Sealed => {
    const binding = { inner, sealing, group };
    const keys = sealing.keysOf(group);
    const boxKeys = new BoxKeys(sealing.cipher, keys.map((key) => boxKey(binding, key)) as unknown as Keys);
    const type = withKeys(binding, boxKeys, {
      attend: (driver, isOpen = false) => sealing.attend?.(driver, { group, keys, isOpen }),
      recall: (driver) => sealing.recall?.(driver, group),
    });
    return { ...type, messages: messageCipher(boxKeys), forGroup };
  };
  let unbound: Sealed | undefined;
  // The keys of the program are requested no earlier than needed.
  const open = (state: SealedState): SealedState => {
    (unbound ??= forGroup("")).encryption.unlock(state, { isShared: false, allowsLocked: true });
    return state;
  };
  const type = withoutKeys(inner, open);
  const encryption = { ...type.encryption, attend: (driver: object) => sealing.attend?.(driver) };
  return { ...type, encryption, forGroup } as CrdtType<SealedState, Value, Mutator, View>;
}

function derive({ inner, sealing, group }: Binding, key: Uint8Array, label: string): Uint8Array {
  const writer = new Writer();
  for (const part of [label, group, inner.name]) writer.string(part);
  return sealing.cipher.derive(key, writer.peek());
}

/** For each key of boxes, that of messages. It is derived at first use, since most groups have no presence. */
const messageKeys = new WeakMap<Uint8Array, () => Uint8Array>();

function boxKey(binding: Binding, key: Uint8Array): Uint8Array {
  const derived = derive(binding, key, "coppice sealed 1");
  let forMessages: Uint8Array | undefined;
  messageKeys.set(derived, () => (forMessages ??= derive(binding, key, "coppice sealed messages 1")));
  return derived;
}

/** Uses the keys that the group has now, whichever handle has brought them. */
function messageCipher(first: BoxKeys): MessageCipher {
  let keys = first;
  const { cipher } = keys;
  const own = (): Keys => {
    while (keys.successor !== undefined) keys = keys.successor;
    return keys.list.map((key) => messageKeys.get(key)?.()) as unknown as Keys;
  };
  const associated = (kind: string): Uint8Array => Uint8Array.of(kind === "presence" ? 1 : 2);
  return {
    seal: (message, kind) => cipher.encrypt(own()[0], message, associated(kind)),
    open(message, kind) {
      let plain: Uint8Array | undefined;
      for (const key of own()) plain ??= cipher.decrypt(key, message, associated(kind));
      return plain;
    },
  };
}

export function openedOf({ opened }: SealedState): Opened {
  if (opened instanceof Opened) return opened;
  throw new CrdtError("NO_KEY", "the group has no key");
}

/** The members that use the keys which a state was opened with. `open` decrypts a new state. */
function withoutKeys(inner: AnyCrdtType, open: (state: SealedState) => SealedState): Sealed {
  const through =
    <Inner>(mutator: (state: Inner, transaction: Transaction) => unknown): Sealed["mutator"] =>
    (state, transaction) => {
      const opened = openedOf(state);
      if (!opened.canFollow(transaction.actor, transaction.seq)) {
        const message = "this node's last write cannot be decrypted; add the newest key";
        throw new CrdtError("NO_KEY", message);
      }
      return mutator(opened.state as Inner, opened.writer.within(transaction));
    };
  return {
    ...sealedLog,
    ...(inner.operations && { operations: inner.operations }),
    isKeyless: false,
    create: () => open(sealedLog.create()),
    decode: (body) => open(sealedLog.decode(body)),
    mutator: through((state: unknown, transaction) => inner.mutator(state, transaction)),
    view: (state) => inner.view(openedOf(state).state) as unknown,
    value: (state) => inner.value(openedOf(state).state) as unknown,
    memoryBytes: ({ opened }) => (opened instanceof Opened ? (inner.memoryBytes?.(opened.state) ?? 0) : 0),
    explain: (error) => inner.explain?.(error),
    settle: (state, transaction, bytesMax = Infinity) => openedOf(state).writer.settle(transaction, bytesMax),
    watch(state, wake, listenerFailed, watcher) {
      const { writer, state: plain } = openedOf(state);
      let isWatching = false;
      const changed = (): void => {
        // Yjs reports at once what it has tidied up while it was opened.
        if (isWatching) writer.isQuiet = false;
        if (!writer.isQuiet) wake();
      };
      const stop = inner.watch?.(plain, changed, listenerFailed, watcher);
      isWatching = true;
      writer.watcher = watcher;
      return () => stop?.();
    },
    encryption: {
      keyless: sealedLog,
      inner,
      through,
      checkReadable,
      unlock() {
        throw new TypeError("call forGroup first");
      },
      unsettledBytes(state) {
        const { writer } = openedOf(state);
        return writer.delta.length === 0 ? 0 : writer.delta.length + writer.overheadBytes;
      },
    },
  };
}

/** One type for each list of keys: the engine keeps a live document only while its type is the same object. */
const engineTypes = new WeakMap<BoxKeys, Sealed>();

function withKeys(binding: Binding, keys: BoxKeys, ofDevice?: Pick<Sealed["encryption"], "attend" | "recall">): Sealed {
  const base = withoutKeys(binding.inner, (state) => Object.assign(state, { opened: decrypt(binding, state, keys) }));
  const type: Sealed = {
    ...base,
    // The engine finds the rebaser by this function.
    apply: (state, delta, at, touched) => sealedLog.apply(state, delta, at, touched),
    encryption: {
      ...base.encryption,
      ...ofDevice,
      unlock(state, options) {
        unlock(binding, keys, state, options);
        const used = openedOf(state).keys;
        if (used !== keys) keys.successor = used;
        return engineTypes.get(used) ?? withKeys(binding, used);
      },
    },
  };
  engineTypes.set(keys, type);
  const inner = rebaserOf(binding.inner);
  const rebaser = inner && (sealedRebaser(inner, keys, openedOf) as Rebaser<never>);
  rebasers.set(Reflect.get(type, "apply"), () => rebaser);
  return type;
}

function decrypt({ inner, sealing }: Binding, state: SealedState, keys: BoxKeys): Opened {
  const opened = new Opened(state, inner, keys, state.recalled);
  opened.writer.tailBytesMin = sealing.tailBytesMin ?? TAIL_BYTES_MIN;
  return opened;
}

/** Changes nothing if it throws. */
function unlock(
  binding: Binding,
  keys: BoxKeys,
  state: SealedState,
  { isShared, allowsLocked, touched }: Parameters<Encryption<SealedState>["unlock"]>[1],
): void {
  const check = (opensSome: () => boolean): void => {
    if (allowsLocked || state.checkpoints.length + state.changes.length === 0 || opensSome()) return;
    throw noKey(binding, `none of the given keys decrypts it as ${binding.inner.name}`);
  };
  const opened = state.opened && openedOf(state);
  const isSameType = opened?.type.name === binding.inner.name;
  if (isSameType && isSameList(opened.keys.list, keys.list)) return check(() => opened.vector.total() > 0);
  if (opened === undefined || !isShared) {
    const fresh = decrypt(binding, state, keys);
    check(() => fresh.vector.total() > 0);
    state.opened = fresh;
    return;
  }
  if (!isSameType) throw noKey(binding, `it is open on this node as ${opened.type.name}, not ${binding.inner.name}`);
  check(() => [...boxesOf(state), ...(state.recalled ?? [])].some((box) => keys.open(box) !== undefined));
  const list = merge(opened.keys.list, keys.list);
  if (!isSameList(list, opened.keys.list)) opened.rekey(new BoxKeys(keys.cipher, list), touched);
}

function checkReadable<Group>(
  subject: string,
  groups: readonly Group[],
  stateOf: (group: Group) => unknown,
  leftOut: Error | undefined,
): void {
  let isLocked = false;
  for (const group of groups) {
    try {
      const { vector, locked } = openedOf(stateOf(group) as SealedState);
      if (vector.total() > 0) return;
      isLocked ||= locked > 0;
    } catch {
      // The group was deleted, or this user may not read it.
    }
  }
  if (leftOut !== undefined) throw leftOut;
  if (isLocked) throw noKeyFor(subject, "none of the given keys decrypts it");
}

function noKey({ sealing, group }: Binding, cause: string): CrdtError {
  return noKeyFor(`group ${sealing.nameOf(group)}`, cause);
}

function noKeyFor(subject: string, cause: string): CrdtError {
  const remedy = "give the keys and the type that it was written with";
  return new CrdtError("NO_KEY", `${subject} is encrypted, and ${cause}; ${remedy}`);
}

function isSameList(one: Keys, other: Keys): boolean {
  return one.length === other.length && one.every((key, index) => equals(key, other[index] as Uint8Array));
}

/**
 * The handles of a group share one state, and so their keys. The newest key of the latest handle encrypts, unless that handle
 * has missed a rotation. Known keys keep their identity.
 */
function merge(known: Keys, given: Keys): Keys {
  const same = given.map((key) => known.find((other) => equals(key, other)) ?? key);
  const isBehind = known.includes(same[0] as Uint8Array) && !same.includes(known[0]);
  return [...new Set(isBehind ? [...known, ...same] : [...same, ...known])] as unknown as Keys;
}
