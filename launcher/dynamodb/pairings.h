// Calls the operations of compute/dynamodb/api/regions.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "compute/dynamodb/wire/api_client.h"

namespace hexad::launcher {

struct Pairing {
  std::string region;                          // LABEL.RANDOM
  std::string seed;                            // empty once its first copy is complete
  std::map<std::string, std::string> cursors;  // by peer
};
using Pairings = std::map<std::string, Pairing>;  // by table

inline std::string LabelOfRegion(const std::string& region) {
  return region.substr(0, region.find('.'));
}

absl::StatusOr<Pairings> ListPairings(dynamodb::ApiClient& api);

// Carries one table's changes from a peer.
class ChangePump {
 public:
  explicit ChangePump(std::string cursor) : cursor_(std::move(cursor)) {}

  // One batch. True if `to` then has all that `from` had at the call.
  absl::StatusOr<bool> Step(dynamodb::ApiClient& from, dynamodb::ApiClient& to);

 private:
  std::string cursor_;
  std::string applied_;  // the last batch, if it was the end of the feed
};

}  // namespace hexad::launcher
