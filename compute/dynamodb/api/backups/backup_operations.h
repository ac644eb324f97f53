// On-demand backups and restores. A backup is a clone of the volume, so it copies no page.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/site.h"

namespace hexad::dynamodb {

absl::StatusOr<std::string> CreateBackup(const Request& request, Site& site);
absl::StatusOr<std::string> DescribeBackup(const Request& request, Site& site);
absl::StatusOr<std::string> DeleteBackup(const Request& request, Site& site);
absl::StatusOr<std::string> ListBackups(const Request& request, Site& site);
absl::StatusOr<std::string> RestoreTableFromBackup(const Request& request, Site& site);
absl::StatusOr<std::string> RestoreTableToPointInTime(const Request& request, Site& site);

}  // namespace hexad::dynamodb
