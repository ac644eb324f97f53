#include "quorum/lease.h"

#include "quorum/base/check.h"

namespace hexad::quorum {
namespace {

constexpr uint64_t kLeaseTag = 0x1ea5;
constexpr int kLeaseTagShift = 48;
constexpr int kLeaseUnitsShift = 40;
static_assert(kMaxLeaseLength <= kLeaseUnit * 0xff);

}  // namespace

bool IsValidLeaseLength(Duration length) {
  return length >= Duration() && length <= kMaxLeaseLength &&
         length.nanos() % kLeaseUnit.nanos() == 0;
}

uint64_t MakeClaimant(uint64_t entropy, Duration lease_length) {
  INVARIANT(IsValidLeaseLength(lease_length));
  if (lease_length == Duration())
    return entropy >> kLeaseTagShift == kLeaseTag ? ~entropy : entropy;
  const auto units = static_cast<uint64_t>(lease_length.nanos() / kLeaseUnit.nanos());
  const uint64_t low_bits = entropy % (uint64_t{1} << kLeaseUnitsShift);
  return kLeaseTag << kLeaseTagShift | units << kLeaseUnitsShift | low_bits;
}

Duration LeaseLengthOf(EpochId epoch) {
  if (epoch.claimant >> kLeaseTagShift != kLeaseTag) return Duration();
  const Duration length =
      kLeaseUnit * static_cast<int64_t>((epoch.claimant >> kLeaseUnitsShift) & 0xff);
  return IsValidLeaseLength(length) ? length : Duration();
}

}  // namespace hexad::quorum
