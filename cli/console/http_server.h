// A small HTTP server on 127.0.0.1, over CivetWeb, which also serves the metrics.
//
// CivetWeb gives each connection a thread until it is closed. So connections are not kept alive, a
// client that sends or takes nothing loses its thread after kPatience, and there are more threads
// than streams.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"

namespace hexad::console {

struct HttpRequest {
  std::string method = {};
  std::string path = {};   // decoded
  std::string query = {};  // as it was sent, without the question mark
  int port = 0;            // that it came to
  std::optional<std::string> host = {};
  std::optional<std::string> origin = {};
  std::optional<std::string> authorization = {};
  std::optional<std::string> content_type = {};
  std::string body = {};
};

struct HttpAnswer {
  int status = 200;
  std::string type = "application/json";
  std::string body = {};
  // Of a stream: what follows the body, piece by piece. Nothing ends it. It may block.
  std::function<std::optional<std::string>()> next = {};
};

class HttpServer {
 public:
  static constexpr size_t kMostBodyBytes = 16 << 10;
  static constexpr std::chrono::milliseconds kPatience{2'000};

  struct Handler {
    // Looks at a request before its body is read. Nothing: it is allowed.
    std::function<std::optional<HttpAnswer>(const HttpRequest&)> refuse;
    std::function<HttpAnswer(const HttpRequest&)> answer;
    // The answer to what is no HTTP, or has a body that is too large.
    std::function<HttpAnswer(int status)> unreadable;
  };

  // Port 0: one that is free. UNAVAILABLE if the port cannot be had. The handler is called by many
  // threads at once.
  static absl::StatusOr<std::unique_ptr<HttpServer>> Start(int port, Handler handler);
  // Waits until all requests are answered, but no longer than for kEnd: a client that does not read
  // is left behind. REQUIRES: streams end by themselves from now on.
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  int port() const { return port_; }

 private:
  static constexpr std::chrono::milliseconds kEnd{300};
  class Engine;
  HttpServer(std::shared_ptr<Engine> engine, int port);

  std::shared_ptr<Engine> engine_;
  int port_;
};

}  // namespace hexad::console
