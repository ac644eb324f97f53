#include "servers/engines/probe.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>

#include "absl/strings/str_cat.h"
#include "process/sockets.h"
#include "servers/engines/access_dir.h"
#include "servers/engines/superuser.h"

namespace hexad::servers {
namespace {

// The server's user could replace the socket with a link, so the socket must belong to the owner of
// its directory.
process::UniqueFd ConnectToPrivateSocket(const AccessDir& access) {
  const process::UniqueFd file(open((access.path() + "/socket").c_str(), O_PATH | O_CLOEXEC));
  struct stat of_socket = {};
  struct stat of_directory = {};
  const bool is_own = file.is_open() && fstat(file.get(), &of_socket) == 0 &&
                      stat((access.path() + "/run").c_str(), &of_directory) == 0 &&
                      of_socket.st_uid == of_directory.st_uid;
  if (!is_own) return {};
  return process::ConnectUnix(absl::StrCat("/proc/self/fd/", file.get()));
}

}  // namespace

ServerProbe::ServerProbe(const Engine& engine, int port)
    : engine_(engine), socket_(process::ConnectTcp(process::LoopbackAddress(port))) {}

ServerProbe::ServerProbe(const Engine& engine, const Serving& serving)
    : engine_(engine),
      hello_(HelloAsSuperuser(engine, serving.recipe_dir)),
      socket_(serving.secrets_dir.empty()
                  ? process::ConnectTcp(process::LoopbackAddress(serving.port))
                  : ConnectToPrivateSocket(AccessDir(serving.recipe_dir, serving.user))) {
  if (serving.secrets_dir.empty() || engine.log_in == nullptr) return;
  const auto token = AccessDir(serving.recipe_dir, serving.user).ReadToken();
  if (token.ok()) hello_.insert(0, engine.log_in(*token));
}

std::optional<Greeting> ServerProbe::Poll() {
  if (!socket_.is_open()) return Greeting::kIsNoSuchServer;
  if (!sent_) sent_ = send(socket_.get(), hello_.data(), hello_.size(), MSG_NOSIGNAL) >= 0;
  std::array<char, 4096> response{};  // unread bytes would reset the connection, which servers log
  const ssize_t length = sent_ ? recv(socket_.get(), response.data(), response.size(), 0) : -1;
  if (length < 0 && errno == EAGAIN) return std::nullopt;
  if (length <= 0) return Greeting::kIsNoSuchServer;
  return engine_.understand({response.data(), static_cast<size_t>(length)});
}

std::string ServerProbe::Exchange(const std::string& request) const {
  constexpr int kTimeoutMs = 3'000;
  pollfd ready{.fd = socket_.get(), .events = POLLOUT, .revents = 0};
  if (!socket_.is_open() || poll(&ready, 1, kTimeoutMs) <= 0) return "";
  // Even if this fails, the server may have sent an error before it disconnected.
  send(socket_.get(), request.data(), request.size(), MSG_NOSIGNAL);
  ready.events = POLLIN;
  if (poll(&ready, 1, kTimeoutMs) <= 0) return "";
  std::string response(4096, '\0');
  const ssize_t length = recv(socket_.get(), response.data(), response.size(), 0);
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
  if (getsockopt(socket_.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return std::nullopt;
  return peer.pid > 0 ? std::optional(peer.pid) : std::nullopt;
}

}  // namespace hexad::servers
