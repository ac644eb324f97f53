#include "compute/dynamodb/http/connection.h"

#include <algorithm>

#include "compute/dynamodb/api/operations.h"
#include "compute/dynamodb/values/error.h"
#include "process/socket_handover.h"

namespace hexad::dynamodb {
namespace {

// Smaller messages are bounded by the number of connections, so large ones never keep them out.
constexpr size_t kSmallMessageBytes = size_t{64} << 10;
constexpr std::chrono::seconds kIdleTimeout{300};
constexpr std::chrono::seconds kTransferTimeout{30};
constexpr std::chrono::seconds kTransferTimeoutUnderPressure{2};

// Each JSON value takes about a hundred bytes once it is parsed.
size_t MemoryToHandle(const std::string& body) {
  const auto begins_value = [](char byte) { return byte == ',' || byte == '[' || byte == '{'; };
  const auto values = static_cast<size_t>(std::ranges::count_if(body, begins_value));
  return 2 * body.size() + std::min(values * 128, HttpContext::kMaxBufferedBytes / 2);
}

absl::Status Overloaded() {
  return ApiError("ServiceUnavailable", "Too many large requests are under way; try again");
}

}  // namespace

void HttpConnection::Start(std::shared_ptr<asio::ssl::context> tls) {
  tls_context_ = std::move(tls);
  asio::post(socket_.get_executor(), [self = shared_from_this()] {
    asio::error_code gone;  // the first read reports it
    self->socket_.set_option(asio::ip::tcp::no_delay(true), gone);
    self->tls_context_ != nullptr ? self->ShakeHands() : self->Parse();
  });
}

void HttpConnection::ShakeHands() {
  Enter(Phase::kReceiving);
  tls_.emplace(socket_, *tls_context_)
      .async_handshake(asio::ssl::stream_base::server, [self = shared_from_this()](
                                                           const asio::error_code& error) {
        if (!error) return self->Parse();
        if (ERR_GET_REASON(static_cast<unsigned long>(error.value())) != SSL_R_HTTP_REQUEST) return;
        self->tls_.reset();
        self->Refuse(400, Invalid("This port needs TLS; use https:// in the URL"));
      });
}

void HttpConnection::Close() {
  asio::post(socket_.get_executor(), [self = shared_from_this()] {
    asio::error_code ignored;  // it is closed either way
    if (self->phase_ != Phase::kWorking) self->socket_.close(ignored);
  });
}

bool HttpConnection::IsOverdue() const {
  const Phase phase = phase_;
  const auto waited = Clock::now() - since_.load();
  if (phase == Phase::kWorking) return false;
  // Only the endpoint can disconnect the client if this process hangs.
  if (phase == Phase::kIdle && handover_link_.is_open() &&
      process::HasProxyLeft(handover_link_.get()))
    return true;
  if (phase == Phase::kIdle) return waited > kIdleTimeout;
  const bool is_in_the_way =
      reserved_ > 0 && context_.buffered_bytes > HttpContext::kMaxBufferedBytes / 2;
  return waited > (is_in_the_way ? kTransferTimeoutUnderPressure : kTransferTimeout);
}

void HttpConnection::Enter(Phase phase) {
  if (phase != phase_) since_ = Clock::now();
  phase_ = phase;
}

// Replaces this connection's reservation. False if the total is then too large.
bool HttpConnection::Reserve(size_t bytes) {
  if (bytes <= kSmallMessageBytes) bytes = 0;
  const size_t total = context_.buffered_bytes += bytes - reserved_.exchange(bytes);
  return bytes == 0 || total <= HttpContext::kMaxBufferedBytes;
}

void HttpConnection::Receive() {
  auto received = [self = shared_from_this()](const asio::error_code& error, size_t count) {
    if (error) return;
    if (self->parser_.has_value()) self->parser_->Append({self->input_.data(), count});
    self->Parse();
  };
  if (tls_.has_value()) return tls_->async_read_some(asio::buffer(input_), std::move(received));
  socket_.async_read_some(asio::buffer(input_), std::move(received));
}

void HttpConnection::Parse() {
  if (!parser_.has_value()) return Receive();
  auto parsed = parser_->Next();
  if (!parsed.ok())
    return Refuse(absl::IsResourceExhausted(parsed.status()) ? 413 : 400,
                  Invalid(std::string(parsed.status().message())));
  std::optional<HttpRequest>& request = *parsed;
  const size_t buffered = parser_->buffered_bytes();
  const bool expects_continue = parser_->TakeExpectation();
  if (!Reserve(request.has_value() ? MemoryToHandle(request->body) : buffered)) {
    return Refuse(503, Overloaded());
  }
  if (request.has_value()) return Handle(*std::move(request));
  Enter(buffered == 0 ? Phase::kIdle : Phase::kReceiving);
  expects_continue ? Send("HTTP/1.1 100 Continue\r\n\r\n", &HttpConnection::Receive) : Receive();
}

void HttpConnection::Handle(HttpRequest request) {
  Enter(Phase::kWorking);
  if (reserved_ > 0) process::PassBaton();
  const bool keep_alive = request.keep_alive;
  // The guard keeps the threads running until the response.
  const auto guard = asio::make_work_guard(socket_.get_executor());
  context_.handler(
      std::move(request), [self = shared_from_this(), guard, keep_alive](HttpResponse result) {
        asio::dispatch(guard.get_executor(), [self, keep_alive, response = std::move(result)] {
          // After a server error, a new connection may reach a new writer.
          self->Respond(response, keep_alive && response.status <= 403);
        });
      });
}

void HttpConnection::Refuse(int status, const absl::Status& error) {
  Respond({status, ErrorBody(error)}, false);
}

void HttpConnection::Respond(const HttpResponse& response, bool keep_alive) {
  Enter(Phase::kSending);
  if (!keep_alive) parser_.reset();
  if (!Reserve(response.body.size()) && !response.had_effect) return Refuse(503, Overloaded());
  Send(FormatResponse(response, ++context_.next_request_id, keep_alive),
       keep_alive ? &HttpConnection::Parse : &HttpConnection::Linger);
}

void HttpConnection::Send(std::string bytes, void (HttpConnection::*next)()) {
  output_ = std::move(bytes);
  auto sent = [self = shared_from_this(), next](const asio::error_code& error, size_t /*count*/) {
    std::string().swap(self->output_);
    if (!error) ((*self).*next)();
  };
  if (tls_.has_value()) return asio::async_write(*tls_, asio::buffer(output_), std::move(sent));
  asio::async_write(socket_, asio::buffer(output_), std::move(sent));
}

// Closing with unread input would reset the connection, and the client could miss the response.
void HttpConnection::Linger() {
  Reserve(0);
  asio::error_code gone;
  socket_.shutdown(asio::socket_base::shutdown_send, gone);
  if (!gone) Receive();
}

}  // namespace hexad::dynamodb
