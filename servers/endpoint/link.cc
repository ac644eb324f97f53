#include "servers/endpoint/link.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <cerrno>
#include <nlohmann/json.hpp>
#include <utility>

#include "process/sockets.h"

namespace hexad::process {
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Problem, what, why, next)
}  // namespace hexad::process

namespace hexad::endpoint {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(BackendOffer, index, generation, port, pids,
                                                is_retired)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(EndpointRequest, kind, volume, offer)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(EndpointReport, is_known, generation, activity,
                                                writer_generation, replicas, clients, waiting,
                                                draining, held, waited, aborted, is_pooling,
                                                is_listening, problem, metrics, objection, drained)

namespace {

using LinkClock = std::chrono::steady_clock;

constexpr size_t kMaxMessageBytes = 16'384;
constexpr std::chrono::seconds kRepeatInterval{1};
constexpr process::SocketOptions kLinkSocket{.type = SOCK_SEQPACKET};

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
  process::UniqueFd fd = process::BindUnix(path, kLinkSocket);
  if (fd.is_open() && chmod(path.c_str(), 0600) == 0 && listen(fd.get(), SOMAXCONN) == 0) {
    return fd.Release();
  }
  return absl::ErrnoToStatus(errno, "cannot listen on " + path);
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
  const process::UniqueFd socket =
      process::ConnectUnix(EndpointSocket(cluster_folder), kLinkSocket);
  pollfd ready{.fd = socket.get(), .events = POLLIN, .revents = 0};
  if (!socket.is_open() ||
      !SendLinkMessage(socket.get(), EncodeEndpointRequest({.volume = volume})) ||
      poll(&ready, 1, kQueryTimeoutMs) <= 0) {
    return std::nullopt;
  }
  return ParseMessage<EndpointReport>(ReceiveLinkMessage(socket.get()).value_or(""));
}

BackendLink::BackendLink(std::string cluster_folder, std::string volume)
    : folder_(std::move(cluster_folder)), volume_(std::move(volume)) {}

void BackendLink::Disconnect() {
  socket_.Reset();
  offered_.reset();
  unanswered_ = 0;
}

void BackendLink::ReadResponses() {
  while (socket_.is_open()) {
    const auto response = ReceiveLinkMessage(socket_.get());
    if (!response) return;
    --unanswered_;
    if (response->empty()) Disconnect();
  }
}

void BackendLink::Send(EndpointRequest::Kind kind) {
  sent_ = LinkClock::now();
  ++unanswered_;
  if (!SendLinkMessage(socket_.get(), EncodeEndpointRequest({kind, volume_, *offered_})))
    Disconnect();
  if (kind != EndpointRequest::Kind::kOffer) offered_.reset();
}

void BackendLink::Offer(const BackendOffer& offer) {
  ReadResponses();
  if (!socket_.is_open()) socket_ = process::ConnectUnix(EndpointSocket(folder_), kLinkSocket);
  const bool is_due = unanswered_ == 0 && LinkClock::now() - sent_ >= kRepeatInterval;
  if (!socket_.is_open() || (offered_ == offer && !is_due)) return;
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
