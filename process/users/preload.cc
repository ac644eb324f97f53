// hexad-user-filter.so: applies a UserFilter to all that a stock server or PgBouncer accepts.
//
// The server's user may be unable to reach Hexad's directories, so it inherits descriptors
// (servers/server_filter.h). The library is loaded as /proc/self/fd/N, and those of the
// filter follow N. Without them, it cannot identify a client, and admits none.
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

#include "process/users/user_filter.h"

namespace {

constinit int library = -1;
constinit hexad::process::UserFilter filter;

// The loader only warns of a library that it cannot preload, so the launcher asks first.
__attribute__((constructor)) void FindDescriptors() {
  Dl_info self{};
  if (dladdr(&library, &self) == 0) return;
  if (std::sscanf(self.dli_fname, "/proc/self/fd/%d", &library) != 1) return;
  filter = {library + 1, library + 2, library + 3};
  if (std::getenv("HEXAD_PROBE_USER_FILTER") == nullptr) return;
  dprintf(STDOUT_FILENO, "loaded\n");
  _exit(0);
}

}  // namespace

extern "C" {

int accept4(int listener, sockaddr* address, socklen_t* size, int flags) {
  return filter.Accept(hexad::process::Service::kDatabase, listener, address, size, flags);
}

int accept(int listener, sockaddr* address, socklen_t* size) {
  return accept4(listener, address, size, 0);
}

// The programs that a server runs do not get the filter. A script that starts the server must pass
// it on, so this cannot happen when the library is loaded.
int listen(int fd, int backlog) noexcept {
  unsetenv("LD_PRELOAD");
  for (const int inherited : {library, filter.directory, filter.refusals, filter.diag}) {
    fcntl(inherited, F_SETFD, FD_CLOEXEC);
  }
  return static_cast<int>(syscall(SYS_listen, fd, backlog));
}

}  // extern "C"
