/**
 * The tests of each release that are expected to fail against the checkout, as `{ file, test, reason }`. A run prints a failure as
 * `file > test`. The reason says why no program breaks, such as a corrected result, a reworded message or an internal member.
 * `mayPass` marks a test whose outcome depends on the speed of the machine.
 */
export const DIFFERENCES = {
  "0.4.0": [
    ...[
      "plain",
      "with a default",
      "with a fallback",
      "behind a string",
      "before a transform",
      "behind a function for other cells",
      "in a union",
      "in a list",
      "of Zod 3",
      "of Zod 3 in a list",
      "of Valibot",
      "of an unknown library",
    ].map((name) => ({
      file: "packages/collections/src/files/declared-coercion.test.ts",
      test: `a coercion ${name} > needs the decimal mark`,
      reason: "a corrected refusal: 1.5 has one reading whatever the option decimal is, and 0.3.0 stored it",
    })),
    {
      file: "test/daemon/invite.test.ts",
      test: "whom an invite lets in, every member admits, and whom one member forgets, none",
      reason: "a corrected result: a removed daemon acknowledged writes that reached nobody, and now refuses them",
    },
    {
      file: "packages/server/src/doctor/group-faults.test.ts",
      test: "the diagnosis names a group with lost records",
      reason: "a corrected result: lost data is an error, so that the doctor does not succeed after a loss",
    },
    {
      file: "packages/server/src/exports.test.ts",
      test: "one import of coppice has everything of the packages below",
      reason: "it lists the names that were marked @internal at the release, and the packages have gained more",
    },
    {
      file: "packages/replication/src/client/transfers.test.ts",
      test: "a large write from a client > lets a write of another group pass",
      reason:
        "the large write has its level from decide, so passing could get it refused; the small write arrives after it",
    },
    {
      file: "packages/replication/src/client/transfers.test.ts",
      test: "a large write between members > lets a write of another group pass",
      reason: "a write passes only after half a second, and the test stops the line before that; both writes arrive",
      mayPass: true,
    },
  ],
};
