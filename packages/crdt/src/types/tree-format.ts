// The registers of a tree's node. A rebase needs them without the type.
export const PARENT = "p";
export const VALUE = "v";
