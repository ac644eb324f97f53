// A table's settings that no request for items needs. They are beside its tags, under NAME/, so a
// request does not decode them, and 0.3.0 ignores them.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/tables/store.h"

namespace hexad::dynamodb {

// Of a table or a global index. Hexad only reports it. A zero is not set.
struct Capacity {
  std::string index = {};  // empty: the table's own
  Throughput on_demand_limit = {};
  Throughput warm = {};

  static auto Fields(auto& self) { return std::tie(self.index, self.on_demand_limit, self.warm); }
  bool operator==(const Capacity&) const = default;
};

struct TableSettings {
  uint64_t created_ms = 0;  // of their table: 0.3.0 deletes a table without them
  std::vector<Capacity> capacities = {};
  uint64_t on_demand_since_ms = 0;  // when UpdateTable last chose that billing; 0: never
  bool is_encrypted = false;        // the operator had declared that of the disks
  std::string kms_key = {};
  uint64_t recovery_days = 0;  // 0: off. The volume's retention was raised to it first.

  static auto Fields(auto& self) {
    return std::tie(self.created_ms, self.capacities, self.on_demand_since_ms, self.is_encrypted,
                    self.kms_key, self.recovery_days);
  }
  bool operator==(const TableSettings&) const = default;
  Capacity CapacityOf(const std::string& index) const;
  void SetCapacity(const Capacity& capacity);
};

inline std::string SettingsKey(const std::string& table) { return table + "/"; }

absl::StatusOr<TableSettings> ReadSettings(Store& store, const Table& table);
absl::Status SaveSettings(Store& store, const Table& table, TableSettings settings);

}  // namespace hexad::dynamodb
