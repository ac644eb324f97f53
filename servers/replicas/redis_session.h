// A connection to Redis on which nothing waits longer than its timeout. It connects when
// needed, and disconnects after any failure. Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "servers/replicas/replication.h"

struct redisContext;
struct ssl_st;

namespace hexad::servers {

class RedisSession {
 public:
  using Lines = std::vector<std::string>;
  using Info = std::map<std::string, std::string>;

  explicit RedisSession(PrimaryAccess server, process::Millis timeout = kReplicationTimeout)
      : server_(std::move(server)), timeout_(timeout) {}

  // The response's string, or those of its array. UNAUTHENTICATED if the login does not suffice.
  absl::StatusOr<Lines> Call(const Lines& words);
  absl::StatusOr<Info> ReadInfo(const char* section);

 private:
  struct Disconnect {
    void operator()(redisContext* context) const;
    void operator()(ssl_st* tls) const;
  };

  absl::Status Connect();
  absl::Status StartTls();
  void* ExchangeOverTls(const Lines& words);  // a redisReply, or null
  absl::StatusOr<Lines> Exchange(const Lines& words);
  absl::Status Fail(absl::Status why);

  const PrimaryAccess server_;
  const process::Millis timeout_;
  std::unique_ptr<redisContext, Disconnect> context_;
  std::unique_ptr<ssl_st, Disconnect> tls_;  // Debian 12's hiredis has no TLS
};

}  // namespace hexad::servers
