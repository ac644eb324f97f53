// Finds out what a request may do. Without a file of keys, a program on this machine may do anything.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/cluster_settings.h"
#include "compute/dynamodb/http/reloaded.h"
#include "compute/dynamodb/wire/access_keys.h"
#include "compute/dynamodb/wire/http_types.h"

namespace hexad::dynamodb {

inline constexpr std::string_view kUnavailableError = "ServiceUnavailable";

// Thread-safe.
class Authenticator {
 public:
  // `read_settings` may block. It is called at most once a second, and only for a request from a web page or
  // to a host name other than loopback.
  explicit Authenticator(std::function<absl::StatusOr<ClusterSettings>()> read_settings);

  // An invalid file admits nobody. It does not stop the compute, which also runs repairs.
  void UseKeys(const std::string& file);

  // A web page's request needs this as well as Identify.
  absl::Status CheckOrigin(std::string_view origin);
  // An unsigned health check gets a key without any permission.
  absl::StatusOr<AccessKey> Identify(const HttpRequest& request);
  // Why the file's present contents are not in force.
  absl::Status CheckKeys() { return keys_.outcome(); }

 private:
  absl::Status Refusal(const std::string& why);

  Reloaded<const AccessKeys> keys_;
  Reloaded<const ClusterSettings> settings_;
};

// Of its signature, which need not be valid.
std::string RegionOf(const HttpRequest& request);

}  // namespace hexad::dynamodb
