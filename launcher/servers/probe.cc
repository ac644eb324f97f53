#include "launcher/servers/probe.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/engines/access_dir.h"

namespace hexad::launcher {
namespace {

// Returns a socket that may still be connecting, or -1.
template <typename Address>
int StartConnecting(int family, const Address& address) {
  int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd >= 0 && connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 &&
      errno != EINPROGRESS) {
    close(std::exchange(fd, -1));
  }
  return fd;
}

int ConnectToLoopback(int port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return StartConnecting(AF_INET, address);
}

// The path may not fit into an address. The server's user could replace the socket with a link, so
// the socket must belong to the owner of its directory.
int ConnectToPrivateSocket(const AccessDir& access) {
  const int file = open((access.path() + "/socket").c_str(), O_PATH | O_CLOEXEC);
  if (file < 0) return -1;
  struct stat of_socket = {};
  struct stat of_directory = {};
  const bool is_own = fstat(file, &of_socket) == 0 &&
                      stat((access.path() + "/run").c_str(), &of_directory) == 0 &&
                      of_socket.st_uid == of_directory.st_uid;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  absl::StrCat("/proc/self/fd/", file).copy(address.sun_path, sizeof address.sun_path - 1);
  const int fd = is_own ? StartConnecting(AF_UNIX, address) : -1;
  close(file);
  return fd;
}

}  // namespace

ServerProbe::ServerProbe(const Engine& engine, int port)
    : engine_(engine), socket_(ConnectToLoopback(port)) {}

ServerProbe::ServerProbe(const Engine& engine, const Serving& serving)
    : engine_(engine),
      socket_(serving.secrets_dir.empty()
                  ? ConnectToLoopback(serving.port)
                  : ConnectToPrivateSocket(AccessDir(serving.recipe_dir, serving.user))) {
  if (serving.secrets_dir.empty() || engine.log_in == nullptr) return;
  const auto token = AccessDir(serving.recipe_dir, serving.user).ReadToken();
  if (token.ok()) hello_.insert(0, engine.log_in(*token));
}

ServerProbe::~ServerProbe() {
  if (socket_ >= 0) close(socket_);
}

std::optional<Greeting> ServerProbe::Poll() {
  if (socket_ < 0) return Greeting::kIsNoSuchServer;
  if (!sent_) sent_ = send(socket_, hello_.data(), hello_.size(), MSG_NOSIGNAL) >= 0;
  std::array<char, 4096> response{};  // unread bytes would reset the connection, which servers log
  const ssize_t length = sent_ ? recv(socket_, response.data(), response.size(), 0) : -1;
  if (length < 0 && errno == EAGAIN) return std::nullopt;
  if (length <= 0) return Greeting::kIsNoSuchServer;
  return engine_.understand({response.data(), static_cast<size_t>(length)});
}

std::string ServerProbe::Exchange(const std::string& request) const {
  constexpr int kTimeoutMs = 3'000;
  pollfd ready{.fd = socket_, .events = POLLOUT, .revents = 0};
  if (socket_ < 0 || poll(&ready, 1, kTimeoutMs) <= 0) return "";
  // Even if this fails, the server may have sent an error before it disconnected.
  send(socket_, request.data(), request.size(), MSG_NOSIGNAL);
  ready.events = POLLIN;
  if (poll(&ready, 1, kTimeoutMs) <= 0) return "";
  std::string response(4096, '\0');
  const ssize_t length = recv(socket_, response.data(), response.size(), 0);
  response.resize(length < 0 ? 0 : static_cast<size_t>(length));
  return response;
}

std::string ServerProbe::ExchangeLast(const std::string& request) const {
  constexpr size_t kMaxBytes = 65'536;
  std::string response;
  for (std::string part = Exchange(request); !part.empty() && response.size() < kMaxBytes;
       part = Exchange("")) {
    response += part;
  }
  return response;
}

std::optional<pid_t> ServerProbe::Listener() const {
  ucred peer{};
  socklen_t size = sizeof peer;
  if (getsockopt(socket_, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return std::nullopt;
  return peer.pid > 0 ? std::optional(peer.pid) : std::nullopt;
}

}  // namespace hexad::launcher
