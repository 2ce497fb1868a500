export function pack(folder: string, into: string): string;
export function stage(into: string): Promise<string>;
export function faultsOf(folder: string, files: readonly string[]): string[];
