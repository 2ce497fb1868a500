// Replaces `heap-admission.ts` in browsers, which do not report the size of their heap.
export function createAdmission(): undefined {
  return undefined;
}
