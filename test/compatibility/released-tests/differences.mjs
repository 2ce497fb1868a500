/**
 * The tests of each release that are expected to fail against the checkout, as `{ file, test, reason }`. A run prints a failure as
 * `file > test`. The reason says why no program breaks, such as a corrected result, a reworded message or an internal member.
 */
export const DIFFERENCES = {
  "0.3.0": [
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
