#include "cli/console/http_server.h"

#include <civetweb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <future>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/machine/ports.h"
#include "process/messages/explain.h"
#include "process/metrics/knock.h"

namespace hexad::console {
namespace {

// Of eight pages that each hold one, there remain enough for commands and for connections that a
// browser opens in advance and says nothing on.
constexpr char kThreads[] = "32";
// Waits in the kernel for a page that does not read. More would only hide for longer that it does
// not.
constexpr int kSendBufferBytes = 64 << 10;

// The same on every answer: nothing of the page is kept, shown in a frame, or fetched from
// elsewhere.
constexpr char kHeaders[] =
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; "
    "connect-src 'self'; img-src 'self'; frame-ancestors 'none'\r\n"
    "Referrer-Policy: no-referrer\r\n"
    "X-Content-Type-Options: nosniff\r\n"
    "Cache-Control: no-store\r\n"
    "Connection: close\r\n";

std::optional<std::string> HeaderOf(const mg_connection* connection, const char* name) {
  const char* value = mg_get_header(connection, name);
  if (value == nullptr) return std::nullopt;
  return value;
}

std::string TextOrEmpty(const char* text) { return text == nullptr ? "" : text; }

HttpRequest HeadOf(const mg_connection* connection) {
  const mg_request_info* info = mg_get_request_info(connection);
  return {.method = TextOrEmpty(info->request_method),
          .path = TextOrEmpty(info->local_uri),
          .query = TextOrEmpty(info->query_string),
          .port = info->server_port,
          .host = HeaderOf(connection, "Host"),
          .origin = HeaderOf(connection, "Origin"),
          .authorization = HeaderOf(connection, "Authorization"),
          .content_type = HeaderOf(connection, "Content-Type")};
}

bool WriteAll(mg_connection* connection, const std::string& text) {
  return mg_write(connection, text.data(), text.size()) == static_cast<int>(text.size());
}

// False: the client has gone, or does not read.
bool Send(mg_connection* connection, const HttpAnswer& answer) {
  std::string head = absl::StrCat("HTTP/1.1 ", answer.status, " ",
                                  mg_get_response_code_text(connection, answer.status),
                                  "\r\nContent-Type: ", answer.type, "\r\n", kHeaders);
  if (!answer.next) absl::StrAppend(&head, "Content-Length: ", answer.body.size(), "\r\n");
  if (!WriteAll(connection, absl::StrCat(head, "\r\n", answer.body))) return false;
  while (answer.next) {
    const auto piece = answer.next();
    if (!piece.has_value()) break;
    if (!WriteAll(connection, *piece)) return false;
  }
  return true;
}

int PortOf(int socket) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  if (getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size) != 0) return 0;
  return address.sin_family == AF_INET ? ntohs(address.sin_port) : 0;
}

// CivetWeb has no option for it. Sockets inherit it from the one that listens.
void LimitSendBuffers(int port) {
  constexpr int kMostDescriptors = 1'024;
  for (int fd = 0; fd < kMostDescriptors; ++fd) {
    int listens = 0;
    socklen_t size = sizeof listens;
    if (getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) != 0 || listens == 0) continue;
    if (PortOf(fd) != port) continue;
    setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &kSendBufferBytes, sizeof kSendBufferBytes);
  }
}

}  // namespace

class HttpServer::Engine {
 public:
  explicit Engine(Handler handler) : handler_(std::move(handler)) {}

  // The port, or 0 if it cannot be had.
  int Start(int port) {
    mg_init_library(MG_FEATURES_DEFAULT);
    const std::string address = absl::StrCat("127.0.0.1:", port);
    const std::string patience = absl::StrCat(kPatience.count());
    std::array<const char*, 9> options{
        "listening_ports",    address.c_str(),  "num_threads", kThreads, "tcp_nodelay", "1",
        "request_timeout_ms", patience.c_str(), nullptr};
    mg_callbacks callbacks{};
    callbacks.begin_request = Begin;
    callbacks.http_error = Fail;
    callbacks.log_message = [](const mg_connection*, const char*) { return 1; };  // to nobody
    context_ = mg_start(&callbacks, this, options.data());
    if (context_ == nullptr) return 0;
    mg_server_port listening{};
    return mg_get_server_ports(context_, 1, &listening) == 1 ? listening.port : 0;
  }
  void Stop() {
    if (context_ != nullptr) mg_stop(std::exchange(context_, nullptr));
  }

 private:
  static const Engine& Of(const mg_connection* connection) {
    return *static_cast<const Engine*>(mg_get_user_data(mg_get_context(connection)));
  }

  static int Begin(mg_connection* connection) {
    const HttpAnswer answer = Of(connection).AnswerTo(connection);
    Send(connection, answer);
    return answer.status;
  }

  static int Fail(mg_connection* connection, int status, const char*) {
    Send(connection, Of(connection).handler_.unreadable(status));
    return 0;
  }

  HttpAnswer AnswerTo(mg_connection* connection) const {
    HttpRequest request = HeadOf(connection);
    if (auto refusal = handler_.refuse(request)) return *std::move(refusal);
    if (request.method == "POST") {
      const long long length = mg_get_request_info(connection)->content_length;
      if (length < 0) return handler_.unreadable(411);
      if (length > static_cast<long long>(kMostBodyBytes)) return handler_.unreadable(413);
      request.body.resize(static_cast<size_t>(length));
      if (mg_read(connection, request.body.data(), request.body.size()) != length) {
        return handler_.unreadable(400);
      }
    }
    return handler_.answer(request);
  }

  const Handler handler_;
  mg_context* context_ = nullptr;
};

HttpServer::HttpServer(std::shared_ptr<Engine> engine, int port)
    : engine_(std::move(engine)), port_(port) {}

absl::StatusOr<std::unique_ptr<HttpServer>> HttpServer::Start(int port, Handler handler) {
  auto engine = std::make_shared<Engine>(std::move(handler));
  const int listening = engine->Start(port);
  if (listening == 0) {
    const std::string taken = port == 0 ? "" : launcher::WhoListensOn(port);
    return process::Failed(absl::StatusCode::kUnavailable,
                           {absl::StrCat("the console cannot be served on 127.0.0.1:", port),
                            taken.empty() ? "" : absl::StrCat("the port belongs to ", taken),
                            process::Command({"console", "--port", "0"})});
  }
  LimitSendBuffers(listening);
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(engine), listening));
}

HttpServer::~HttpServer() {
  auto stopped = std::make_shared<std::promise<void>>();
  const std::future<void> end = stopped->get_future();
  std::thread stopping([engine = engine_, stopped] {
    engine->Stop();
    stopped->set_value();
  });
  const auto give_up = std::chrono::steady_clock::now() + kEnd;
  while (end.wait_for(metrics::kKnockEvery) != std::future_status::ready) {
    if (std::chrono::steady_clock::now() > give_up) {
      stopping.detach();
      return;
    }
    metrics::Knock("127.0.0.1", port_);
  }
  stopping.join();
}

}  // namespace hexad::console
