/** Throws `TypeError` if `given` is not an object, or has an unknown name. This package cannot import the storage package's check. */
export function checkNames(owner: string, given: unknown, names: readonly string[]): void {
  if (typeof given !== "object" || given === null) throw new TypeError(`the options of ${owner} must be an object`);
  const stray = Object.keys(given).find((name) => !names.includes(name));
  if (stray !== undefined) throw new TypeError(`${owner} has no option ${stray}; there are ${names.join(", ")}`);
}
