// Replaces `keeper.ts` in browsers: a page keeps no history.
export function openHistory(): undefined {
  return undefined;
}
