#include "process/users/user_filter.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <ctime>
#include <string>

#include "process/users/peer_user.h"

namespace hexad::process {
namespace {

bool HasEntry(int directory, const std::string& name) {
  struct stat entry = {};
  return fstatat(directory, name.c_str(), &entry, 0) == 0;
}

bool OwnsParent(uid_t user, int directory) {
  struct stat parent = {};
  return user != kOverflowUser && fstatat(directory, "..", &parent, 0) == 0 &&
         parent.st_uid == user;
}

bool HasHungUp(int connection) {
  pollfd polled{connection, POLLRDHUP, 0};
  return poll(&polled, 1, 0) == 1;
}

uint16_t TcpPortOf(int connection) {
  sockaddr_in6 name{};  // an IPv4 address has its port at the same offset
  socklen_t size = sizeof name;
  const bool is_tcp = getsockname(connection, reinterpret_cast<sockaddr*>(&name), &size) == 0 &&
                      name.sin6_family != AF_UNIX;
  return is_tcp ? ntohs(name.sin6_port) : 0;
}

// shutdown() would not do: the bytes that have arrived could still be read.
int SocketAtItsEnd(int flags) {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | flags, 0, ends.data()) != 0) return -1;
  close(ends[1]);
  return ends[0];
}

}  // namespace

bool UserFilter::AllowsAll() const { return HasEntry(directory, kAllowedAll); }

bool UserFilter::Admits(uid_t user, Service service) const {
  if (user == 0 || user == geteuid() || OwnsParent(user, directory)) return true;
  if (service != Service::kDatabase) return !has_sock_diag && AllowsAll();
  const std::string id = std::to_string(user);
  return HasEntry(directory, kAllowedPrefix + id) || HasEntry(directory, kServerUserPrefix + id) ||
         AllowsAll();
}

std::optional<uid_t> UserFilter::RefusedUser(int connection, Service service) const {
  const std::optional<uid_t> user = PeerUser(diag, connection);
  if (!user || Admits(*user, service)) return std::nullopt;
  // The owner's own probes of a port leave before they can be identified.
  if (*user != kUnknownUser || !HasHungUp(connection)) {
    RecordRefusal(refusals, {std::time(nullptr), *user, service, TcpPortOf(connection)});
  }
  return user;
}

int UserFilter::Accept(Service service, int listener, sockaddr* address, socklen_t* size,
                       int flags) const {
  const socklen_t capacity = size == nullptr ? 0 : *size;
  for (;;) {
    // Not accept4(), which may lead here.
    UniqueFd connection(static_cast<int>(syscall(SYS_accept4, listener, address, size, flags)));
    if (!connection.is_open() || !RefusedUser(connection.get(), service)) {
      return connection.Release();
    }
    connection.Reset();
    if ((fcntl(listener, F_GETFL) & O_NONBLOCK) == 0) return SocketAtItsEnd(flags);
    // Stock servers poll again, and serve their clients first. gRPC would wait for a new connection.
    if (service == Service::kDatabase) {
      errno = EAGAIN;
      return -1;
    }
    if (size != nullptr) *size = capacity;
  }
}

}  // namespace hexad::process
