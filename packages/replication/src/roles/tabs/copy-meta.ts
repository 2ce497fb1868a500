import type { GroupMeta } from "@coppice/storage";

/** By name, for what is stored decodes some of these only when they are read. */
export function copyMeta({ id, type, epoch, vector, frontier, time, digest }: GroupMeta): GroupMeta {
  return { id, type, epoch, vector: vector.clone(), frontier: [...frontier], time, digest };
}
