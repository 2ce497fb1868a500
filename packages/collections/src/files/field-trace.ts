/**
 * Follows one field through the source of the option `row`, for a cell that is either filled or empty. Only common idioms are
 * understood. All other code must leave the field, the cell and the row that has the field alone, or the outcome is in doubt.
 */
import { type FunctionSource, wordOf } from "./function-source.ts";

/** Whether the returned row has the cell's value in the field; undefined in any doubt. */
type Outcome = boolean | undefined;

const FUNCTION = /^(?:(?<bare>\w+)=>|(?:function )?\w*(?<list>\(\d+\))(?:=>)?)(?<body>.+)$/;
const BRANCH = String.raw`(?!if\()[^;]+`;
const STATEMENT = new RegExp(String.raw`if\(\d+\)${BRANCH}(?:;else ?${BRANCH})?|[^;]+`, "g");
const IF = new RegExp(String.raw`^if(\(\d+\))(${BRANCH})(?:;else ?(${BRANCH}))?$`);
const CHOICE = /^([^?]+)\?([^?:]+):(.+)$/;
const NOTHING = /^(?:undefined|void 0)$/;
const RETURNS_ROW = /\breturn\b(?! ?(?:undefined|void 0)?(?:[;}]|$))/;
/** What compilers make of an object with spreads. */
const MERGE = /^(?:Object\.assign|__assign|__spreadValues|__spreadProps|_objectSpread)\(\d+\)$/;

// In these patterns, @ is the cell.
const EMPTY = '(?:""|null|undefined|void 0)';
const IS_FILLED = new RegExp(String.raw`^(?:@|Boolean\(@\)|@\.length(?:>0|!==?0)?|@!==?${EMPTY}|${EMPTY}!==?@)$`);
const IS_EMPTY = new RegExp(String.raw`^(?:@\.length===?0|@===?${EMPTY}|${EMPTY}===?@)$`);
/** The parts of a value that depends on nothing but the cell. A function of the program might read the stored row. */
const CONVERSION =
  /^\+|\b(?:Number|BigInt|String|parseFloat|parseInt|JSON|Math|new Date|\d\w*)\b|\.\w+|"\w*"|===?|[@(),*/]/g;

/** Whether a function returns a field exactly if a column's cell is filled, and with a value made of that cell alone. */
export function followsCell(source: FunctionSource, field: string, column: string): boolean {
  const outcome = (isFilled: boolean): Outcome => new Trace(source, wordOf(field), wordOf(column), isFilled).run();
  return outcome(true) === true && outcome(false) === false;
}

class Trace {
  readonly #source: FunctionSource;
  readonly #field: string;
  readonly #column: string;
  readonly #isFilled: boolean;
  /** The name of the parameter, unless it is destructured. */
  #line: string | undefined;
  /** The variables that hold the cell. */
  readonly #aliases: string[] = [];
  /** The variable whose object has got the field. */
  #holder: string | undefined;

  constructor(source: FunctionSource, field: string, column: string, isFilled: boolean) {
    this.#source = source;
    this.#field = field;
    this.#column = column;
    this.#isFilled = isFilled;
  }

