// Accepts HTTP connections, and closes those whose clients are too slow.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/http/connection.h"
#include "compute/dynamodb/http/reloaded.h"

namespace hexad::dynamodb {

// REQUIRES: the threads of `io` have ended before this does.
class HttpListener {
 public:
  static constexpr size_t kMaxConnections = 4096;

  HttpListener(asio::io_context& io, HttpHandler handler, uint64_t first_request_id)
      : io_(io), context_{std::move(handler), first_request_id}, acceptor_(asio::make_strand(io)) {}

  absl::Status UseTls(Reloaded<asio::ssl::context>::Loader load) {
    return tls_.Start(std::move(load));
  }
  absl::Status CheckTls() { return tls_.outcome(); }
  // Returns the port. Without both TLS and keys, the address must be loopback.
  absl::StatusOr<int> Listen(const std::string& address, bool has_keys);
  // Closes each connection once it has responded. Thread-safe.
  void Stop();

 private:
  bool HasRoom();
  void Accept();
  void AcceptHandover();
  void Serve(compute::Socket socket, process::UniqueFd handover_link);
  void Sweep();

  asio::io_context& io_;
  HttpContext context_;
  Reloaded<asio::ssl::context> tls_;
  // The rest belongs to the acceptor's strand.
  asio::ip::tcp::acceptor acceptor_;
  asio::local::stream_protocol::acceptor handovers_{acceptor_.get_executor()};  // only on loopback
  asio::steady_timer sweep_timer_{acceptor_.get_executor()};
  std::vector<std::weak_ptr<HttpConnection>> connections_;
  bool is_accepting_ = false;  // otherwise the next sweep tries again
  bool is_accepting_handovers_ = false;
};

}  // namespace hexad::dynamodb
