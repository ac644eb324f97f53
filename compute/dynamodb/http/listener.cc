#include "compute/dynamodb/http/listener.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <tuple>

#include "compute/dynamodb/values/error.h"
#include "process/socket_handover.h"
#include "process/users/own_filter.h"
#include "process/users/refusal_reply.h"
#include "topology/address.h"

namespace hexad::dynamodb {

absl::StatusOr<int> HttpListener::Listen(const std::string& address, bool has_keys) {
  const auto parsed = topology::ParseListenAddress(address).value_or(topology::HostPort());
  asio::error_code error;
  const asio::ip::tcp::endpoint at(asio::ip::make_address(parsed.BareHost(), error),
                                   static_cast<uint16_t>(parsed.port));
  if (error || (!at.address().is_loopback() && (!has_keys || tls_.Get() == nullptr))) {
    return absl::InvalidArgumentError(
        Concat("cannot serve DynamoDB on ", Quote(address),
               error ? ": expected IP:PORT"
                     : ": use 127.0.0.1:PORT, or add --dynamodb-keys and --dynamodb-tls"));
  }
  acceptor_.open(at.protocol(), error);
  if (!error) acceptor_.set_option(asio::socket_base::reuse_address(true), error);
  if (!error) acceptor_.bind(at, error);
  if (!error) acceptor_.listen(asio::socket_base::max_listen_connections, error);
  if (error)
    return absl::UnavailableError(Concat(
        "cannot listen on ", address, " for DynamoDB: ", error.message(), ". Choose another port"));
  const int port = acceptor_.local_endpoint(error).port();
  if (at.address().is_loopback()) {
    const std::string bound = Concat(parsed.BareHost(), ":", port);
    handovers_.assign({}, process::ListenForHandovers(bound).Release(), error);
    if (error) spdlog::warn("DynamoDB has no Unix socket, so a local endpoint relays each request");
  }
  asio::post(acceptor_.get_executor(), [this] { Sweep(); });
  return port;
}

void HttpListener::Stop() {
  asio::post(acceptor_.get_executor(), [this] {
    asio::error_code ignored;  // it is closed either way
    acceptor_.close(ignored);
    handovers_.close(ignored);
    sweep_timer_.cancel();  // so it sweeps now
  });
}

bool HttpListener::HasRoom() {
  if (connections_.size() >= kMaxConnections)
    std::erase_if(connections_, std::mem_fn(&std::weak_ptr<HttpConnection>::expired));
  return connections_.size() < kMaxConnections;
}

void HttpListener::Accept() {
  is_accepting_ = HasRoom();
  if (!is_accepting_)
    return spdlog::warn("DynamoDB has {} connections, so new ones wait", kMaxConnections);
  acceptor_.async_accept(
      asio::make_strand(io_), [this](const asio::error_code& error, compute::Socket socket) {
        is_accepting_ = false;
        if (!acceptor_.is_open()) return;
        if (error) return spdlog::warn("a DynamoDB client was not accepted: {}", error.message());
        if (const auto user = process::RefusedClient(socket.native_handle())) {
          asio::error_code ignored;  // it is open
          process::SendRefusal(process::UniqueFd(socket.release(ignored)),
                               process::ClientProtocol::kDynamodb, *user);
          return Accept();
        }
        Serve(std::move(socket), {});
        Accept();
      });
}

void HttpListener::AcceptHandover() {
  is_accepting_handovers_ = handovers_.is_open() && HasRoom();
  if (!is_accepting_handovers_) return;
  handovers_.async_accept([this](asio::error_code error,
                                 asio::local::stream_protocol::socket accepted) {
    is_accepting_handovers_ = false;
    if (!handovers_.is_open()) return;
    if (error) return spdlog::warn("a DynamoDB client was not accepted: {}", error.message());
    process::UniqueFd link(accepted.release(error));
    process::PassBaton();
    process::UniqueFd client = process::ReceiveHandover(link.get());
    compute::Socket socket(asio::make_strand(io_));
    if (client.is_open()) socket.assign(asio::ip::tcp::v4(), client.get(), error);
    if (!socket.is_open())
      return spdlog::warn("a DynamoDB client did not arrive from the endpoint; check ulimit -n");
    std::ignore = client.Release();
    Serve(std::move(socket), std::move(link));
    AcceptHandover();
  });
}

void HttpListener::Serve(compute::Socket socket, process::UniqueFd handover_link) {
  const auto connection =
      std::make_shared<HttpConnection>(std::move(socket), std::move(handover_link), context_);
  connections_.push_back(connection);
  connection->Start(tls_.Get());
}

void HttpListener::Sweep() {
  std::erase_if(connections_, [this](const std::weak_ptr<HttpConnection>& weak) {
    const auto connection = weak.lock();
    if (connection != nullptr && (!acceptor_.is_open() || connection->IsOverdue()))
      connection->Close();
    return connection == nullptr;
  });
  const bool is_stopping = !acceptor_.is_open();
  if (is_stopping && connections_.empty()) return;
  if (!is_stopping && !is_accepting_) Accept();
  if (!is_accepting_handovers_) AcceptHandover();
  sweep_timer_.expires_after(std::chrono::milliseconds(is_stopping ? 20 : 1000));
  sweep_timer_.async_wait([this](const asio::error_code& /*cancelled*/) { Sweep(); });
}

}  // namespace hexad::dynamodb
