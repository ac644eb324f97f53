#include "compute/endpoint/link.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/endpoint/sockets.h"

namespace hexad::endpoint {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(BackendOffer, index, generation, port, pids)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(EndpointRequest, kind, volume, offer)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(EndpointReport::Problem, what, why, next)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(EndpointReport, is_known, generation, activity,
                                                writer_generation, replicas, clients, waiting,
                                                draining, held, waited, aborted, is_listening,
                                                problem, metrics)

namespace {

using LinkClock = std::chrono::steady_clock;

constexpr size_t kMaxMessageBytes = 16'384;
constexpr std::chrono::seconds kRepeatInterval{1};

std::string DumpMessage(const nlohmann::json& message) {
  return message.dump(-1, ' ', /*ensure_ascii=*/false, nlohmann::json::error_handler_t::replace);
}

template <class T>
std::optional<T> ParseMessage(const std::string& message) {
  try {
    return nlohmann::json::parse(message).get<T>();
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

// Calls bind or connect on a new socket; -1 on failure. The path may not fit into an address, so that
// names the directory by a descriptor.
int OpenLinkSocket(const std::string& cluster_folder,
                   int (*call)(int, const sockaddr*, socklen_t)) {
  const Socket directory(open((cluster_folder + "/pids").c_str(), O_PATH | O_CLOEXEC));
  if (!directory.is_open()) return -1;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  absl::StrCat("/proc/self/fd/", directory.fd(), "/endpoint.sock")
      .copy(address.sun_path, sizeof address.sun_path - 1);
  const int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0 || call(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) {
    return fd;
  }
  const Socket failed(fd);
  return -1;
}

}  // namespace

std::string EncodeEndpointRequest(const EndpointRequest& request) { return DumpMessage(request); }
std::string EncodeEndpointReport(const EndpointReport& report) { return DumpMessage(report); }

std::optional<EndpointRequest> DecodeEndpointRequest(const std::string& message) {
  auto request = ParseMessage<EndpointRequest>(message);
  if (!request || request->offer.index < 0 || request->kind < EndpointRequest::Kind::kQuery ||
      request->kind > EndpointRequest::Kind::kDrain) {
    return std::nullopt;
  }
  return request;
}

std::string EndpointSocket(const std::string& cluster_folder) {
  return cluster_folder + "/pids/endpoint.sock";
}

absl::StatusOr<int> ListenForLinks(const std::string& cluster_folder) {
  const std::string path = EndpointSocket(cluster_folder);
  unlink(path.c_str());  // bind reports a file that stays
  const int fd = OpenLinkSocket(cluster_folder, bind);
  if (fd >= 0 && chmod(path.c_str(), 0600) == 0 && listen(fd, SOMAXCONN) == 0) return fd;
  const int error = errno;
  const Socket failed(fd);
  return absl::ErrnoToStatus(error, "cannot listen on " + path);
}

std::optional<std::string> ReceiveLinkMessage(int socket) {
  std::string message(kMaxMessageBytes, '\0');
  const ssize_t length = recv(socket, message.data(), message.size(), MSG_DONTWAIT);
  if (length < 0 && (errno == EAGAIN || errno == EINTR)) return std::nullopt;
  message.resize(length < 0 ? 0 : static_cast<size_t>(length));
  return message;
}

bool SendLinkMessage(int socket, const std::string& message) {
  return send(socket, message.data(), message.size(), MSG_DONTWAIT | MSG_NOSIGNAL) >= 0;
}

std::optional<EndpointReport> QueryEndpoint(const std::string& cluster_folder,
                                            const std::string& volume) {
  constexpr int kQueryTimeoutMs = 2'000;
  const Socket socket(OpenLinkSocket(cluster_folder, connect));
  pollfd ready{.fd = socket.fd(), .events = POLLIN, .revents = 0};
  if (!socket.is_open() ||
      !SendLinkMessage(socket.fd(), EncodeEndpointRequest({.volume = volume})) ||
      poll(&ready, 1, kQueryTimeoutMs) <= 0) {
    return std::nullopt;
  }
  return ParseMessage<EndpointReport>(ReceiveLinkMessage(socket.fd()).value_or(""));
}

BackendLink::BackendLink(std::string cluster_folder, std::string volume)
    : folder_(std::move(cluster_folder)), volume_(std::move(volume)) {}

BackendLink::~BackendLink() { Disconnect(); }

void BackendLink::Disconnect() {
  if (socket_ >= 0) close(std::exchange(socket_, -1));
  offered_.reset();
  unanswered_ = 0;
}

void BackendLink::ReadResponses() {
  while (socket_ >= 0) {
    const auto response = ReceiveLinkMessage(socket_);
    if (!response) return;
    --unanswered_;
    if (response->empty()) Disconnect();
  }
}

void BackendLink::Send(EndpointRequest::Kind kind) {
  sent_ = LinkClock::now();
  ++unanswered_;
  if (!SendLinkMessage(socket_, EncodeEndpointRequest({kind, volume_, *offered_}))) Disconnect();
  if (kind != EndpointRequest::Kind::kOffer) offered_.reset();
}

void BackendLink::Offer(const BackendOffer& offer) {
  ReadResponses();
  if (socket_ < 0) socket_ = OpenLinkSocket(folder_, connect);
  const bool is_due = unanswered_ == 0 && LinkClock::now() - sent_ >= kRepeatInterval;
  if (socket_ < 0 || (offered_ == offer && !is_due)) return;
  offered_ = offer;
  Send(EndpointRequest::Kind::kOffer);
}

void BackendLink::Withdraw() {
  ReadResponses();
  if (offered_) Send(EndpointRequest::Kind::kWithdraw);
}

bool BackendLink::Drain() {
  ReadResponses();
  if (offered_) Send(EndpointRequest::Kind::kDrain);
  return unanswered_ == 0 || LinkClock::now() - sent_ >= kDrainTimeout;
}

}  // namespace hexad::endpoint
