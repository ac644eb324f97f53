// The latest refused connection of each user, in a file that all processes of a cluster share.
// It is an array of 128 Refusals. Users whose ids are equal modulo 64 share an entry.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

namespace hexad::process {

enum class Service : uint16_t {
  kDatabase,  // a database server, its endpoint or pool, the SQL endpoint, DynamoDB's API
  kStorage,   // the gRPC services and the relay, which reach every volume
};

struct Refusal {
  int64_t time_s = 0;  // since 1970; 0 in an unused entry
  uid_t user = 0;      // may be kUnknownUser
  Service service = Service::kDatabase;
  uint16_t port = 0;  // 0 for a Unix socket
};

// Stores it and logs it to stderr, unless its entry is less than a minute old.
void RecordRefusal(int file, const Refusal& refusal);
std::vector<Refusal> ReadRefusals(int file);

// "user ci". It reads only /etc/passwd, because a directory service could block a server's thread.
std::string DescribeUser(uid_t user);

}  // namespace hexad::process
