/** The pnpm that everything here is installed with, as arguments of `npx`. */
export const pnpm = ["--yes", "--prefer-offline", "pnpm@12.31.0"];
