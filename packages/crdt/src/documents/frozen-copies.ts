// The frozen objects in the value of a document.

export type Fields = Readonly<Record<string, unknown>>;

/** An object with the keys in this order, and the item at the same index for each. */
export function frozenRecord(keys: readonly string[], items: readonly unknown[]): Fields {
  const record: Record<string, unknown> = {};
  for (let index = 0; index < keys.length; index++) {
    const [key, value] = [keys[index] as string, items[index]];
    // An assignment would set the prototype.
    if (key === "__proto__") Object.defineProperty(record, key, { value, enumerable: true });
    else record[key] = value;
  }
  return Object.freeze(record);
}
