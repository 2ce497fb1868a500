/**
 * The tests of each release that are expected to fail against the checkout, as `{ file, test, reason }`. A run prints a failure as
 * `file > test`. The reason says why no program breaks, such as a corrected result, a reworded message or an internal member.
 */
export const DIFFERENCES = {
  "0.3.0": [
    ...["those in a list, which the schema reads", "piped days"].map((name) => ({
      file: "packages/collections/src/files/cell-values.test.ts",
      test: `cells > are read: ${name}`,
      reason: "a corrected result: the coercion ignored the option decimal or dateOrder",
    })),
    ...[
      "are read: a coerced number that the file leaves open",
      "are read: a coerced day that the file leaves open",
      "are read: other coerced dates",
      "are read: dates as texts with the month first",
      "are read: dates that only count as filled",
      "that become texts keep the month first",
    ].map((name) => ({
      file: "packages/collections/src/files/cell-values.test.ts",
      test: `cells > ${name}`,
      reason: "a guess is reported as a bad line; decimal, dateOrder or trustSchema gives the former value",
    })),
    ...[false, true].map((isStream) => ({
      file: "packages/collections/src/files/late-formats.test.ts",
      test: `as a stream: ${isStream} > the first row and the bad lines if the schema transforms the dates`,
      reason: "a corrected result: 1 March was stored as 3 January",
    })),
    {
      file: "packages/replication/src/websocket/attach.test.ts",
      test: "an upgrade behind a request that is not answered yet ends only its connection",
      reason: "a corrected result: the request handler gets that request, as it does without attach",
    },
    {
      file: "packages/replication/src/node/policies.test.ts",
      test: "another durable backend for a domain of a running node causes a warning, since that node has not listed it",
      reason: "a corrected result: the node now lists that backend, so the warning is gone",
    },
    {
      file: "packages/server/src/exports.test.ts",
      test: "one import of coppice has everything of the packages below",
      reason: "internal members: the storage package has new exports for the server, which the test's list lacks",
    },
  ],
};
