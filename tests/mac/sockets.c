// Takes the options of TCP that Tenet sets on macOS by their numbers. .NET makes that call, so this library is preloaded.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/syscall.h>
#include <unistd.h>

// From netinet/tcp.h of macOS.
enum { MAC_TCP_RXT_CONNDROPTIME = 0x80, MAC_TCP_NOTSENT_LOWAT = 0x201 };

int setsockopt(int socket, int level, int option, const void *value, socklen_t bytes) {
  if (level == IPPROTO_TCP && option == MAC_TCP_RXT_CONNDROPTIME) {
    int milliseconds = 1000 * *(const int *)value;
    return syscall(SYS_setsockopt, socket, level, TCP_USER_TIMEOUT, &milliseconds, bytes);
  }
  if (level == IPPROTO_TCP && option == MAC_TCP_NOTSENT_LOWAT) option = TCP_NOTSENT_LOWAT;
  return syscall(SYS_setsockopt, socket, level, option, value, bytes);
}
