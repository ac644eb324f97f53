#include "servers/listeners.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "absl/strings/numbers.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::servers {
namespace {

constexpr size_t kMaxPassedSockets = 8;

struct SocketMessage {
  explicit SocketMessage(std::string& text) : data{text.data(), text.size()} {
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }

  iovec data;
  alignas(cmsghdr) std::array<char, CMSG_SPACE(kMaxPassedSockets * sizeof(int))> control{};
  msghdr header{};
};

}  // namespace

absl::StatusOr<endpoint::Socket> Listeners::Open(const std::string& host_port) {
  int port = 0;
  if (!absl::SimpleAtoi(host_port.substr(host_port.rfind(':') + 1), &port))
    return absl::InvalidArgumentError(host_port + " has no port");
  if (!sockets_.contains(port)) {
    ASSIGN_OR_RETURN(const endpoint::Socket bound, endpoint::ListenAt(host_port));
    sockets_[port].Reset(fcntl(bound.fd(), F_DUPFD_CLOEXEC, 0));
  }
  endpoint::Socket duplicate(fcntl(sockets_[port].get(), F_DUPFD_CLOEXEC, 0));
  if (duplicate.is_open()) return duplicate;
  sockets_.erase(port);
  return absl::ResourceExhaustedError("no file descriptor is left for " + host_port);
}

void Listeners::KeepOnly(const std::set<int>& ports) {
  std::erase_if(sockets_, [&ports](const auto& one) { return !ports.contains(one.first); });
}

std::vector<int> Listeners::descriptors() const {
  std::vector<int> all;
  all.reserve(sockets_.size());
  for (const auto& [port, socket] : sockets_) all.push_back(socket.get());
  return all;
}

bool Listeners::HasWaitingClient() const {
  return std::ranges::any_of(sockets_, [](const auto& one) {
    pollfd listener{one.second.get(), POLLIN, 0};
    return poll(&listener, 1, 0) > 0;
  });
}

absl::Status Listeners::Send(int connection, std::string text) const {
  const std::vector<int> all = descriptors();
  INVARIANT(!text.empty() && all.size() <= kMaxPassedSockets);
  SocketMessage message(text);
  const size_t bytes = all.size() * sizeof(int);
  message.header.msg_controllen = all.empty() ? 0 : CMSG_SPACE(bytes);
  if (cmsghdr* rights = CMSG_FIRSTHDR(&message.header)) {
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    rights->cmsg_len = CMSG_LEN(bytes);
    std::memcpy(CMSG_DATA(rights), all.data(), bytes);
  }
  if (sendmsg(connection, &message.header, MSG_NOSIGNAL) > 0) return absl::OkStatus();
  return absl::ErrnoToStatus(errno, "cannot pass on the listening sockets");
}

absl::StatusOr<std::string> Listeners::Receive(int connection) {
  std::string text(256, '\0');
  SocketMessage message(text);
  const ssize_t size = TEMP_FAILURE_RETRY(recvmsg(connection, &message.header, MSG_CMSG_CLOEXEC));
  if (size <= 0)
    return absl::ErrnoToStatus(size < 0 ? errno : EPIPE, "cannot receive the listening sockets");
  const cmsghdr* rights = CMSG_FIRSTHDR(&message.header);
  if (rights != nullptr && rights->cmsg_type == SCM_RIGHTS) {
    for (size_t at = 0; CMSG_LEN(at) < rights->cmsg_len; at += sizeof(int)) {
      int socket = -1;
      std::memcpy(&socket, CMSG_DATA(rights) + at, sizeof socket);
      sockets_[process::LocalPort(socket)].Reset(socket);
    }
  }
  return text.substr(0, static_cast<size_t>(size));
}

}  // namespace hexad::servers