  run(): Outcome {
    const { bare, list = "", body = "" } = FUNCTION.exec(this.#source.text)?.groups ?? {};
    const [parameter = ""] = (bare ?? this.#source.inside(list)).split(",");
    if (/^\w+$/.test(parameter)) this.#line = parameter;
    else if (!this.#destructure(parameter)) return undefined;
    const pending = isBraced(body) ? this.#statements(body) : [`return ${body}`];
    for (let next = pending.shift(); next !== undefined; next = pending.shift()) {
      const returned = /^return\b ?([^,]*)$/.exec(next)?.[1];
      if (returned !== undefined) return this.#returned(returned);
      const steps = this.#step(next, pending.length === 0);
      if (steps === undefined) return undefined;
      pending.unshift(...steps);
    }
    return undefined;
  }

  #statements(block: string): string[] {
    return (isBraced(block) ? this.#source.inside(block) : block).match(STATEMENT) ?? [];
  }

  /** Takes one statement. Returns the simpler ones that it stands for, or undefined in doubt. */
  #step(statement: string, isLast: boolean): string[] | undefined {
    const [, condition, then = "", otherwise = ""] = IF.exec(statement) ?? [];
    if (condition !== undefined) {
      // The other lines are skipped.
      const isFilter = isLast && otherwise === "" && this.#isInert(condition);
      const holds = isFilter || this.#test(condition);
      if (holds !== undefined) return this.#statements(holds ? then : otherwise);
    }
    if (/^(?:if|else|for|while|do)\b/.test(statement)) return this.#isInert(statement) ? [] : undefined;
    if (isParenthesized(statement)) return [this.#source.inside(statement)];
    const [, keyword, first = "", rest] = /^(return\b ?)?([^,]+),(.+)$/.exec(statement) ?? [];
    if (rest !== undefined) return [first, keyword === undefined ? rest : `return ${rest}`];
    const guarded = this.#guarded(statement);
    if (guarded !== undefined) return guarded;
    return this.#assign(statement.replace(/^(?:const|let|var)\b ?/, "")) || this.#isInert(statement) ? [] : undefined;
  }

  /** Whether a statement is an assignment whose effect is now noted. */
  #assign(statement: string): boolean {
    const [, target = "", value = ""] = /^(\w+(?:\.\w+)?|\{\d+\})=(?![=>])(.+)$/.exec(statement) ?? [];
    const [name = "", property] = target.split(".");
    if (isBraced(target)) return value === this.#line && this.#destructure(target);
    if (name === "" || name === this.#line || this.#aliases.includes(name)) return false;
    if (property !== undefined) return property === this.#field && this.#isCell(value) && this.#hold(name);
    if (name !== this.#holder && this.#withCell(value) === "@") return this.#aliases.push(name) > 0;
    const isSet = this.#object(value);
    return isSet === true ? this.#hold(name) : isSet === false && name !== this.#holder;
  }

  /** Returns false for a second variable, through which the field could be removed unnoticed. */
  #hold(name: string): boolean {
    return (this.#holder ??= name) === name;
  }

  /** Notes the variable to which a pattern binds the cell. Returns false if it is no object pattern. */
  #destructure(pattern: string): boolean {
    if (!isBraced(pattern)) return false;
    for (const part of this.#source.inside(pattern).split(",")) {
      const [, key, alias] = /^"?(\w+)"?(?::(\w+))?(?:="")?$/.exec(part) ?? [];
      if (key === this.#column) this.#aliases.push(alias ?? key);
    }
    return true;
  }

  /** A line for which the function returns nothing is skipped, so only the other branch of such a choice counts. */
  #returned(text: string): Outcome {
    const [, condition = "", ...branches] = CHOICE.exec(text) ?? [];
    const [row, other] = branches.filter((branch) => !NOTHING.test(branch));
    return this.#object(row !== undefined && other === undefined && this.#isInert(condition) ? row : text);
  }

  /** Follows an expression whose value is the row, or is spread into it. */
  #object(text: string): Outcome {
    if (text === this.#holder) return true;
    if (isParenthesized(text) && !this.#source.inside(text).includes(","))
      return this.#object(this.#source.inside(text));
    if (isBraced(text)) return this.#merged(this.#source.inside(text).split(","));
    if (MERGE.test(text)) return this.#merged(`...${this.#source.inside(text)}`.replaceAll(",", ",...").split(","));
    const [, condition, then = "", otherwise = ""] = CHOICE.exec(text) ?? [];
    const holds = condition === undefined ? undefined : this.#test(condition);
    if (holds !== undefined) return this.#object(holds ? then : otherwise);
    const guarded = this.#guarded(text);
    if (guarded !== undefined) return this.#object(guarded.join());
    return this.#isInert(text) ? false : undefined;
  }

  #merged(parts: readonly string[]): Outcome {
    const outcomes = parts.map((part): Outcome => {
      if (part.startsWith("...")) return this.#object(part.slice(3));
      const [, key, value = part] = /^"?(\w+)"?(?::(.+))?$/.exec(part) ?? [];
      if (key === this.#field) return this.#isCell(value) || undefined;
      return this.#isInert(part) ? false : undefined;
    });
    return outcomes.includes(undefined) ? undefined : outcomes.includes(true);
  }

  /** What `test && operand` or `test || operand` evaluates: the operand, or nothing. Undefined for another expression. */
  #guarded(text: string): string[] | undefined {
    const [, condition, operator, operand = ""] = /^([^&|]+)(&&|\|\|)([({]\d+[)}])$/.exec(text) ?? [];
    const holds = condition === undefined ? undefined : this.#test(condition);
    if (holds === undefined) return undefined;
    return holds === (operator === "&&") ? [operand] : [];
  }

  /** The result of a plain test of the cell; undefined for any other condition. */
  #test(condition: string): boolean | undefined {
    if (isParenthesized(condition)) return this.#test(this.#source.inside(condition));
    if (/^![^=>]+$/.test(condition)) {
      const negated = this.#test(condition.slice(1));
      return negated === undefined ? undefined : !negated;
    }
    const text = this.#withCell(condition);
    if (IS_FILLED.test(text)) return this.#isFilled;
    return IS_EMPTY.test(text) ? !this.#isFilled : undefined;
  }

  #isCell(value: string): boolean {
    const text = this.#withCell(value);
    return text.includes("@") && text.replaceAll(CONVERSION, "") === "";
  }

  /** An expression with @ in place of the cell, which may be trimmed. */
  #withCell(text: string): string {
    const names = [String.raw`${this.#line ?? "@"}\.${this.#column}`, ...this.#aliases];
    return this.#source
      .unfolded(text)
      .replaceAll(new RegExp(String.raw`(?<![\w."])(?:${names.join("|")})\b`, "g"), "@")
      .replaceAll(/(?<![\w.])String\(@\)/g, "@")
      .replaceAll("@.trim()", "@");
  }

  /** Whether code neither returns a row, nor names the field or the cell, nor may change the line or the holder. */
  #isInert(text: string): boolean {
    const uses = [String.raw`(?:delete|${[this.#field, this.#column, ...this.#aliases].join("|")})\b`];
    if (this.#line !== undefined) uses.push(String.raw`${this.#line}(?:\[.*\])?[|&?+]*=(?![=>])`);
    if (this.#holder !== undefined) uses.push(String.raw`${this.#holder}\b(?!\.)`);
    const code = this.#source.unfolded(text);
    return !RETURNS_ROW.test(code) && !new RegExp(String.raw`\b(?:${uses.join("|")})`).test(code);
  }
}

function isBraced(text: string): boolean {
  return /^\{\d+\}$/.test(text);
}

function isParenthesized(text: string): boolean {
  return /^\(\d+\)$/.test(text);
}
