// Converts a state in columns to version 1; `transcoder.ts` has the format.
import { CLOCK_STEPS_PER_MS } from "../clock.ts";
import { malformed } from "../codec.ts";
import { formatId } from "../kernel/unique-id.ts";
import { ANCHOR, MOVED, SPAN_LENGTH, positionIn } from "../list/list-format.ts";
import { writeValue } from "../value.ts";
import { ColumnReader } from "./column.ts";
import {
  EXPANSION_MAX,
  FIELD,
  FORM,
  KINDS,
  type LastWrite,
  NAMES_MAX,
  POSITION_FIELD,
  POSITION_TAG,
  SHORT_STRING_TAG,
  SIZED_TAGS,
  SPAN,
  Transcoder,
  VALUE_PREFIXES,
  VERSION_PLAIN,
  expectedStep,
  msOf,
} from "./transcoder.ts";
import { KEY_BYTES_MAX } from "../kernel/store.ts";

interface KnownSpan {
  readonly id: string;
  /** Of its last element. */
  number: number;
}

/** Throws `MALFORMED`. */
export class Unpacker extends Transcoder<ColumnReader> {
  readonly #columnCount = this.input.count();
  readonly #bytesMax: number;
  readonly #spans: KnownSpan[] = [];
  readonly #names: string[] = [];

  constructor(packed: Uint8Array) {
    super(packed, VERSION_PLAIN);
    this.#bytesMax = EXPANSION_MAX * packed.length;
  }

  protected override get progress(): number {
    return this.output.length;
  }

  protected override newColumn(): ColumnReader {
    return new ColumnReader(this.input.bytes());
  }

  protected override number(field: number): number {
    if (this.output.length > this.#bytesMax) throw malformed("a state in columns holds too much for its length");
    return this.#write(this.column(field).uint());
  }

  protected override seq(last: LastWrite): number {
    return this.#write(last.seq + this.column(FIELD.seq).int());
  }

  protected override time(last: LastWrite, seq: number): number {
    const ms = msOf(last.time) + this.column(FIELD.ms).int();
    const time = ms * CLOCK_STEPS_PER_MS + (expectedStep(last, seq, ms) + this.column(FIELD.step).int());
    this.#write(time - this.baseTime);
    return time;
  }

  #write(number: number): number {
    if (number < 0 || number > Number.MAX_SAFE_INTEGER) throw malformed("a number in a column is out of range");
    this.output.uint(number);
    return number;
  }

  protected override child(): number {
    const symbol = this.column(FIELD.symbol).uint();
    this.enter(symbol);
    this.output.string(this.#key(Math.floor(symbol / KINDS)));
    this.output.byte(symbol % KINDS);
    return symbol % KINDS;
  }

  #key(form: number): string {
    if (form === FORM.element) return this.#position(FIELD.key, true);
    if (form === FORM.moved) return MOVED + this.#position(FIELD.key, false);
    if (form === FORM.anchor) return ANCHOR + this.#span(FIELD.key).id;
    const key = form < FORM.known ? this.#text() : this.#names[form - FORM.known];
    if (key === undefined) throw malformed("a key refers to an unknown name");
    if (form === FORM.name && this.#names.push(key) > NAMES_MAX) throw malformed("a state has too many names");
    return key;
  }

  #text(): string {
    const { bytes } = this.column(FIELD.text);
    return bytes.stringOf(bytes.uintMax(KEY_BYTES_MAX, "the length of a key"));
  }

  protected override value(): void {
    const header = this.column(FIELD.tag).uint();
    const prefix = header < POSITION_TAG ? undefined : VALUE_PREFIXES[header - POSITION_TAG];
    if (prefix !== undefined) return writeValue(this.output, prefix + this.#position(FIELD.value, false));
    const tag = header % 256;
    const length = tag >= SHORT_STRING_TAG ? tag - SHORT_STRING_TAG : (header - tag) / 256;
    this.output.byte(tag);
    if (SIZED_TAGS.includes(tag)) this.output.uint(length);
    this.output.raw(this.column(FIELD.text).bytes.raw(length));
  }

  #position(field: number, isElement: boolean): string {
    const span = this.#span(field);
    const number = span.number + this.column(field + POSITION_FIELD.number).int();
    if (number < 0 || number >= SPAN_LENGTH) throw malformed("a position is outside its span");
    if (isElement) span.number = number;
    return positionIn(span.id, number);
  }

  #span(field: number): KnownSpan {
    const code = this.column(field + POSITION_FIELD.span).uint();
    if (code < SPAN.known)
      this.#spans.push({ id: code === SPAN.text ? this.#text() : this.#madeId(field), number: -1 });
    const span = this.#spans.at(-1 - Math.max(0, code - SPAN.known));
    if (span === undefined) throw malformed("a position refers to an unknown span");
    return span;
  }

  #madeId(field: number): string {
    const last = this.actor(this.column(field + POSITION_FIELD.actor).uint());
    const seq = last.seq + this.column(field + POSITION_FIELD.seq).int();
    return formatId(last.prefix, seq, this.column(field + POSITION_FIELD.index).uint());
  }

  protected override finish(): void {
    if (this.columns.length !== this.#columnCount) throw malformed("a state has the wrong number of columns");
    for (const column of this.columns) column.done();
    this.input.bytes();
    this.input.done();
  }
}
