#include "launcher/servers/replicas/redis_session.h"

#include <hiredis/hiredis.h>

#include <chrono>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace hexad::launcher {

void RedisSession::Disconnect::operator()(redisContext* context) const { redisFree(context); }

absl::StatusOr<RedisSession::Lines> RedisSession::Call(const Lines& words) {
  if (context_ == nullptr) {
    if (absl::Status connected = Connect(); !connected.ok()) return connected;
  }
  return Exchange(words);
}

absl::StatusOr<RedisSession::Info> RedisSession::ReadInfo(const char* section) {
  const auto text = Call({"INFO", section});
  if (!text.ok()) return text.status();
  Info info;
  for (const auto line : absl::StrSplit(absl::StrJoin(*text, ""), "\r\n")) {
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
  if (server_.password.empty()) return absl::OkStatus();
  return Exchange({"AUTH", server_.user.empty() ? "default" : server_.user, server_.password})
      .status();
}

absl::StatusOr<RedisSession::Lines> RedisSession::Exchange(const Lines& words) {
  std::vector<const char*> starts;
  std::vector<size_t> lengths;
  for (const std::string& word : words) {
    starts.push_back(word.data());
    lengths.push_back(word.size());
  }
  const std::unique_ptr<redisReply, decltype(&freeReplyObject)> reply(
      static_cast<redisReply*>(redisCommandArgv(context_.get(), static_cast<int>(words.size()),
                                                starts.data(), lengths.data())),
      freeReplyObject);
  if (reply == nullptr) return Fail(absl::UnavailableError(context_->errstr));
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
  context_.reset();
  return why;
}

}  // namespace hexad::launcher
