// oxlint-disable-next-line no-control-regex -- JSON writes each of these as six characters
const ESCAPED = /[\0-\x07\x0b\x0e-\x1f]/;

/** About how long the text of a JSON form is, without writing it. */
export function jsonBytes(json: unknown): number {
  if (typeof json === "string") return 3 + json.length * (ESCAPED.test(json) ? 6 : 1);
  if (typeof json !== "object" || json === null) return 8;
  // An object takes more memory than text.
  let bytes = 16;
  if (Array.isArray(json)) for (const item of json) bytes += jsonBytes(item);
  else for (const key in json) bytes += jsonBytes(key) + jsonBytes((json as Record<string, unknown>)[key]);
  return bytes;
}
