// Plans the revert of a list. Elements come back under their ids and at their positions, so concurrent insertions stay in place.
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_LWW } from "../kernel/kinds.ts";
import { liveChild } from "../kernel/map-view.ts";
import { writeChildRegister } from "../kernel/register.ts";
import { removeKey } from "../kernel/removal.ts";
import type { MapStore } from "../kernel/store.ts";
import { ANCHOR, EXISTS, MOVED, isListPosition, spanOf } from "../list/list-format.ts";
import { readRegister } from "../types/lww-register.ts";
import { type Place, type Write, inOrder } from "./place.ts";
import { type Findings, type Three, mapThree } from "./plan.ts";
import { isSame, keysOf } from "./same.ts";

type Bodies = Three<MapStore | undefined>;

/** @param planElement plans whether an element exists, and its content */
export function planList(
  findings: Findings,
  list: Place,
  bodies: Bodies,
  planElement: (id: string) => Write | undefined,
): Write | undefined {
  const [before, after, now] = bodies;
  if (before !== undefined && after === undefined && now === undefined) return copyList(before, planElement);
  const isUntouched = isSame(list, after, now);
  const writes: Write[] = [];
  const spans = new Set<string>();
  for (const id of keysOf(before, after).filter(isListPosition)) {
    const write = planElement(id);
    if (write !== undefined) writes.push(write);
    const [wasThere, stayed, isThere] = mapThree(bodies, (body) => liveChild(body, id, KIND_LWW) !== undefined);
    if (!wasThere || (isThere ? !stayed : write === undefined)) continue;
    const [was, became, is] = mapThree(bodies, (body) => textAt(body, MOVED + id) ?? id);
    if (isThere && !isUntouched && (was === became || became !== is)) {
      if (was !== became && was !== is) findings.kept.add(list.pathOf(id));
      continue;
    }
    spans.add(spanOf(was));
    if (was === is) continue;
    findings.changed.add(list.pathOf(id));
    writes.push(setText(MOVED + id, was === id ? undefined : was));
  }
  const hasElements = writes.length > 0;
  for (const span of spans) {
    const [was, , is] = mapThree(bodies, (body) => textAt(body, ANCHOR + span));
    if (was !== undefined) spans.add(spanOf(was.slice(1)));
    // A span that outlived a concurrent `clear` has no anchor. Only the exact order of `before` needs it removed again.
    if (was !== is && (isUntouched || is === undefined)) writes.push(setText(ANCHOR + span, was));
  }
  if (writes.length > 0 && before !== undefined && liveChild(now, EXISTS, KIND_LWW) === undefined) writes.push(create);
  if (writes.length > 0 && !hasElements) findings.changed.add(list.path);
  return inOrder(writes);
}

/** The copy has the places of removed elements too, because a revert that follows in the same event may rely on them. */
function copyList(body: MapStore, planElement: (id: string) => Write | undefined): Write | undefined {
  const copy = (key: string): Write | undefined =>
    isListPosition(key) ? planElement(key) : setText(key, textAt(body, key));
  return inOrder([create, ...keysOf(body, undefined).flatMap((key) => (key !== EXISTS && copy(key)) || [])]);
}

function create(at: Cursor): void {
  writeChildRegister(at, EXISTS, KIND_LWW, null);
}

function textAt(body: MapStore | undefined, key: string): string | undefined {
  const text = readRegister(liveChild(body, key, KIND_LWW));
  return typeof text === "string" ? text : undefined;
}

function setText(key: string, text: string | undefined): Write {
  return (at) => void (text === undefined ? removeKey(at, key) : writeChildRegister(at, key, KIND_LWW, text));
}
