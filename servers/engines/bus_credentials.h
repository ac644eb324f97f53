// Certificates for the bus of a Redis Cluster on hosts, which takes no password.
//
// A shard shows its host's certificate as a server, and the group's as a client. Redis checks both
// against one file. So that file trusts the cluster's CA for servers only: otherwise any reader, and
// any other group, could join the bus.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace hexad::servers {

struct BusCredentials {
  std::string identity;  // a self-signed certificate, and its key
  std::string trust;
};

// Every host derives the same from the group's password. `authorities` is the text of ca.crt.
absl::StatusOr<BusCredentials> DeriveBusCredentials(const std::string& password, uint64_t group_id,
                                                    const std::string& authorities);

}  // namespace hexad::servers
