// Finds out what a request may do. Without a file of keys, a program on this machine may do anything.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "compute/dynamodb/http/reloaded.h"
#include "compute/dynamodb/wire/access_keys.h"
#include "compute/dynamodb/wire/http_types.h"

namespace hexad::dynamodb {

// Thread-safe.
class Authenticator {
 public:
  // An invalid file admits nobody. It does not stop the compute, which also runs repairs.
  void UseKeys(const std::string& file);

  // An unsigned health check gets a key without any permission.
  absl::StatusOr<AccessKey> Identify(const HttpRequest& request);
  // Why the file's present contents are not in force.
  absl::Status CheckKeys() { return keys_.outcome(); }

 private:
  Reloaded<const AccessKeys> keys_;
};

// Of its signature, which need not be valid.
std::string RegionOf(const HttpRequest& request);

}  // namespace hexad::dynamodb
