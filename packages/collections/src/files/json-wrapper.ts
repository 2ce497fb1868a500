// Finds the array of rows within an object, as in {"data": […]}, without holding its text.

/** Bounds what is noted of a file with very many members, or very long names. */
const NOTED_MAX = 1000;

/** Follows the members of one object, and of the objects within it, through a text that comes in parts. */
export class JsonWrapper {
  /** The names of its own members. */
  readonly names: Set<string> = new Set();
  /** The first character within each array, by its path, such as `result.items`. */
  readonly arrays: Map<string, string> = new Map();
  /** `followed`: there is more text after the object. */
  state: "open" | "closed" | "followed" = "open";
  readonly #wanted: string | undefined;
  readonly #path: string[] = [];
  #depth = 0;
  #array: { readonly path: string; readonly depth: number; isNoted: boolean } | undefined;
  #string = "";
  #isInString = false;
  #isEscaped = false;

  constructor(wanted?: string) {
    this.#wanted = wanted;
  }

  /** The paths of the arrays that begin with an object. */
  get candidates(): string[] {
    return [...this.arrays].flatMap(([path, first]) => (first === "{" ? path : []));
  }

  /** The array that plainly has the rows. An empty one could empty a table, so it must be `data`. */
  get evident(): string | undefined {
    const [{ candidates }, data] = [this, this.arrays.get("data")];
    if (data === "{" || (data === "]" && candidates.length === 0)) return "data";
    const [only = ""] = candidates;
    // The response of a failed request has an array of objects too.
    const isBesideRows = /(?:^|\.)errors?(?:$|\.)/i.test(only) || (this.names.has("data") && !only.startsWith("data."));
    return candidates.length === 1 && !isBesideRows ? only : undefined;
  }

  /** Returns the text of the wanted array, and all line ends, so that rows keep their line numbers. */
  read(part: string): string {
    let [kept, from] = ["", 0];
    for (let at = 0; at < part.length && this.state !== "followed"; at++) {
      const [char, before] = [part.charAt(at), this.#array];
      this.#take(char);
      const array = before ?? this.#array;
      if ((array !== undefined && array.path === this.#wanted) || char === "\n" || char === "\r") continue;
      kept += part.slice(from, at);
      from = at + 1;
    }
    return this.state === "followed" ? kept : kept + part.slice(from);
  }

  #take(char: string): void {
    const array = this.#array;
    if (this.#isInString) {
      this.#isInString = this.#isEscaped || char !== '"';
      this.#isEscaped = !this.#isEscaped && char === "\\";
      if (array === undefined && this.#string.length < NOTED_MAX) this.#string += char;
      return;
    }
    if (char <= " ") return;
    if (array?.isNoted === false) {
      if (this.arrays.size < NOTED_MAX || array.path === this.#wanted) this.arrays.set(array.path, char);
      array.isNoted = true;
    }
    if (this.state !== "open") this.state = "followed";
    else if (char === '"') [this.#isInString, this.#string] = [true, char];
    else if (char === ":" && array === undefined) this.#name();
    else if (char === "{" || char === "[") {
      const depth = this.#depth++;
      if (char === "[") this.#array ??= { path: this.#path.slice(0, depth).join("."), depth, isNoted: false };
    } else if (char === "}" || char === "]") {
      if (--this.#depth === array?.depth) this.#array = undefined;
      if (this.#depth <= 0) this.state = "closed";
    }
  }

  #name(): void {
    let name = this.#string;
    try {
      name = JSON.parse(name) as string;
    } catch {
      // It is cut off or broken, and matches no path.
    }
    if (this.#depth < NOTED_MAX) this.#path[this.#depth - 1] = name;
    if (this.#depth === 1 && this.names.size < NOTED_MAX) this.names.add(name);
  }
}
