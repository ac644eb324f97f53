#include "compute/dynamodb/api/backups/backup_operations.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "absl/strings/str_format.h"
#include "compute/dynamodb/api/backups/restore.h"
#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/api/table_change.h"
#include "compute/dynamodb/api/table_description.h"
#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr size_t kMaxBackups = 256;

std::string BackupArn(const Backup& backup, std::string_view region) {
  return Concat(TableArn(region, backup.table.name), "/backup/",
                backup.clone.substr(kBackupPrefix.size()));
}

std::string CloneIn(std::string_view arn) {
  return Concat(kBackupPrefix, arn.substr(arn.rfind('/') + 1));
}
std::string_view TypeOf(const Backup& backup) { return backup.is_temporary ? "SYSTEM" : "USER"; }
uint64_t MicrosOf(Json seconds) {
  return static_cast<uint64_t>(std::max<int64_t>(seconds.millionths(), 0));
}

JsonWriter& WriteDetails(JsonWriter& out, const Backup& backup, std::string_view status,
                         std::string_view region) {
  out.Text("BackupArn", BackupArn(backup, region))
      .Text("BackupName", backup.name)
      .Text("BackupStatus", status)
      .Text("BackupType", TypeOf(backup));
  return out.Number("BackupSizeBytes", backup.bytes)
      .Time("BackupCreationDateTime", backup.created_ms);
}

absl::StatusOr<TableSettings> SettingsInBackup(Site& site, const Backup& backup) {
  TableSettings settings;
  const auto read = [&](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(settings, ReadSettings(store, backup.table));
    return "";
  };
  RETURN_IF_ERROR(site.ReadClone(backup.clone, read).status());
  return settings;
}

std::string DescriptionOf(const Backup& backup, const TableSettings& settings,
                          std::string_view status, std::string_view region) {
  JsonWriter out;
  WriteDetails(out.Object("BackupDescription").Object("BackupDetails"), backup, status, region)
      .End();
  WriteSourceTable(out, backup, settings, region);
  return out.Finish();
}

absl::StatusOr<std::vector<Backup>> AvailableBackups(Site& site) {
  ASSIGN_OR_RETURN(std::vector<Backup> backups, site.ListBackups());
  ASSIGN_OR_RETURN(const std::set<std::string> clones, site.ListClones());
  std::erase_if(backups, [&](const Backup& backup) { return !clones.contains(backup.clone); });
  return backups;
}

absl::StatusOr<Backup> FindBackup(const Request& request, Site& site) {
  ASSIGN_OR_RETURN(const std::vector<Backup> backups, AvailableBackups(site));
  const auto found =
      std::ranges::find(backups, CloneIn(request["BackupArn"].text()), &Backup::clone);
  if (found != backups.end()) return *found;
  return ApiError("BackupNotFoundException", "This volume has no such backup; see ListBackups");
}

// Fills in what a backup says about its table.
Plan PlanSurvey(const std::string& name, Backup& backup,
                std::string_view missing = " was not found in this volume") {
  return [name, &backup, missing](Store& store) -> absl::StatusOr<std::string> {
    const auto table = store.FindAnyTable(name);
    if (ErrorType(table.status()) == kNotFoundError)
      return ApiError("TableNotFoundException", Concat("Table ", Quote(name), missing));
    RETURN_IF_ERROR(table.status());
    if ((*table)->is_loading())
      return ApiError("TableInUseException", Concat("Table ", name, " is still being filled"));
    ASSIGN_OR_RETURN(const Tree::Counts counts, store.tree((*table)->root).ReadCounts());
    backup.table = **table;
    backup.items = counts.items;
    backup.bytes = counts.bytes;
    return "";
  };
}

absl::Status AddNew(Site& site, Backup& backup, uint64_t lsn) {
  ASSIGN_OR_RETURN(const std::vector<Backup> others, site.ListBackups());
  // A restore must stay possible when the limit is reached.
  if (std::ranges::count(others, backup.is_temporary, &Backup::is_temporary) >=
      int64_t{kMaxBackups}) {
    return ApiError(kLimitError, "A volume has at most 256 backups; delete some");
  }
  backup.created_ms = site.NowMs();
  backup.clone =
      Concat(kBackupPrefix, absl::StrFormat("%014d-%08x", backup.created_ms, site.Random()));
  return site.AddBackup(backup, lsn);
}

absl::StatusOr<std::string> BeginRestore(const Request& request, Site& site, const Backup& backup) {
  ASSIGN_OR_RETURN(const TableSettings settings, SettingsInBackup(site, backup));
  ASSIGN_OR_RETURN(const TableChange change,
                   TableChange::OfRestore(request.json, backup.table, settings));
  if (change.precondition() != nullptr) RETURN_IF_ERROR(change.precondition()(site));
  const std::string name = request["TargetTableName"].string();
  return site.Write([&](Store& store) -> absl::StatusOr<std::string> {
    const auto table =
        change.Create(store, name, {Load::Kind::kRestore, backup.clone, backup.table.name});
    if (ErrorType(table.status()) == kInUseError)
      return ApiError("TableAlreadyExistsException",
                      Concat("Table ", name, " already exists; restore to a new name"));
    RETURN_IF_ERROR(table.status());
    ASSIGN_OR_RETURN(const std::string description,
                     DescribeTable(store, *table, "CREATING", request.region));
    return JsonWriter().Raw("TableDescription", description).Finish();
  });
}

