/** A page keeps no history, so it never reverts a document. See `yjs-revert.ts` and `automerge-revert.ts`. */
export function addRevert(): void {}
