// Describes a table in a response.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/site.h"
#include "compute/dynamodb/tables/settings.h"
#include "compute/dynamodb/tables/store.h"
#include "compute/dynamodb/values/json_writer.h"

namespace hexad::dynamodb {

void WriteKeySchema(JsonWriter& out, const KeySchema& schema);
// The key attributes of the table and its indexes, with their types.
std::map<std::string, Type> KeyAttributesOf(const Table& table);
std::string_view BillingModeOf(const Table& table);
// Its name, ARN and id.
void WriteTableNames(JsonWriter& out, const Table& table, std::string_view region);
void WriteTimeToLive(JsonWriter& out, const Table& table);
// What a backup says about its table.
void WriteSourceTable(JsonWriter& out, const Backup& backup, const TableSettings& settings,
                      std::string_view region);

// A JSON object.
absl::StatusOr<std::string> DescribeTable(Store& store, const Table& table, std::string_view status,
                                          std::string_view region);

}  // namespace hexad::dynamodb
