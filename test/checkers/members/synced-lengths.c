// A library for LD_PRELOAD. After each sync, it appends a line to the file SYNCED_LENGTHS: the bytes that the sync covered, and the path.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static int record(const char *call, int fd) {
  // A write that another thread makes during the sync is not covered.
  struct stat before;
  if (fstat(fd, &before) != 0 || ((int (*)(int))dlsym(RTLD_NEXT, call))(fd) != 0) return -1;
  char name[32], path[PATH_MAX];
  snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
  int length = readlink(name, path, sizeof path);
  int lines = open(getenv("SYNCED_LENGTHS"), O_WRONLY | O_APPEND);
  if (length < 0 || lines < 0 || dprintf(lines, "%lld %.*s\n", (long long)before.st_size, length, path) < 0) abort();
  return close(lines);
}

int fsync(int fd) { return record("fsync", fd); }
int fdatasync(int fd) { return record("fdatasync", fd); }
