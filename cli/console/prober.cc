#include "cli/console/prober.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "process/status_macros.h"

namespace hexad::console {
namespace {

using Json = nlohmann::ordered_json;

constexpr size_t kMostTables = 500;
constexpr size_t kMostValueBytes = 200;  // of a value

constexpr char kTables[] =
    "select name from sqlite_schema where type = 'table' and name not like 'sqlite~_%' escape '~' "
    "order by name";

std::optional<int64_t> NumberIn(const Found& found) {
  if (found.rows.size() != 1 || found.columns.size() != 1 || !found.rows[0][0].has_value())
    return std::nullopt;
  int64_t number = 0;
  return absl::SimpleAtoi(*found.rows[0][0], &number) ? std::optional(number) : std::nullopt;
}

Json TextJson(const std::optional<std::string>& value) {
  if (!value.has_value()) return nullptr;
  return value->size() <= kMostValueBytes ? *value
                                          : absl::StrCat(value->substr(0, kMostValueBytes), "...");
}

Json FoundJson(const Found& found) {
  Json rows = Json::array();
  for (const auto& row : found.rows) {
    Json values = Json::array();
    for (const auto& value : row) values.push_back(TextJson(value));
    rows.push_back(std::move(values));
  }
  return {{"columns", found.columns}, {"rows", std::move(rows)}, {"more", found.more}};
}

}  // namespace

void Prober::MoveTo(std::string address) {
  absl::MutexLock lock(&mutex_);
  address_ = std::move(address);
}

std::string Prober::address() const {
  absl::MutexLock lock(&mutex_);
  return address_;
}

std::string Prober::TextOf(const std::string& query) {
  return query.empty() ? "rows in all tables" : query;
}

absl::StatusOr<std::string> Prober::CountAllTables(SqlReader& reader,
                                                   SqlReader::Deadline deadline) const {
  ASSIGN_OR_RETURN(const auto tables, reader.Ask(kTables, kMostTables, deadline));
  const std::string counts =
      absl::StrJoin(tables.rows, " + ", [](std::string* out, const auto& row) {
        absl::StrAppend(out, "(select count(*) from \"",
                        absl::StrReplaceAll(*row[0], {{"\"", "\"\""}}), "\")");
      });
  return absl::StrCat("select ", counts.empty() ? "0" : counts);
}

absl::StatusOr<Json> Prober::AsOf(uint64_t lsn) const {
  const auto deadline = std::chrono::steady_clock::now() + kLongest;
  ASSIGN_OR_RETURN(auto reader,
                   SqlReader::Connect({address(), "hexad", absl::StrCat(volume_, "@", lsn)},
                                      kLongest, deadline));
  ASSIGN_OR_RETURN(const auto query, query_.empty() ? CountAllTables(reader, deadline)
                                                    : absl::StatusOr<std::string>(query_));
  ASSIGN_OR_RETURN(const auto found, reader.Ask(query, kMostRows, deadline));
  if (const auto number = NumberIn(found)) return Json{{"rows", *number}, {"found", nullptr}};
  return Json{{"rows", found.rows.size()}, {"found", FoundJson(found)}};
}

}  // namespace hexad::console
