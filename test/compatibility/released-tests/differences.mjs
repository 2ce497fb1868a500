/**
 * The tests of each release that are expected to fail against the checkout, as `{ file, test, reason }`. A run prints a failure as
 * `file > test`. The reason says why no program breaks, such as a corrected result, a reworded message or an internal member.
 * `mayPass` marks a test whose outcome depends on the speed of the machine, or on the right to mount.
 */
export const DIFFERENCES = {
  "0.5.0": [
    {
      file: "packages/storage/src/backends/full-disk.test.ts",
      test: "a full disk: level > an open backend fails with FULL, reads on, and writes on once there is space; a crash loses nothing",
      reason: "The message names the space that the logs need, instead of a fixed amount.",
      mayPass: true,
    },
    {
      file: "packages/storage/src/backends/full-disk.test.ts",
      test: "LevelDB whose log is larger than its buffer says how much space it needs to open",
      reason: "The message names a smaller amount, which suffices.",
      mayPass: true,
    },
    {
      file: "packages/collections/src/files/file-layouts.test.ts",
      test: String.raw`an array within an object > is read: {"note": "\"[{", "links": [{}], "data": [{"id":"a","v":1.5},{"id":"b","v":2.5}], "next": {"data": [1]}}`,
      reason: "The release guessed which of several arrays has the rows. The error names the option arrayAt.",
    },
    {
      file: "packages/collections/src/files/file-layouts.test.ts",
      test: 'an array within an object > does not empty a table if row skips its object: {"data": null, "errors": [{"id":"a","v":1.5},{"id":"b","v":2.5}]}',
      reason: "The file is still refused, with another message.",
    },
    {
      file: "packages/replication/src/node/closing.test.ts",
      test: "closing a node > ends a deletion that the storage does not take, and closes the storage",
      reason:
        "The deletion rejects with STORAGE_FAILED once its commit fails, as documented, and does not wait until the node closes.",
    },
    {
      file: "packages/replication/src/member/replays.test.ts",
      test: "replays wait for the start, but a caller does not wait for them",
      reason:
        "With the internal option replaysAfter, a group that awaits its replay is loading, where the release called it stored.",
    },
    {
      file: "test/daemon/bad-input.test.ts",
      test: "on a full disk the node lives, is not ready, and refuses writes; with space it goes on",
      reason: "A small write that replaces the value that did not fit is stored, where the release refused it.",
      mayPass: true,
    },
    {
      file: "packages/server/src/attachments/attachments.test.ts",
      test: "clients > a user without the level delete gives up a refused file, which another user's device then deletes",
      reason: "A refused file counts once in setAside, where the release counted its groups.",
    },
    {
      file: "test/client-writes/set-aside-lists.deep.test.ts",
      test: "lists the keys of an encrypted table only to a reader that can decrypt it",
      reason: "A set-aside write has the additional field code.",
    },
    {
      file: "packages/server/src/http-client/http-client.test.ts",
      test: "a write is repeated where it may have been applied, and goes elsewhere where it was not",
      reason: "The client leaves a draining node one write sooner. Each write still counts once.",
    },
    {
      file: "packages/server/src/http-client/sender.test.ts",
      test: "a batch that was not sent goes to the next node, as do the calls after a drain has begun",
      reason: "The client leaves a draining node one batch sooner. Each write still counts once.",
    },
    {
      file: "packages/server/src/http-client/sender.test.ts",
      test: "a server without the route is asked for it once (0)",
      reason: "The test makes an unknown route by appending to the URL, which now ends with a query.",
    },
  ],
};
