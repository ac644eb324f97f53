// The variables with which a user's command finds a database (docs/guides/chaos.md).
#pragma once

#include <string>
#include <vector>

namespace hexad::cli {

struct ClientTarget {
  std::string url;  // its scheme tells the kind of database
  std::string host;
  int port = 0;
  std::string database;          // of PostgreSQL's protocol
  std::string key_id = "hexad";  // these two are DynamoDB's
  std::string secret = "hexad";
};

// KEY=VALUE. With TLS, DynamoDB's client keeps the user's own keys.
std::vector<std::string> ClientEnvironment(const ClientTarget& target);

}  // namespace hexad::cli
