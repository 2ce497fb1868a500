/**
 * The tests of each release that are expected to fail against the checkout, as `{ file, test, reason }`. A run prints a failure as
 * `file > test`. The reason says why no program breaks, such as a corrected result, a reworded message or an internal member.
 * `mayPass` marks a test whose outcome depends on the speed of the machine.
 */
export const DIFFERENCES = {
  "0.5.0": [],
};
