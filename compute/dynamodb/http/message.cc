#include "compute/dynamodb/http/message.h"

#include <zlib.h>

#include <algorithm>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include "absl/strings/ascii.h"
#include "compute/dynamodb/values/error.h"

namespace hexad::dynamodb {
namespace http = boost::beast::http;

namespace {

// The standard one allocates whatever Content-Length claims.
struct GrowingBody : http::string_body {
  struct reader
      : http::string_body::reader {  // NOLINT(readability-identifier-naming): Beast's name
    using http::string_body::reader::reader;
    // NOLINTNEXTLINE(readability-identifier-naming,bugprone-derived-method-shadowing-base-method)
    static void init(const boost::optional<uint64_t>& /*length*/, boost::beast::error_code& error) {
      error = {};
    }
  };
};

// The wildcard does not cover Authorization.
std::string CorsHeaders(const std::string& origin) {
  if (origin.empty()) return "";
  return "\r\nAccess-Control-Allow-Origin: " + origin +
         "\r\nAccess-Control-Allow-Headers: *, Authorization\r\nAccess-Control-Expose-Headers: *"
         "\r\nAccess-Control-Max-Age: 600\r\nVary: Origin";
}

}  // namespace

struct HttpParser::State : http::request_parser<GrowingBody> {
  State() {
    header_limit(kMaxHeaderBytes);
    body_limit(kMaxBodyBytes);
  }
};

std::string FormatResponse(const HttpResponse& response, uint64_t request_id, bool keep_alive) {
  const std::string& body = response.body;
  const auto crc = crc32_z(0, reinterpret_cast<const Bytef*>(body.data()), body.size());
  return Concat("HTTP/1.1 ", response.status, " ",
                std::string(http::obsolete_reason(static_cast<http::status>(response.status))),
                "\r\nContent-Type: application/x-amz-json-1.0\r\nContent-Length: ", body.size(),
                "\r\nx-amzn-RequestId: ", request_id, "\r\nx-amz-crc32: ", crc,
                "\r\nConnection: ", keep_alive ? "keep-alive" : "close",
                CorsHeaders(response.allowed_origin), "\r\n\r\n", body);
}

HttpParser::HttpParser() : state_(std::make_unique<State>()) {}

HttpParser::~HttpParser() = default;

absl::StatusOr<std::optional<HttpRequest>> HttpParser::Next() {
  boost::beast::error_code error;
  size_t used = 0;
  while (!error && used < unparsed_.size() && !state_->is_done()) {
    const bool in_header = !state_->is_header_done();
    used += state_->put(boost::asio::const_buffer(unparsed_.data() + used, unparsed_.size() - used),
                        error);
    // Beast's own limit does not count the lines that it has consumed.
    if (in_header && parsed_bytes_ + used > kMaxHeaderBytes) error = http::error::header_limit;
  }
  unparsed_.erase(0, used);
  parsed_bytes_ += used;
  // Beast does not limit a chunk's header or the trailer.
  const bool needs_more = error == http::error::need_more;
  if (error == http::error::header_limit || (needs_more && unparsed_.size() > kMaxHeaderBytes)) {
    return absl::ResourceExhaustedError("A request's headers have at most 16 KB");
  }
  if (error == http::error::body_limit)
    return absl::ResourceExhaustedError("A request's body has at most 16 MB");
  if (error && !needs_more)
    return absl::InvalidArgumentError("This is not a plain HTTP request: " + error.message());
  if (!state_->is_done()) return std::nullopt;
  auto& message = state_->get();
  HttpRequest request{std::string(message.method_string()),
                      std::string(message.target()),
                      {},
                      std::move(message.body()),
                      state_->keep_alive()};
  for (const auto& field : message)
    request.headers.emplace_back(absl::AsciiStrToLower(std::string(field.name_string())),
                                 std::string(field.value()));
  state_ = std::make_unique<State>();
  parsed_bytes_ = 0;
  return request;
}

bool HttpParser::TakeExpectation() {
  return state_->is_header_done() && state_->get().erase(http::field::expect) > 0;
}

}  // namespace hexad::dynamodb
