#include "compute/dynamodb/api/settings_change.h"

#include <algorithm>

#include "compute/dynamodb/api/site.h"
#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

Throughput ChangedUnits(Throughput old, std::array<int64_t, 2> given) {
  const auto changed = [](uint64_t before, int64_t units) {
    return units == 0 ? before : static_cast<uint64_t>(std::max<int64_t>(units, 0));
  };
  return {changed(old.reads, given[0]), changed(old.writes, given[1])};
}

}  // namespace

void SettingsChange::Inherit(const TableSettings& source) {
  inherited_ = {.capacities = source.capacities,
                .is_encrypted = source.is_encrypted,
                .kms_key = source.kms_key};
}

absl::Status SettingsChange::ParseCapacity(const std::string& index, Json on_demand_limit,
                                           Json warm) {
  const Json reads = on_demand_limit["MaxReadRequestUnits"];
  const Json writes = on_demand_limit["MaxWriteRequestUnits"];
  if (reads.integer(1) == 0 || writes.integer(1) == 0)
    return Invalid("A limit in OnDemandThroughput is at least 1, or -1 for none");
  capacities_[index] = {
      {reads.integer(), writes.integer()},
      {warm["ReadUnitsPerSecond"].integer(), warm["WriteUnitsPerSecond"].integer()}};
  return absl::OkStatus();
}

absl::Status SettingsChange::ParseEncryption(Json specification) {
  if (!specification) return absl::OkStatus();
  if (!specification["Enabled"] && specification.size() > 0)
    return Invalid("SSESpecification needs Enabled beside SSEType or KMSMasterKeyId");
  is_encrypted_ = specification["Enabled"].boolean();
  if (!enables_encryption()) return absl::OkStatus();
  if (specification["SSEType"].text("KMS") != "KMS") return Invalid("The only SSEType is KMS");
  kms_key_ = specification["KMSMasterKeyId"].text();
  return kms_key_.size() <= 2048 ? absl::OkStatus()
                                 : Invalid("KMSMasterKeyId has at most 2048 bytes");
}

absl::Status SettingsChange::Apply(const Table& table, TableSettings& settings) const {
  const bool is_on_demand = table.throughput.reads == 0;
  if (inherited_.has_value()) settings = *inherited_;
  for (const auto& [index, change] : capacities_) {
    if (!is_on_demand && std::ranges::max(change.on_demand_limit) > 0)
      return Invalid("OnDemandThroughput needs BillingMode PAY_PER_REQUEST");
    const Capacity old = settings.CapacityOf(index);
    const Throughput warm = ChangedUnits(old.warm, change.warm);
    if (warm.reads < old.warm.reads || warm.writes < old.warm.writes)
      return Invalid("WarmThroughput cannot be decreased");
    settings.SetCapacity({index, ChangedUnits(old.on_demand_limit, change.on_demand_limit), warm});
  }
  std::erase_if(settings.capacities, [&table](const Capacity& capacity) {
    return !capacity.index.empty() && table.FindIndex(capacity.index) == nullptr;
  });
  for (Capacity& capacity : settings.capacities) {
    if (!is_on_demand) capacity.on_demand_limit = {};
  }
  if (!is_encrypted_.has_value()) return absl::OkStatus();
  settings.is_encrypted = *is_encrypted_;
  settings.kms_key = kms_key_;
  return absl::OkStatus();
}

absl::Status CheckDisksAreEncrypted(Site& site) {
  ASSIGN_OR_RETURN(const bool are_encrypted, site.HasEncryptedDisks());
  if (are_encrypted) return absl::OkStatus();
  return Invalid(
      "Hexad does not encrypt tables itself. For SSESpecification, encrypt the storage nodes' "
      "disks, and declare that with hexad dynamodb --encrypted-disks");
}

}  // namespace hexad::dynamodb
