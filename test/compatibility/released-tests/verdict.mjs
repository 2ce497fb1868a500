/** Compares the outcomes of a run with the expected differences. */

/** Returns a text for each reason why the run fails. */
export function findProblems(outcomes, differences) {
  const isSame = (a, b) => a.file === b.file && a.test === b.test;
  const failed = outcomes.filter(({ state }) => state === "failed" || state === "pending");
  const problems = failed
    .filter((outcome) => !differences.some((difference) => isSame(difference, outcome)))
    .map(
      ({ file, test, errors }) => `failed: ${file} > ${test}\n${errors?.map(describe).join("\n") ?? "It did not end."}`,
    );
  for (const difference of differences) {
    const { file, test, reason } = difference;
    if (!reason) problems.push(`listed without a reason: ${file} > ${test}`);
    const ofFile = outcomes.filter((outcome) => outcome.file === file);
    if (
      !difference.mayPass &&
      ofFile.length > 0 &&
      ofFile.every((outcome) => outcome.test !== test || outcome.state === "passed")
    )
      problems.push(`listed, but did not fail: ${file} > ${test}`);
  }
  if (outcomes.every(({ state }) => state === "skipped")) problems.push("no test ran");
  return problems;
}

function describe({ message, stack, diff }) {
  const lines = [stack || message, diff ?? ""].join("\n").trim().split("\n");
  return lines
    .filter((line) => !line.includes("/node_modules/"))
    .slice(0, 40)
    .join("\n");
}