absl::StatusOr<uint64_t> RestorePointOf(const Request& request, Site& site) {
  const Json time = request["RestoreDateTime"];
  if (!time != request["UseLatestRestorableTime"].boolean())
    return Invalid("Give either RestoreDateTime or UseLatestRestorableTime");
  if (!time) return site.LsnAt(std::nullopt);
  auto lsn =
      MicrosOf(time) / 1000 > site.NowMs() ? absl::OutOfRangeError("") : site.LsnAt(MicrosOf(time));
  if (absl::IsFailedPrecondition(lsn.status()))
    return ApiError("InvalidRestoreTimeException", std::string(lsn.status().message()));
  if (!absl::IsOutOfRange(lsn.status())) return lsn;
  return ApiError("InvalidRestoreTimeException",
                  "RestoreDateTime is outside the window that DescribeContinuousBackups shows");
}

bool IsWanted(const Request& request, const Backup& backup) {
  const std::string_view type = request["BackupType"].text("USER");
  const Json until = request["TimeRangeUpperBound"];
  const uint64_t created_us = backup.created_ms * 1000;
  return (type == "ALL" || type == TypeOf(backup)) &&
         TableNameIn(request["TableName"].text(backup.table.name)) == backup.table.name &&
         created_us >= MicrosOf(request["TimeRangeLowerBound"]) &&
         (!until || created_us < MicrosOf(until)) &&
         backup.clone > CloneIn(request["ExclusiveStartBackupArn"].text());
}

}  // namespace

absl::StatusOr<std::string> CreateBackup(const Request& request, Site& site) {
  Backup backup{.name = request["BackupName"].string()};
  ASSIGN_OR_RETURN(const uint64_t lsn, site.LsnAt(std::nullopt));
  RETURN_IF_ERROR(
      site.ReadAt(lsn, PlanSurvey(TableNameIn(request["TableName"].text()), backup)).status());
  RETURN_IF_ERROR(AddNew(site, backup, lsn));
  JsonWriter out;
  return WriteDetails(out.Object("BackupDetails"), backup, "AVAILABLE", request.region).Finish();
}

absl::StatusOr<std::string> DescribeBackup(const Request& request, Site& site) {
  ASSIGN_OR_RETURN(const Backup backup, FindBackup(request, site));
  ASSIGN_OR_RETURN(const TableSettings settings, SettingsInBackup(site, backup));
  return DescriptionOf(backup, settings, "AVAILABLE", request.region);
}

absl::StatusOr<std::string> DeleteBackup(const Request& request, Site& site) {
  ASSIGN_OR_RETURN(const Backup backup, FindBackup(request, site));
  ASSIGN_OR_RETURN(const std::set<std::string> in_use, ClonesInUse(site));
  if (in_use.contains(backup.clone))
    return ApiError("BackupInUseException",
                    "A table is being restored from this backup; wait, or delete that table");
  RETURN_IF_ERROR(site.RemoveBackup(backup.clone));
  return DescriptionOf(backup, {}, "DELETED", request.region);
}

absl::StatusOr<std::string> ListBackups(const Request& request, Site& site) {
  ASSIGN_OR_RETURN(std::vector<Backup> backups, AvailableBackups(site));
  std::erase_if(backups, [&](const Backup& backup) { return !IsWanted(request, backup); });
  JsonWriter out;
  if (const auto limit = static_cast<size_t>(request["Limit"].integer(100));
      backups.size() > limit) {
    backups.resize(limit);
    out.Text("LastEvaluatedBackupArn", BackupArn(backups.back(), request.region));
  }
  out.Array("BackupSummaries");
  for (const Backup& backup : backups) {
    WriteTableNames(out.Object(), backup.table, request.region);
    WriteDetails(out, backup, "AVAILABLE", request.region).End();
  }
  return out.Finish();
}

absl::StatusOr<std::string> RestoreTableFromBackup(const Request& request, Site& site) {
  ASSIGN_OR_RETURN(const Backup backup, FindBackup(request, site));
  return BeginRestore(request, site, backup);
}

absl::StatusOr<std::string> RestoreTableToPointInTime(const Request& request, Site& site) {
  const std::string source =
      TableNameIn(request["SourceTableName"].text(request["SourceTableArn"].text()));
  if (source.empty()) return Invalid("Give SourceTableName or SourceTableArn");
  Backup backup{.name = request["TargetTableName"].string(), .is_temporary = true};
  ASSIGN_OR_RETURN(const uint64_t lsn, RestorePointOf(request, site));
  RETURN_IF_ERROR(
      site.ReadAt(lsn, PlanSurvey(source, backup, " did not exist at that time")).status());
  RETURN_IF_ERROR(AddNew(site, backup, lsn));
  auto response = BeginRestore(request, site, backup);
  // Its error would hide that the restore may have begun. The job thread repeats it.
  if (!response.ok()) RemoveLeftovers(site, backup.clone).IgnoreError();
  return response;
}

}  // namespace hexad::dynamodb
