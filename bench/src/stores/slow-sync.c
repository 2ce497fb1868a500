// Runs a command on a slow disk: `slow-sync MICROSECONDS COMMAND...` delays each of its fsync and fdatasync calls. Go makes system calls
// without libc, so a preloaded library would spare etcd. A seccomp filter stops them in any language; see seccomp_unotify(2).
#define _GNU_SOURCE
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

// Concurrent calls must not wait for each other.
enum { HELPERS = 4 };

static _Noreturn void delay_calls(int listener, useconds_t delay) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  prctl(PR_SET_TIMERSLACK, 1);
  while (1) {
    struct seccomp_notif request = {0};
    if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &request) < 0) continue;
    usleep(delay);
    ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND,
          &(struct seccomp_notif_resp){.id = request.id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE});
  }
}

int main(int count, char **arguments) {
  if (count < 3) return 2;
  struct sock_filter rules[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 1, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  // The second flag, of Linux 5.19, keeps a signal from starting the delay anew.
  int flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
  int listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &(struct sock_fprog){sizeof rules / sizeof *rules, rules});
  for (int helper = 0; listener >= 0 && helper < HELPERS; helper++)
    if (fork() == 0) delay_calls(listener, atoi(arguments[1]));
  // The command keeps this process, so its CPU time leaves out the helpers.
  if (listener >= 0) execv(arguments[2], arguments + 2);
  perror("slow-sync");
  return 1;
}
