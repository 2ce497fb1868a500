const REASONS: ReadonlyMap<string, string> = new Map([
  ["EACCES", "is not accessible to this user"],
  ["EEXIST", "is not a directory"],
  ["EIO", "cannot be read or written, because its disk fails: try again, and check the disk"],
  ["EISDIR", "is a directory"],
  ["EMFILE", "cannot be opened, because the process has too many open files: raise its limit (`ulimit -n`)"],
  ["ENOENT", "does not exist"],
  ["ENOSPC", "has no space left on its disk"],
  ["ENOTDIR", "cannot be, as a part of that path is a file"],
  ["EPERM", "is not accessible to this user"],
  ["EROFS", "is on a file system that can only be read"],
]);

/** What the file system said of a path, in words that follow it: `does not exist`. */
export function fileTrouble(error: unknown): string {
  const { code = "", message } = error as NodeJS.ErrnoException;
  return REASONS.get(code) ?? `cannot be used: ${message}`;
}
