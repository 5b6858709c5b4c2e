// Stands between Tenet and Linux's C library, and takes the numbers and conventions of macOS. README.md says what it can show.
// Only Tenet's own imports of "libc" come here. What this file does not define is Linux's.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

// From sys/fcntl.h, sys/errno.h and sys/resource.h of macOS.
enum { MAC_O_ACCMODE = 3, MAC_O_CREAT = 0x200, MAC_O_TRUNC = 0x400, MAC_O_EXCL = 0x800, MAC_O_CLOEXEC = 0x1000000 };
enum { MAC_F_GETFD = 1, MAC_F_FULLFSYNC = 51 };
enum { MAC_EAGAIN = 35, MAC_ENOTSUP = 45, MAC_EDQUOT = 69, MAC_ENOSYS = 78 };
enum { MAC_RLIMIT_NOFILE = 8 };

// The headers declare the names with Linux's types, so each function gets its name from the assembler.
#define NAMED(name, type, ...) type mac_##name(__VA_ARGS__) __asm__(#name); type mac_##name(__VA_ARGS__)

static void require(bool holds, const char *fault) {
  if (holds) return;
  fprintf(stderr, "on macOS this is wrong: %s\n", fault);
  abort();
}

static int fail(int error) {
  errno = error;
  return -1;
}

static long with_mac_error(long result) {
  if (result >= 0) return result;
  switch (errno) {
    case EAGAIN: return fail(MAC_EAGAIN);
    case ENOTSUP: return fail(MAC_ENOTSUP);
    case EDQUOT: return fail(MAC_EDQUOT);
    case ENOSYS: return fail(MAC_ENOSYS);
    default: return result;
  }
}

// A signal interrupts the first attempt of each call.
static bool is_interrupted(void) {
  static __thread bool was;
  was = !was;
  return was;
}

// Intel's Macs read the variadic mode from the third argument, and Apple's ARM64 from the stack, where the ninth is.
NAMED(open, int, const char *path, int flags, long mode, long fourth, long fifth, long sixth, long seventh, long eighth, long mode_on_stack) {
  require(!(flags & ~(MAC_O_ACCMODE | MAC_O_CREAT | MAC_O_TRUNC | MAC_O_EXCL | MAC_O_CLOEXEC)), "open has a flag of another system");
  require(!(flags & MAC_O_CREAT) || mode == mode_on_stack, "open has no mode where ARM64 reads it");
  if (is_interrupted()) return fail(EINTR);
  int translated = flags & MAC_O_ACCMODE;
  if (flags & MAC_O_CREAT) translated |= O_CREAT;
  if (flags & MAC_O_TRUNC) translated |= O_TRUNC;
  if (flags & MAC_O_EXCL) translated |= O_EXCL;
  if (flags & MAC_O_CLOEXEC) translated |= O_CLOEXEC;
  return with_mac_error(syscall(SYS_openat, AT_FDCWD, path, translated, mode));
}

// Every other F_FULLFSYNC is refused, as on a network share. Then fsync must follow, and only then.
static __thread bool owes_fsync;

NAMED(fcntl, int, int file, int command) {
  static __thread unsigned syncs;
  if (command == MAC_F_GETFD) return syscall(SYS_fcntl, file, F_GETFD);
  require(command == MAC_F_FULLFSYNC, "fcntl has a command of another system, or a variadic argument");
  require(!owes_fsync, "no fsync followed an F_FULLFSYNC that is not supported");
  if (is_interrupted()) return fail(EINTR);
  owes_fsync = ++syncs % 2 == 0;
  return owes_fsync ? fail(MAC_ENOTSUP) : with_mac_error(syscall(SYS_fsync, file));
}

NAMED(fsync, int, int file) {
  require(owes_fsync, "fsync leaves the bytes in the disk's cache");
  if (is_interrupted()) return fail(EINTR);
  owes_fsync = false;
  return with_mac_error(syscall(SYS_fsync, file));
}

NAMED(flock, int, int file, int operation) { return is_interrupted() ? fail(EINTR) : with_mac_error(syscall(SYS_flock, file, operation)); }

NAMED(write, long, int file, const void *bytes, size_t count) { return with_mac_error(syscall(SYS_write, file, bytes, count)); }

static int limit_of_files(int resource, const struct rlimit *wanted, struct rlimit *before) {
  require(resource == MAC_RLIMIT_NOFILE, "a limit has the number of another system");
  return syscall(SYS_prlimit64, 0, RLIMIT_NOFILE, wanted, before);
}

NAMED(getrlimit, int, int resource, struct rlimit *limits) { return limit_of_files(resource, NULL, limits); }

NAMED(setrlimit, int, int resource, const struct rlimit *limits) { return limit_of_files(resource, limits, NULL); }

#define ONLY_LINUX(name) NAMED(name, void, void) { require(false, #name " is missing, or does something else"); }
ONLY_LINUX(fallocate)
ONLY_LINUX(fdatasync)
ONLY_LINUX(getrandom)
ONLY_LINUX(setpriority)
ONLY_LINUX(statfs)
ONLY_LINUX(statx)
ONLY_LINUX(sync_file_range)
