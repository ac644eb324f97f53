#include "compute/dynamodb/api/backups/recovery_operations.h"

#include <algorithm>

#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/tables/settings.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/json_writer.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr uint64_t kRecoveryDayMs = 86'400'000;
constexpr int64_t kDefaultRecoveryDays = 35;

absl::StatusOr<const Table*> FindRecoverableTable(Store& store, const Request& request) {
  auto table = store.FindAnyTable(TableNameIn(request["TableName"].text()));
  if (ErrorType(table.status()) != kNotFoundError) return table;
  return ApiError("TableNotFoundException", std::string(table.status().message()));
}

}  // namespace

absl::StatusOr<std::string> DescribeContinuousBackups(const Request& request, Site& site) {
  uint64_t created_ms = 0;
  TableSettings settings;
  const auto read = [&](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const Table* table, FindRecoverableTable(store, request));
    ASSIGN_OR_RETURN(settings, ReadSettings(store, *table));
    created_ms = table->created_ms;
    return "";
  };
  RETURN_IF_ERROR(site.Read(read).status());
  ASSIGN_OR_RETURN(const uint64_t oldest_ms, site.OldestRetainedMs());
  // Some SDKs send whole seconds, and a table's commit is a little later than its time.
  const uint64_t earliest_ms = (std::max(oldest_ms, created_ms + 100) / 1000 + 1) * 1000;
  const uint64_t latest_ms = site.NowMs();
  // The operator may have shortened the retention since.
  const uint64_t days = std::min(settings.recovery_days, site.RetentionMs() / kRecoveryDayMs);
  JsonWriter out;
  out.Object("ContinuousBackupsDescription").Text("ContinuousBackupsStatus", "ENABLED");
  out.Object("PointInTimeRecoveryDescription")
      .Text("PointInTimeRecoveryStatus", days > 0 ? "ENABLED" : "DISABLED");
  if (days > 0) out.Number("RecoveryPeriodInDays", days);
  return out.Time("EarliestRestorableDateTime", std::min(earliest_ms, latest_ms))
      .Time("LatestRestorableDateTime", latest_ms)
      .Finish();
}

absl::StatusOr<std::string> UpdateContinuousBackups(const Request& request, Site& site) {
  const Json wanted = request["PointInTimeRecoverySpecification"];
  const auto days =
      static_cast<uint64_t>(wanted["PointInTimeRecoveryEnabled"].boolean()
                                ? wanted["RecoveryPeriodInDays"].integer(kDefaultRecoveryDays)
                                : 0);
  RETURN_IF_ERROR(DescribeContinuousBackups(request, site).status());  // the table exists
  if (days * kRecoveryDayMs > site.RetentionMs())
    RETURN_IF_ERROR(site.SetRetentionMs(days * kRecoveryDayMs));
  const auto save = [&](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const Table* table, FindRecoverableTable(store, request));
    ASSIGN_OR_RETURN(TableSettings settings, ReadSettings(store, *table));
    settings.recovery_days = days;
    RETURN_IF_ERROR(SaveSettings(store, *table, settings));
    return "";
  };
  RETURN_IF_ERROR(site.Write(save).status());
  return DescribeContinuousBackups(request, site);
}

}  // namespace hexad::dynamodb
