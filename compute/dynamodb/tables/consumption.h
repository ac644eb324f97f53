// The capacity that a request consumes, by AWS's rules, and the port that may refuse it.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "absl/status/statusor.h"
#include "compute/dynamodb/tables/table.h"

namespace hexad::dynamodb {

struct Consumption {
  std::string table;
  std::string index;  // empty: the table itself
  bool is_write = false;
  uint64_t half_units = 0;
  std::string key = {};      // the partition key, for people; empty for a scan
  uint64_t provisioned = 0;  // units a second; 0: on demand
  bool is_local = false;     // a local index uses its table's throughput and partitions
  bool shows_key = true;     // among the hot keys

  // Without units. `item` may lack the key.
  static Consumption Of(const Table& table, const std::string& index, bool is_write,
                        const Item& item);
};

class Limiter {
 public:
  virtual ~Limiter() = default;
  // ProvisionedThroughputExceededException if no capacity is left after `pending`.
  virtual absl::Status Admit(const Consumption& wanted, std::span<const Consumption> pending) = 0;
};

}  // namespace hexad::dynamodb
