#include "compute/dynamodb/http/listener.h"

#include <spdlog/spdlog.h>

#include <chrono>

#include "compute/dynamodb/values/error.h"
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
  asio::post(acceptor_.get_executor(), [this] { Sweep(); });
  return port;
}

void HttpListener::Stop() {
  asio::post(acceptor_.get_executor(), [this] {
    asio::error_code ignored;  // it is closed either way
    acceptor_.close(ignored);
    sweep_timer_.cancel();  // so it sweeps now
  });
}

void HttpListener::Accept() {
  if (connections_.size() >= kMaxConnections)
    std::erase_if(connections_, std::mem_fn(&std::weak_ptr<HttpConnection>::expired));
  is_accepting_ = connections_.size() < kMaxConnections;
  if (!is_accepting_)
    return spdlog::warn("DynamoDB has {} connections, so new ones wait", kMaxConnections);
  acceptor_.async_accept(
      asio::make_strand(io_), [this](const asio::error_code& error, compute::Socket socket) {
        is_accepting_ = false;
        if (!acceptor_.is_open()) return;
        if (error) return spdlog::warn("a DynamoDB client was not accepted: {}", error.message());
        const auto connection = std::make_shared<HttpConnection>(std::move(socket), context_);
        connections_.push_back(connection);
        connection->Start(tls_.Get());
        Accept();
      });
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
  sweep_timer_.expires_after(std::chrono::milliseconds(is_stopping ? 20 : 1000));
  sweep_timer_.async_wait([this](const asio::error_code& /*cancelled*/) { Sweep(); });
}

}  // namespace hexad::dynamodb
