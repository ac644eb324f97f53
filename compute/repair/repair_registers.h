// The keys and values of the registers that repairs use.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "compute/io/register_client.h"
#include "compute/repair/core/health.h"

namespace hexad::compute {

inline constexpr char kOrdersKey[] = "orders";
inline constexpr char kHealingKey[] = "healing";      // the number of the last floor, in decimal
inline constexpr char kAdmissionKey[] = "admission";  // the last healing's RaiseFloorRequest
inline constexpr char kMembersPrefix[] = "members/";
// "members/" and the PG's id in 16 hex digits. The value is proto::EncodeMembership's.
std::string MembersKey(PgId pg);

// The next number for a ballot floor. An attempt that is repeated skips one, which does no harm.
absl::StatusOr<uint32_t> TakeHealingNumber(RegisterClient& registers, Duration timeout);

// The value of the register "orders".
struct StoredOrders {
  NodeOrders nodes;
  std::optional<SpreadOrder> spread = {};
};
std::string EncodeOrders(const StoredOrders& orders);
absl::StatusOr<StoredOrders> DecodeOrders(const std::string& value);  // DATA_LOSS
absl::StatusOr<StoredOrders> ReadStoredOrders(RegisterClient& registers, Duration timeout);
absl::StatusOr<NodeOrders> ReadOrders(RegisterClient& registers, Duration timeout);

}  // namespace hexad::compute
