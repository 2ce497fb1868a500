export function isReal(file: string): boolean;
export function isInGate(file: string): boolean;
export function isExplored(file: string, source: string): boolean;
