// One client's connection: reads a request, waits for its response, writes that, and repeats.
#pragma once

#include <array>
#include <asio/ssl.hpp>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "compute/dynamodb/http/message.h"
#include "compute/runners/runners.h"
#include "process/unique_fd.h"

namespace hexad::dynamodb {

// It may block, and may respond later from any thread.
using HttpHandler = std::function<void(HttpRequest, std::function<void(HttpResponse)>)>;

// What all connections of a listener share.
struct HttpContext {
  static constexpr size_t kMaxBufferedBytes = size_t{256} << 20;

  HttpHandler handler;
  std::atomic<uint64_t> next_request_id = 0;
  std::atomic<size_t> buffered_bytes = 0;  // of large requests and responses
};

// The public methods are thread-safe, and the others run on the socket's strand.
class HttpConnection : public std::enable_shared_from_this<HttpConnection> {
 public:
  HttpConnection(compute::Socket socket, process::UniqueFd handover_link, HttpContext& context)
      : handover_link_(std::move(handover_link)), socket_(std::move(socket)), context_(context) {}
  ~HttpConnection() { context_.buffered_bytes -= reserved_; }

  // With TLS unless `tls` is null.
  void Start(std::shared_ptr<asio::ssl::context> tls);
  // Unless it owes a response: its client could not tell whether to repeat the request.
  void Close();
  // Its client has been too slow to send or to read, or its endpoint has exited.
  bool IsOverdue() const;

 private:
  using Clock = std::chrono::steady_clock;
  enum class Phase : uint8_t { kIdle, kReceiving, kWorking, kSending };

  void Enter(Phase phase);
  bool Reserve(size_t bytes);
  void ShakeHands();
  void Receive();
  void Parse();
  void Handle(HttpRequest request);
  void Refuse(int status, const absl::Status& error);
  void Respond(const HttpResponse& response, bool keep_alive);
  void Send(std::string bytes, void (HttpConnection::*next)());
  void Linger();

  const process::UniqueFd handover_link_;  // if the local endpoint accepted the client
  compute::Socket socket_;
  std::shared_ptr<asio::ssl::context> tls_context_;
  std::optional<asio::ssl::stream<compute::Socket&>> tls_;
  HttpContext& context_;
  std::optional<HttpParser> parser_{std::in_place};  // none after the last request
  std::array<char, 16384> input_{};
  std::string output_;
  std::atomic<size_t> reserved_ = 0;
  std::atomic<Phase> phase_ = Phase::kIdle;
  std::atomic<Clock::time_point> since_ = Clock::now();
};

}  // namespace hexad::dynamodb
