// Replaces `accounts.ts` in browsers: a page that serves clients keeps no budgets.
export function openAccounts(): undefined {
  return undefined;
}
