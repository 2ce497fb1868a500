// The side of a `Subprocess` that runs in the child.
import { describeError } from "./command.ts";

/** Functions whose arguments and results are JSON. */
export type Calls<Offered> = { readonly [Name in keyof Offered]: (...args: never[]) => unknown };

export interface Call {
  readonly id: number;
  readonly name: string;
  readonly args: readonly unknown[];
}

export type Answer =
  | { readonly id: number; readonly result: unknown }
  | { readonly id: number; readonly error: string }
  | { readonly notice: string; readonly message: string };

/** Starts a program with the options of its parent, and answers the parent's calls until that is gone. */
export async function serve<Options, Offered extends Calls<Offered>>(
  start: (options: Options) => Promise<Offered>,
): Promise<void> {
  process.on("disconnect", () => process.exit());
  const started = start(JSON.parse(process.argv[2] ?? "{}") as Options);
  process.on("message", ({ id, name, args }: Call) => {
    started
      .then((offered) => offered[name as keyof Offered](...(args as never[])))
      .then(
        (result) => send({ id, result }),
        (error: unknown) => send({ id, error: describeError(error) }),
      );
  });
  await started;
}

/** For `onNotice`. */
export function forwardNotice({ code, message }: { readonly code: string; readonly message: string }): void {
  send({ notice: code, message });
}

function send(answer: Answer): void {
  process.send?.(answer, undefined, undefined, () => undefined);
}
