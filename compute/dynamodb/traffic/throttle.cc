#include "compute/dynamodb/traffic/throttle.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "compute/dynamodb/values/error.h"

namespace hexad::dynamodb {
namespace {

constexpr Duration kBurst = Duration::Seconds(1);
constexpr Duration kMaxDebt = Duration::Seconds(20);  // boto3 retries for 25 s
// Units a second, from AWS's quotas.
constexpr uint64_t kOnDemandRate = 40'000;
constexpr uint64_t kKeyWriteRate = 1'000;
constexpr uint64_t kKeyReadRate = 3'000;

std::string_view OwnerOf(const Consumption& use) {
  return use.is_local ? std::string_view() : use.index;
}

// Of the table or global index that `use` names, or of its key.
struct Bucket {
  const Consumption& use;
  bool is_of_key = false;

  uint64_t rate() const {
    if (is_of_key) return use.is_write ? kKeyWriteRate : kKeyReadRate;
    return use.provisioned == 0 ? kOnDemandRate : use.provisioned;
  }
  // It has the rate, so a new throughput starts with a full bucket.
  std::string Name() const {
    return Concat(rate(), use.is_write ? " write" : " read", " units a second for table ",
                  use.table, OwnerOf(use).empty() ? "" : ", index " + use.index,
                  is_of_key ? ", partition key " + use.key : "");
  }
  Duration TimeToRefill(const Consumption& other) const {
    const bool is_own = other.is_write == use.is_write && OwnerOf(other) == OwnerOf(use) &&
                        other.table == use.table && (!is_of_key || other.key == use.key);
    return Duration::Micros(is_own ? static_cast<int64_t>(other.half_units * 500'000 / rate()) : 0);
  }
};

std::vector<Bucket> BucketsOf(const Consumption& use) {
  if (use.key.empty()) return {{use, false}};
  return {{use, false}, {use, true}};
}

}  // namespace

absl::Status Throttle::Admit(const std::string& volume, const Consumption& wanted,
                             std::span<const Consumption> pending, Instant now) const {
  for (const Bucket& bucket : BucketsOf(wanted)) {
    const auto found = full_at_.find(Concat(volume, " ", bucket.Name()));
    Instant full_at = found == full_at_.end() ? now : std::max(now, found->second);
    for (const Consumption& earlier : pending) full_at = full_at + bucket.TimeToRefill(earlier);
    if (full_at - now < kBurst) continue;
    return ApiError(kThrottledError,
                    Concat("This volume's --throttle allows ", bucket.Name(), "; retry later"));
  }
  return absl::OkStatus();
}

void Throttle::Charge(const std::string& volume, const Consumption& consumed, Instant now) {
  if (now >= next_sweep_) {
    std::erase_if(full_at_, [now](const auto& bucket) { return bucket.second <= now; });
    next_sweep_ = now + kBurst;
  }
  for (const Bucket& bucket : BucketsOf(consumed)) {
    Instant& full_at = full_at_[Concat(volume, " ", bucket.Name())];
    full_at = std::min(std::max(full_at, now) + bucket.TimeToRefill(consumed), now + kMaxDebt);
  }
}

}  // namespace hexad::dynamodb
