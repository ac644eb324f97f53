// The ClientRequestTokens of transactions. Each is stored in its transaction's commit, so it survives
// a failover exactly if the transaction does.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "compute/dynamodb/tables/store.h"

namespace hexad::dynamodb {

// Stores the token. False if the same request used it in the last ten minutes, and an error if another did.
absl::StatusOr<bool> ClaimToken(Store& store, std::string_view token,
                                const std::string& request_hash);
// Removes up to `limit` old ones. False if there was none.
absl::StatusOr<bool> TrimTokens(Store& store, size_t limit);

}  // namespace hexad::dynamodb
