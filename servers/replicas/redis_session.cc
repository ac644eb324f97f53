#include "servers/replicas/redis_session.h"

#include <hiredis/hiredis.h>
#include <openssl/ssl.h>

#include <array>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "process/status_macros.h"

namespace hexad::servers {

void RedisSession::Disconnect::operator()(redisContext* context) const { redisFree(context); }
void RedisSession::Disconnect::operator()(ssl_st* tls) const { SSL_free(tls); }

absl::StatusOr<RedisSession::Lines> RedisSession::Call(const Lines& words) {
  if (context_ == nullptr) {
    RETURN_IF_ERROR(Connect());
  }
  return Exchange(words);
}

absl::StatusOr<RedisSession::Info> RedisSession::ReadInfo(const char* section) {
  ASSIGN_OR_RETURN(const auto text, Call({"INFO", section}));
  Info info;
  for (const auto line : absl::StrSplit(absl::StrJoin(text, ""), "\r\n")) {
    info.insert(std::pair<std::string, std::string>(absl::StrSplit(line, absl::MaxSplits(':', 1))));
  }
  return info;
}

absl::Status RedisSession::Connect() {
  const auto micros = std::chrono::microseconds(timeout_).count();
  const timeval timeout{.tv_sec = micros / 1'000'000, .tv_usec = micros % 1'000'000};
  context_.reset(redisConnectWithTimeout(server_.host.c_str(), server_.port, timeout));
  if (context_ == nullptr) return absl::ResourceExhaustedError("out of memory");
  if (context_->err != 0 || redisSetTimeout(context_.get(), timeout) != REDIS_OK) {
    return Fail(absl::UnavailableError(context_->errstr));
  }
  if (!server_.authority.empty()) RETURN_IF_ERROR(StartTls());
  if (server_.password.empty()) return absl::OkStatus();
  return Exchange({"AUTH", server_.user.empty() ? "default" : server_.user, server_.password})
      .status();
}

// A host's own replica is on loopback, which its certificate does not name.
absl::Status RedisSession::StartTls() {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> settings(SSL_CTX_new(TLS_client_method()),
                                                                   SSL_CTX_free);
  if (settings != nullptr &&
      SSL_CTX_load_verify_file(settings.get(), server_.authority.c_str()) == 1)
    tls_.reset(SSL_new(settings.get()));
  if (tls_ == nullptr) return Fail(absl::UnavailableError("cannot load " + server_.authority));
  SSL_set_verify(tls_.get(), SSL_VERIFY_PEER, nullptr);
  if ((server_.host == "127.0.0.1" || SSL_set1_host(tls_.get(), server_.host.c_str()) == 1) &&
      SSL_set_fd(tls_.get(), context_->fd) == 1 && SSL_connect(tls_.get()) == 1) {
    return absl::OkStatus();
  }
  return Fail(absl::UnavailableError(
      absl::StrCat("the TLS handshake failed; certificate check: ",
                   X509_verify_cert_error_string(SSL_get_verify_result(tls_.get())))));
}

void* RedisSession::ExchangeOverTls(const Lines& words) {
  std::string request = absl::StrCat("*", words.size(), "\r\n");
  for (const std::string& word : words)
    absl::StrAppend(&request, "$", word.size(), "\r\n", word, "\r\n");
  size_t bytes = 0;
  if (SSL_write_ex(tls_.get(), request.data(), request.size(), &bytes) != 1) return nullptr;
  void* reply = nullptr;
  std::array<char, 4'096> buffer{};
  while (reply == nullptr && SSL_read_ex(tls_.get(), buffer.data(), buffer.size(), &bytes) == 1 &&
         redisReaderFeed(context_->reader, buffer.data(), bytes) == REDIS_OK &&
         redisReaderGetReply(context_->reader, &reply) == REDIS_OK) {
  }
  return reply;
}

absl::StatusOr<RedisSession::Lines> RedisSession::Exchange(const Lines& words) {
  std::vector<const char*> starts;
  std::vector<size_t> lengths;
  for (const std::string& word : words) {
    starts.push_back(word.data());
    lengths.push_back(word.size());
  }
  const std::unique_ptr<redisReply, decltype(&freeReplyObject)> reply(
      static_cast<redisReply*>(tls_ != nullptr ? ExchangeOverTls(words)
                                               : redisCommandArgv(context_.get(),
                                                                  static_cast<int>(words.size()),
                                                                  starts.data(), lengths.data())),
      freeReplyObject);
  if (reply == nullptr)
    return Fail(absl::UnavailableError(tls_ != nullptr ? "it does not respond" : context_->errstr));
  const auto text = [](const redisReply& part) {
    return part.str == nullptr ? std::string() : std::string(part.str, part.len);
  };
  if (reply->type == REDIS_REPLY_ERROR) {
    const std::string error = text(*reply);
    const bool is_denied = error.starts_with("NOAUTH") || error.starts_with("WRONGPASS") ||
                           error.starts_with("NOPERM");
    return Fail(is_denied ? absl::UnauthenticatedError(error) : absl::AbortedError(error));
  }
  if (reply->type != REDIS_REPLY_ARRAY) return Lines{text(*reply)};
  Lines lines;
  for (size_t i = 0; i < reply->elements; ++i) lines.push_back(text(*reply->element[i]));
  return lines;
}

absl::Status RedisSession::Fail(absl::Status why) {
  tls_.reset();
  context_.reset();
  return why;
}

}  // namespace hexad::servers
