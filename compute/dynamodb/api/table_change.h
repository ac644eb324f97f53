// What CreateTable or UpdateTable asks for. Creating a table is changing an empty one.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/plan.h"
#include "compute/dynamodb/api/settings_change.h"
#include "compute/dynamodb/tables/store.h"
#include "compute/dynamodb/values/json_reader.h"

namespace hexad::dynamodb {

class TableChange {
 public:
  static absl::StatusOr<TableChange> OfCreate(Json request);
  static absl::StatusOr<TableChange> OfUpdate(Json request);
  // Like `source`, with the request's overrides. As on AWS, it gets no stream, TTL or protection.
  static absl::StatusOr<TableChange> OfRestore(Json request, const Table& source,
                                               const TableSettings& settings);

  // What must hold before it is applied, if anything.
  Needs::Precondition precondition() const {
    return settings_.enables_encryption() ? CheckDisksAreEncrypted : nullptr;
  }

  // Also saves it. REQUIRES: it is not from OfUpdate.
  absl::StatusOr<Table> Create(Store& store, const std::string& name, const Load& load = {}) const;

  // The caller saves the table.
  absl::Status Apply(Store& store, Table& table) const;

 private:
  absl::Status ParseSettings(Json request);
  absl::StatusOr<KeySchema> ParseKeySchema(Json json, size_t max_attributes) const;
  absl::Status ParseIndex(Index::Kind kind, Json json);
  absl::Status ParseIndexCapacity(Json index);
  absl::Status ApplySettings(Store& store, const Table& table, bool was_provisioned) const;
  absl::Status ApplyBilling(Table& table) const;
  absl::Status ApplyIndexes(Store& store, Table& table) const;
  absl::Status ApplyStream(Store& store, Table& table) const;

  std::map<std::string, Type> definitions_;
  KeySchema key_;  // only of a new table
  std::vector<Index> created_;
  std::vector<std::string> deleted_;
  std::map<std::string, Throughput> index_throughputs_;
  std::string billing_mode_;
  Throughput throughput_;                   // zeros: not given
  std::optional<std::string> stream_view_;  // empty: turn the stream off
  std::optional<bool> is_protected_;
  std::string table_class_;
  SettingsChange settings_;
};

// If the table has items, a job fills it.
absl::Status AddIndex(Store& store, Table& table, Index index);
absl::Status DropIndex(Store& store, Table& table, const std::string& name);

}  // namespace hexad::dynamodb
