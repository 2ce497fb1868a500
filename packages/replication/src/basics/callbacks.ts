/** Calls a user's function. What it throws, or its promise rejects with, is passed to `failed` and not thrown. */
export function callBack(fn: () => unknown, failed: (error: unknown) => void): void {
  try {
    const result = fn();
    if (result instanceof Promise) result.catch(failed);
  } catch (error) {
    failed(error);
  }
}
