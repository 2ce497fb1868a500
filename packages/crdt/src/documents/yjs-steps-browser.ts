/** A page serves nobody else, and loads a document at once. See `yjs-steps.ts`. */
export function addSteps(): void {}
