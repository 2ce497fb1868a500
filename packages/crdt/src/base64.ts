/** A call takes only so many arguments. */
const CHARS_MAX = 8192;

/** @internal For the other packages of this project. */
export function toBase64(bytes: Uint8Array): string {
  let text = "";
  for (let at = 0; at < bytes.length; at += CHARS_MAX) {
    // A view of a short array allocates a buffer, and a spread iterates.
    const part = bytes.length > CHARS_MAX ? bytes.subarray(at, at + CHARS_MAX) : bytes;
    text += Reflect.apply(String.fromCharCode, undefined, part) as string;
  }
  return btoa(text);
}

/**
 * Throws a `DOMException` for what is no Base64.
 *
 * @internal For the other packages of this project.
 */
export function fromBase64(base64: string): Uint8Array {
  const text = atob(base64);
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
  return bytes;
}
