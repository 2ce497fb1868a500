import type { Cursor } from "../kernel/cursor.ts";
import type { NestableType } from "../kernel/kernel-type.ts";
import { KIND_LWW } from "../kernel/kinds.ts";
import { type LwwRegisterMutator, type LwwRegisterView, lwwRegister } from "./lww-register.ts";
import { type StandardSchema, isStandardSchema, validate } from "./standard-schema.ts";
import { REGISTER_RULES } from "../rebase/registers.ts";
import { kernelType } from "./on-kernel.ts";

/** Changes a register whose values a schema checks. */
export interface ValidatedRegisterMutator<Input, Output> extends LwwRegisterView<Output> {
  /**
   * Stores the schema's output for a value. Throws `INVALID_VALUE`, with the issues as its cause, if the schema refuses
   * the value, and otherwise as `lwwRegister` does.
   */
  set(value: Input): void;
}

/** The result of {@link validatedRegister}. */
export type ValidatedRegister<Input, Output> = NestableType<
  Output | undefined,
  ValidatedRegisterMutator<Input, Output>,
  LwwRegisterView<Output>
>;

class ValidatedRegisterCursor<Input, Output> implements ValidatedRegisterMutator<Input, Output> {
  readonly #register: LwwRegisterMutator<unknown>;
  readonly #schema: StandardSchema<Input, Output>;

  constructor(register: LwwRegisterMutator<unknown>, schema: StandardSchema<Input, Output>) {
    this.#register = register;
    this.#schema = schema;
  }

  get(): Output | undefined {
    return this.#register.get() as Output | undefined;
  }

  set(value: Input): void {
    this.#register.set(validate(this.#schema, value));
  }
}

/**
 * Returns the type of an `lwwRegister` whose local writes a schema validates and may transform. The writes of peers are
 * not validated.
 *
 * @param schema a synchronous Standard Schema, such as one of Zod or Valibot; anything else causes a `TypeError`
 */
export function validatedRegister<Input, Output>(
  schema: StandardSchema<Input, Output>,
): ValidatedRegister<Input, Output> {
  if (!isStandardSchema(schema)) throw new TypeError("not a schema of Standard Schema, version 1");
  const { nesting } = lwwRegister();
  return kernelType<Output | undefined, ValidatedRegisterMutator<Input, Output>, LwwRegisterView<Output>>(
    "lww",
    {
      kind: KIND_LWW,
      bind: (cursor: Cursor) => new ValidatedRegisterCursor(nesting.bind(cursor), schema),
      read: (store) => nesting.read(store) as Output | undefined,
    },
    ["set", "get"],
    REGISTER_RULES,
  );
}
