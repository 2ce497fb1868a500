// Reads an Automerge document with its exact types and its marks, which the JavaScript document does not show.
import * as A from "@automerge/automerge";
import { isEqualValue } from "../value-equality.ts";

export type Backend = ReturnType<typeof A.getBackend>;

export type Marks = Readonly<Record<string, A.MarkValue>>;

export const NO_MARKS: Marks = /* @__PURE__ */ Object.create(null) as Marks;

/** A value or an object of one document. */
export interface Part {
  readonly backend: Backend;
  /** The operation that has created it. */
  readonly id: string;
  readonly type: string;
  /** Whether it hides concurrent values. */
  readonly hasConflicts: boolean;
  /** What a reader sees of it, without ids. */
  readonly content: readonly [type: string, value: unknown, ...more: unknown[]];
  /** The values of a map, the elements of a list, or the blocks of a text. */
  readonly children: ReadonlyMap<string | number, Part>;
}

const NO_CHILDREN: Part["children"] = new Map();
const BLOCK = /\uFFFC/g;

export function readDocument(doc: A.Doc<unknown>): Part {
  return readObject(A.getBackend(doc), "map", "_root");
}

export function isSame(one: Part | undefined, other: Part | undefined): boolean {
  return isEqualValue(one?.content, other?.content);
}

export function isObject(type: string): boolean {
  return ["map", "table", "list", "text"].includes(type);
}

function readObject(backend: Backend, type: string, id: string, hasConflicts = false): Part {
  const text = type === "text" ? backend.text(id) : undefined;
  let places: readonly (string | number)[];
  if (text !== undefined) places = Array.from(text.matchAll(BLOCK), ({ index }) => index);
  else places = type === "list" ? Array.from({ length: backend.length(id) }, (_, index) => index) : backend.keys(id);
  const children = new Map<string | number, Part>();
  for (const place of places) {
    const child = readChild(backend, id, place);
    if (text === undefined || isObject(child.type)) children.set(place, child);
  }
  const entries = Array.from(children, ([place, { content }]) => [place, content]);
  const marks = type === "text" || type === "list" ? markRuns(backend, id) : undefined;
  return { backend, id, type, hasConflicts, children, content: [type, text, entries, marks] };
}

function readChild(backend: Backend, parent: string, place: string | number): Part {
  const all = backend.getAll(parent, place);
  const [type, value, id] = all.at(-1) as [string, unknown, string?];
  if (isObject(type)) return readObject(backend, type, value as string, all.length > 1);
  return {
    backend,
    id: id as string,
    type,
    hasConflicts: all.length > 1,
    content: [type, value],
    children: NO_CHILDREN,
  };
}

/** The marks in one order, with equal neighbours joined. */
function markRuns(backend: Backend, id: string): A.Mark[] {
  const runs: A.Mark[] = [];
  for (const mark of backend
    .marks(id)
    .sort((a, b) => (a.name === b.name ? a.start - b.start : a.name < b.name ? -1 : 1))) {
    const last = runs.at(-1);
    if (last?.name === mark.name && last.end === mark.start && isEqualValue(last.value, mark.value))
      last.end = mark.end;
    else if (mark.start < mark.end) runs.push(mark);
  }
  return runs;
}

/** The marks at each index of a text or list. */
export function marksByIndex(backend: Backend, id: string): Marks[] {
  const marks = Array.from({ length: backend.length(id) }, () => NO_MARKS);
  for (const { name, value, start, end } of backend.marks(id)) {
    let [from, to]: (Marks | undefined)[] = [];
    for (let index = start; index < end; index++) {
      if (marks[index] !== from) to = withMark((from = marks[index] as Marks), name, value);
      marks[index] = to as Marks;
    }
  }
  return marks;
}

/** Null stands for no mark. */
export function withMark(marks: Marks, name: string, value: A.MarkValue): Marks {
  return Object.assign(Object.create(null) as Marks, marks, { [name]: value });
}

/** A character or block of a text, or an element of a list. */
export interface Element {
  readonly index: number;
  readonly width: number;
  readonly content: Part | string;
  readonly marks: Marks;
}

export function elementsOf({ backend, id, content, children }: Part): Element[] {
  const [text, marks] = [content[1] as string | undefined, marksByIndex(backend, id)];
  const elements: Element[] = [];
  for (let index = 0; index < marks.length;) {
    const item = children.get(index) ?? String.fromCodePoint(text?.codePointAt(index) as number);
    const width = typeof item === "string" ? item.length : 1;
    elements.push({ index, width, content: item, marks: marks[index] as Marks });
    index += width;
  }
  return elements;
}

/** Finds the ids of elements, which are the same in all versions of a document. */
export class ElementIds {
  readonly #latest: Backend;
  /** By the operation that has replaced the value of a list's element. Automerge has cursors only for texts. */
  #replaced: Map<string, string> | undefined;

  constructor(latest: Backend) {
    this.#latest = latest;
  }

  elementsOf(part: Part | undefined): Map<string, Element> {
    if (part === undefined) return new Map();
    const idOf = ({ index, content }: Element): string =>
      part.type === "text" ? part.backend.getCursor(part.id, index) : this.#inList((content as Part).id);
    return new Map(elementsOf(part).map((element) => [idOf(element), element]));
  }

  #inList(operation: string): string {
    if (this.#replaced === undefined) {
      this.#replaced = new Map();
      for (const change of this.#latest.getChanges([])) {
        const { actor, startOp, ops } = A.decodeChange(change);
        for (const [index, { elemId, insert }] of (ops as { elemId?: string; insert?: boolean }[]).entries())
          if (elemId !== undefined && insert !== true) this.#replaced.set(`${startOp + index}@${actor}`, elemId);
      }
    }
    return this.#replaced.get(operation) ?? operation;
  }
}
