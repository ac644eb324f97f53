// Clients of any server of DynamoDB's API, each on its own connection. No peer checks a signature.
#pragma once

#include <memory>
#include <string>

#include "bench/peers/programs/upserts.h"

namespace hexad::peers {

// With `reads`, each request gets its item instead, and fails if there is none.
absl::StatusOr<std::unique_ptr<Store>> ConnectToDynamodb(const std::string& address, bool reads);

}  // namespace hexad::peers
