import { expect, test } from "vitest";
import { checkNames } from "./option-names.ts";

test.each(["TLS", "Tls", "tsl"])("%s gets a hint at tls", (name) => {
  expect(() => checkNames("start", { [name]: {} }, ["port", "tls"])).toThrow(`no option ${name}; did you mean tls?`);
});

test("a name that resembles none gets the list of names", () => {
  expect(() => checkNames("start", { dryRun: true }, { port: true, tls: true })).toThrow("there are port, tls");
});

test("a signal in the wrong form throws", () => {
  const controller = new AbortController();
  for (const given of [controller.signal, { signal: controller }, { signal: true }])
    expect(() => checkNames("start", given, ["signal"])).toThrow(
      "start takes a signal as { signal: controller.signal }",
    );
  for (const given of [controller, { signal: controller.signal }, { signal: undefined }])
    expect(() => checkNames("start", given, ["signal"])).not.toThrow();
});
