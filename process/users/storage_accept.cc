// Replaces libc's accept4() in the programs that serve storage, because gRPC has no public hook
// between accepting a connection and reading from it. The relay calls it too. Metrics, SQL and
// DynamoDB call accept(), which stays as it is.
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "process/users/own_filter.h"

extern "C" int accept4(int listener, sockaddr* address, socklen_t* size, int flags) {
  if (const hexad::process::UserFilter* filter = hexad::process::OwnUserFilter()) {
    return filter->Accept(hexad::process::Service::kStorage, listener, address, size, flags);
  }
  return static_cast<int>(syscall(SYS_accept4, listener, address, size, flags));
}
