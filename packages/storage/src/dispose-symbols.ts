/**
 * Defines `Symbol.dispose` and `Symbol.asyncDispose` where the browser lacks them (Safari, and Firefox before 141).
 * Every browser module that uses one of them, or a `using` declaration, imports this module: TypeScript compiles `using`
 * to code that throws without the symbols. Bundlers fall back to the same registered symbols.
 *
 * This module is named in `sideEffects` of `package.json`, because bundlers would otherwise drop it.
 */
for (const name of ["dispose", "asyncDispose"]) {
  // Writable, so that an application's own polyfill can still assign it.
  if (!(name in Symbol)) Object.assign(Symbol, { [name]: Symbol.for(`Symbol.${name}`) });
}
