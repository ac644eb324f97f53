// The variables with which a user's command finds a database (docs/guides/chaos.md).
#pragma once

#include <string>
#include <vector>

namespace hexad::cli {

struct ClientTarget {
  std::string url;  // its scheme tells the kind of database
  std::string host;
  int port = 0;
  std::string database;  // of PostgreSQL's protocol
};

// KEY=VALUE. DynamoDB gets dummy keys, unless it has TLS and so real ones.
std::vector<std::string> ClientEnvironment(const ClientTarget& target);

}  // namespace hexad::cli
