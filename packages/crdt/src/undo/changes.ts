// What is remembered of own operations so that they can be undone: one change for each register, counter or log entry.
import type { Actor } from "../actor.ts";
import { counterValue, findRow } from "../kernel/counter.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_BODY, SHAPE_COUNTER, SHAPE_LOG, SHAPE_REGISTER } from "../kernel/kinds.ts";
import { visibleEntries } from "../kernel/log.ts";
import { dotsAt, ownActor } from "../kernel/own-operations.ts";
import type { Recorder } from "../kernel/recorder.ts";
import { liveDots } from "../kernel/register.ts";
import { type CounterRow, type RegisterDot, type Store, type Stored, isAlive, isLiveRow } from "../kernel/store.ts";
import type { Transaction } from "../type.ts";
import { type Grant, readGrant } from "../types/capped-grants.ts";
import { CAPPED } from "../types/capped-format.ts";

/** A register was written or removed: its live writes before and after. */
export interface RegisterChange {
  readonly what: "register";
  readonly at: Cursor;
  readonly before: readonly RegisterDot[];
  readonly after: readonly RegisterDot[];
}

export interface Increment {
  readonly what: "increment";
  readonly at: Cursor;
  readonly amount: number;
  readonly wasAlive: boolean;
  /** The own event that holds the amount: a later one once an undo has written the counter again. */
  seq: number;
  /** The actor of that event, once a rebase has given the writer another one. */
  actor?: Actor | undefined;
}

export interface Removal {
  /** The events that may have written what was removed, each from `first` to `seq`. Its undo must not bring back a refused one. */
  readonly sources?: readonly { readonly actor: Actor; readonly seq: number; readonly first?: number }[];
}

export interface CounterRemoval extends Removal {
  readonly what: "counter removed";
  readonly at: Cursor;
  readonly amount: number;
  readonly ownRow: CounterRow | undefined;
}

export interface LogChange extends Removal {
  readonly what: "appended" | "entry removed";
  readonly at: Cursor;
  readonly value: Stored;
}

export interface GrantRemoval {
  readonly what: "grant removed";
  readonly at: Cursor;
  readonly grant: Grant;
}

/** It changes nothing here, but it removes the key if an earlier removal is refused. So the undo must name its event. */
export interface RepeatedRemoval {
  readonly what: "repeated";
  /** The map. */
  readonly at: Cursor;
  /** Undefined for all keys. */
  readonly key: string | undefined;
}

export type Change = RegisterChange | Increment | CounterRemoval | LogChange | GrantRemoval | RepeatedRemoval;

/** Whether a cursor is at the body of a list or of a capped counter, as `key` says. */
export function isBody(at: Cursor | undefined, key: string): at is Cursor {
  return at?.kind === KIND_BODY && at.key === key;
}

export class ChangeRecorder implements Recorder {
  readonly add: (change: Change) => void;

  constructor(add: (change: Change) => void) {
    this.add = add;
  }

  wrote(at: Cursor, before: readonly RegisterDot[]): void {
    this.add({ what: "register", at, before, after: dotsAt(at) });
  }

  counted(at: Cursor, amount: number, wasAlive: boolean): void {
    this.add({ what: "increment", at, amount, wasAlive, seq: (at.transaction as Transaction).seq });
  }

  appended(at: Cursor, value: Stored): void {
    this.add({ what: "appended", at, value });
  }

  removed(map: Cursor, key: string, first: Store): void {
    for (let store: Store | undefined = first; store !== undefined; store = store.sibling) {
      if (isAlive(store)) this.#removedStore(map.child(key, store.kind), store);
    }
  }

  repeated(at: Cursor, key: string | undefined): void {
    this.add({ what: "repeated", at, key });
  }

  // Last to first, because changes are undone in reverse.
  #removedStore(at: Cursor, store: Store): void {
    if (store.shape === SHAPE_REGISTER) {
      this.add({ what: "register", at, before: liveDots(store), after: [] });
    } else if (store.shape === SHAPE_COUNTER) {
      const row = findRow(store, ownActor(at));
      const sources = store.rows
        .filter(isLiveRow)
        .map(({ actor, start, last }) => ({ actor: at.state.actors.name(actor), first: start, seq: last }));
      this.add({ what: "counter removed", at, sources, amount: counterValue(store), ownRow: row && { ...row } });
    } else if (store.shape === SHAPE_LOG) {
      for (const { actor, seq, value } of visibleEntries(store).toReversed())
        this.add({ what: "entry removed", at, value, sources: [{ actor: at.state.actors.name(actor), seq }] });
    } else if (isBody(at.parent, CAPPED)) {
      const grant = readGrant(store);
      if (grant !== undefined) this.add({ what: "grant removed", at, grant });
    } else {
      for (const [key, first] of [...store.children].toReversed()) this.removed(at, key, first);
    }
  }
}

export function pathOf({ parent, kind, key }: Cursor): string {
  return parent === undefined ? "" : `${pathOf(parent)} ${kind} ${key.length} ${key}`;
}
