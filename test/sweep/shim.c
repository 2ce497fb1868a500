// A library for LD_PRELOAD that counts the calls on files below SWEEP_ROOT, and fails one of them, or all from one on.
// The file SWEEP_CONTROL holds a `struct control`, which `shim.ts` reads and writes. It needs Linux and glibc.
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

// What a call does. Each error concerns the calls of one of these kinds.
enum { ANY = 1, ALLOCATES = 2, OPENS = 4, CHANGES = 8 };
#define WRITES (ALLOCATES | CHANGES)

static struct control {
  int32_t kind;  // 0 while nothing is counted
  int32_t error; // 0 kills the process
  int32_t first, last;
  int32_t count;
  char failed[236]; // the call with the number `first`
} *control;
static const char *root;

#define REAL(name) ({ static void *real; (__typeof__(&name))(real ? real : (real = dlsym(RTLD_NEXT, #name))); })

__attribute__((constructor)) static void start(void) {
  root = getenv("SWEEP_ROOT");
  int fd = REAL(open)(getenv("SWEEP_CONTROL"), O_RDWR);
  control = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (root == NULL || control == MAP_FAILED) abort();
  close(fd);
}

static int is_below_root(const char *path) { return control && path && strncmp(path, root, strlen(root)) == 0; }

static int fails(const char *name, const char *path, int kinds) {
  if (!is_below_root(path) || !(control->kind & (kinds | ANY))) return 0;
  int number = __atomic_add_fetch(&control->count, 1, __ATOMIC_SEQ_CST);
  if (number < control->first || number > control->last) return 0;
  if (number == control->first) snprintf(control->failed, sizeof control->failed, "%s %s", name, path + strlen(root));
  if (control->error == 0) kill(getpid(), SIGKILL);
  errno = control->error ? control->error : EIO;
  return 1;
}

static char *path_of(int fd, char *path) {
  char link[32];
  int former = errno;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, PATH_MAX - 1);
  path[length < 0 ? 0 : length] = 0;
  errno = former;
  return path;
}

static int fails_on(const char *name, int fd, int kinds) {
  char path[PATH_MAX];
  return control && control->kind && fails(name, path_of(fd, path), kinds);
}

#define ON_PATH(type, name, kinds, failure, parameters, ...) \
  type name parameters { return fails(#name, path, kinds) ? failure : REAL(name)(__VA_ARGS__); }
#define ON_FD(type, name, kinds, parameters, ...) \
  type name parameters { return fails_on(#name, fd, kinds) ? -1 : REAL(name)(__VA_ARGS__); }

// Programs that were built for glibc before 2.33 call these instead of `stat`.
int __xstat64(int, const char *, struct stat64 *), __lxstat64(int, const char *, struct stat64 *), __fxstat64(int, int, struct stat64 *);
int __xstat64(int version, const char *path, struct stat64 *to) { return stat64(path, to); }
int __lxstat64(int version, const char *path, struct stat64 *to) { return lstat64(path, to); }
int __fxstat64(int version, int fd, struct stat64 *to) { return fstat64(fd, to); }

typedef int (*filter)(const struct dirent64 *);
typedef int (*order)(const struct dirent64 **, const struct dirent64 **);

ON_PATH(int, access, 0, -1, (const char *path, int mode), path, mode)
ON_PATH(int, stat64, 0, -1, (const char *path, struct stat64 *to), path, to)
ON_PATH(int, lstat64, 0, -1, (const char *path, struct stat64 *to), path, to)
ON_PATH(int, statfs64, 0, -1, (const char *path, struct statfs64 *to), path, to)
ON_PATH(char *, realpath, 0, NULL, (const char *path, char *to), path, to)
ON_PATH(DIR *, opendir, OPENS, NULL, (const char *path), path)
ON_PATH(int, scandir64, OPENS, -1, (const char *path, struct dirent64 ***to, filter keeps, order sorts), path, to, keeps, sorts)
ON_PATH(int, mkdir, WRITES, -1, (const char *path, mode_t mode), path, mode)
ON_PATH(int, link, WRITES, -1, (const char *from, const char *path), from, path)
ON_PATH(int, rename, WRITES, -1, (const char *from, const char *path), from, path)
ON_PATH(int, unlink, CHANGES, -1, (const char *path), path)
ON_PATH(int, rmdir, CHANGES, -1, (const char *path), path)
ON_FD(int, fstat64, 0, (int fd, struct stat64 *to), fd, to)
ON_FD(ssize_t, read, 0, (int fd, void *to, size_t bytes), fd, to, bytes)
ON_FD(ssize_t, pread64, 0, (int fd, void *to, size_t bytes, off64_t at), fd, to, bytes, at)
ON_FD(ssize_t, writev, WRITES, (int fd, const struct iovec *from, int count), fd, from, count)
ON_FD(ssize_t, pwrite64, WRITES, (int fd, const void *from, size_t bytes, off64_t at), fd, from, bytes, at)
ON_FD(int, ftruncate64, WRITES, (int fd, off64_t bytes), fd, bytes)

// An append that fails leaves half of its bytes.
ssize_t write(int fd, const void *from, size_t bytes) {
  if (!fails_on("write", fd, WRITES)) return REAL(write)(fd, from, bytes);
  int error = errno;
  if (control->count == control->first) REAL(write)(fd, from, bytes / 2);
  errno = error;
  return -1;
}

// No case cuts the power, so a sync need not wait for the disk.
int fsync(int fd) { return fails_on("fsync", fd, ALLOCATES) ? -1 : 0; }
int fdatasync(int fd) { return fails_on("fdatasync", fd, ALLOCATES) ? -1 : 0; }

struct dirent64 *readdir64(DIR *directory) {
  return fails_on("readdir", dirfd(directory), 0) ? NULL : REAL(readdir64)(directory);
}

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  mode_t mode = va_arg(rest, mode_t);
  va_end(rest);
  return fails("open", path, OPENS | (flags & O_CREAT ? WRITES : 0)) ? -1 : REAL(open64)(path, flags, mode);
}

// libuv calls statx by its number, and would bypass this library with io_uring.
long syscall(long number, ...) {
  va_list rest;
  long a[6];
  va_start(rest, number);
  for (int i = 0; i < 6; i++) a[i] = va_arg(rest, long);
  va_end(rest);
  if (number == SYS_io_uring_setup) return errno = ENOSYS, -1;
  const char *path = (const char *)a[1];
  if (number == SYS_statx && path && (*path ? fails("statx", path, 0) : fails_on("statx", a[0], 0))) return -1;
  return REAL(syscall)(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}

// LevelDB uses stdio, whose own reads and writes cannot be replaced. These streams have its buffers, and the calls above.
static ssize_t read_stream(void *fd, char *to, size_t bytes) { return read((intptr_t)fd, to, bytes); }
static ssize_t write_stream(void *fd, const char *from, size_t bytes) {
  ssize_t written = write((intptr_t)fd, from, bytes);
  return written < 0 ? 0 : written;
}
static int close_stream(void *fd) { return close((intptr_t)fd); }

FILE *fopen64(const char *path, const char *mode) {
  if (!is_below_root(path)) return REAL(fopen64)(path, mode);
  int fd = open64(path, *mode == 'r' ? O_RDONLY : O_WRONLY | O_CREAT | (*mode == 'a' ? O_APPEND : O_TRUNC), 0666);
  if (fd < 0) return NULL;
  FILE *file = fopencookie((void *)(intptr_t)fd, mode, (cookie_io_functions_t){read_stream, write_stream, NULL, close_stream});
  file->_fileno = fd;
  return file;
}
