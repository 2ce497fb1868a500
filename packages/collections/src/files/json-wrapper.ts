// Finds the array of rows within an object, as in {"data": […]}, without holding its text.

/** Bounds what is noted of a file with very many members, or very long names. */
const NOTED_MAX = 1000;

/** The names under which web services report an error, such as `errors`, `error_code` or `hasError`. */
const ERROR =
  /(?:^|\.)(?:has_?|is_?)?(?:err|errors?|fault|exception)_?(?:code|messages?|msg|description|details?)?(?:$|\.)/i;

/** Whether a member that is neither an object nor an array, with its value as JSON, says that a request has failed. */
function isFailure(path: string, json: string): boolean {
  const name = path.slice(path.lastIndexOf(".") + 1);
  if (ERROR.test(path)) return !/^"?(?:|null|false|0|none|ok|success)"?$/i.test(json);
  if (/^(?:ok|(?:is_?)?success(?:ful)?)$/i.test(name)) return /^"?(?:false|0)"?$/i.test(json);
  return /^(?:status|status_?code|code|result)$/i.test(name) && /^"?(?:[45]\d\d"?$|err|fail)/i.test(json);
}

/** Follows the members of one object, and of the objects within it, through a text that comes in parts. */
export class JsonWrapper {
  /** The names of its own members. */
  readonly names: Set<string> = new Set();
  /** The first character within each array, by its path, such as `result.items`. */
  readonly arrays: Map<string, string> = new Map();
  /** `followed`: there is more text after the object. */
  state: "open" | "closed" | "followed" = "open";
  /** The first member that reports an error. */
  #failure: string | undefined;
  /** The first `message` that does not report a success. */
  #message: string | undefined;
  /** The text of the present member's value, until that proves to be an object or an array. */
  #value: string | undefined;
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

  /** The paths of the arrays that could hold rows: those that begin with an object or an array, or are empty. */
  get possible(): string[] {
    return [...this.arrays].flatMap(([path, first]) => ("{[]".includes(first) && !ERROR.test(path) ? path : []));
  }

  /** Why the rows must not be taken from the first possible array. Undefined if they may. */
  objection(allowEmpty: boolean): string | undefined {
    const [only = "", other] = this.possible;
    const first = this.arrays.get(only);
    const isAllowedEmpty = allowEmpty && first === "]";
    // Rows beside an error may be a part of all. A service that has put rows into `data` may describe its success in any words.
    const failure = this.#failure ?? (this.arrays.get("data") === "{" ? undefined : this.#message);
    if (failure !== undefined && !isAllowedEmpty) return `may report an error in ${JSON.stringify(failure)}`;
    if (other !== undefined || this.arrays.size >= NOTED_MAX) return "has several arrays";
    if (this.names.has("data") && !/^data(?:\.|$)/.test(only)) return 'has no array of objects in "data"';
    // An object with another empty array may be a row that lacks its key.
    const isEmpty = isAllowedEmpty || (first === "]" && only === "data");
    return first === "{" || isEmpty ? undefined : "has no array with an object";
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
      if (char !== "]" && ERROR.test(array.path)) this.#failure ??= array.path;
      array.isNoted = true;
    }
    if (this.#value !== undefined) this.#takeValue(char, this.#value);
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

  /** Takes a character after a colon, outside a string. */
  #takeValue(char: string, text: string): void {
    this.#value = "{[,}".includes(char) ? undefined : text.slice(0, NOTED_MAX) + char;
    if (char !== "," && char !== "}") return;
    const path = this.#path.slice(0, this.#depth).join(".").slice(0, NOTED_MAX);
    const json = text === '"' ? this.#string : text;
    if (isFailure(path, json)) this.#failure ??= path;
    if (/^(?:message|msg|detail)$/i.test(path) && !/^(?:null|"")$|^"(?:ok\b|success)/i.test(json))
      this.#message ??= path;
  }

  #name(): void {
    this.#value = "";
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
