// What a response reports besides its items: consumed capacity and item collections.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/tables/items.h"
#include "compute/dynamodb/values/json_reader.h"
#include "compute/dynamodb/values/json_writer.h"

namespace hexad::dynamodb {

struct ReadCost {
  const Item& key;  // empty for a scan
  size_t bytes = 0;
  bool is_consistent = false;
  std::string index = {};  // empty for the table
};

// A plan keeps an empty one, and fills a copy.
class Usage {
 public:
  // A transaction costs twice as much, and reports each table, as a batch does.
  enum class Scope : uint8_t { kSingle, kBatch, kTransaction };

  Usage(Json request, Scope scope);

  void AddRead(Store& store, const Table& table, const ReadCost& cost);
  absl::Status AddWrite(Store& store, const Table& table, const Item& item,
                        const WriteUnits& units);
  // Ends the response.
  std::string Finish(JsonWriter& out) const;

 private:
  struct OfTable {
    const Table* table = nullptr;
    std::map<std::string, uint64_t> half_units;  // by index
    std::vector<Item> collections;
    uint64_t stored_bytes = 0;  // at most, with the local indexes
  };

  void Add(Store& store, const Table& table, Consumption consumed, uint64_t half_units);
  void WriteUnitsOf(JsonWriter& out, uint64_t half_units) const;
  void WriteCapacity(JsonWriter& out, const OfTable& used) const;
  void WriteCollections(JsonWriter& out) const;

  Scope scope_;
  std::string detail_;  // ReturnConsumedCapacity
  bool wants_collections_;
  bool has_writes_ = false;
  std::map<std::string, OfTable> tables_;
};

}  // namespace hexad::dynamodb
