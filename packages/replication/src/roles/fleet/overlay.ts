/** Returns `base` with the members of `own` in place of its own. A copy would lose inherited and private members. */
export function overlay<Base extends object>(base: Base, own: Partial<Base>): Base {
  const target = Object(base) as Base;
  // A proxy cannot replace the members of a frozen object.
  return new Proxy(Object.isFrozen(target) ? { ...target } : target, {
    get(_, name) {
      const member: unknown = Reflect.get(own, name) ?? Reflect.get(target, name);
      return typeof member === "function" ? (member.bind(target) as unknown) : member;
    },
  });
}
