// The part of a TableChange that concerns TableSettings. It changes only the members that a request names.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "compute/dynamodb/api/plan.h"
#include "compute/dynamodb/tables/settings.h"
#include "compute/dynamodb/values/json_reader.h"

namespace hexad::dynamodb {

class SettingsChange {
 public:
  // For a restore: starts from the source's capacities and encryption.
  void Inherit(const TableSettings& source);
  // `index` is empty for the table. Each of the two may be absent.
  absl::Status ParseCapacity(const std::string& index, Json on_demand_limit, Json warm);
  absl::Status ParseEncryption(Json specification);

  // Then the caller must ask CheckDisksAreEncrypted.
  bool enables_encryption() const { return is_encrypted_ == true; }
  // REQUIRES: `table` has its new indexes and billing.
  absl::Status Apply(const Table& table, TableSettings& settings) const;

 private:
  // Reads, then writes. 0: not given; -1 removes a limit.
  using Units = std::array<int64_t, 2>;
  struct CapacityChange {
    Units on_demand_limit;
    Units warm;
  };

  std::optional<TableSettings> inherited_;
  std::map<std::string, CapacityChange> capacities_;
  std::optional<bool> is_encrypted_;
  std::string kms_key_;
};

absl::Status CheckDisksAreEncrypted(Site& site);

}  // namespace hexad::dynamodb
