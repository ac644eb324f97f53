// The job that copies a backup into a new table, and the removal of the backups that only it needed.
#pragma once

#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/site.h"

namespace hexad::dynamodb {

// One step. False if the table is not being restored. If its backup is gone, the table is deleted.
absl::StatusOr<bool> ContinueRestore(Site& site, const std::string& table, size_t limit);

// The clones that some table is being restored from.
absl::StatusOr<std::set<std::string>> ClonesInUse(Site& site);

// Removes temporary backups that no restore uses, and entries without a clone. A new one may be about
// to get its restore or clone, so it stays for ten minutes, unless it is `finished`.
absl::Status RemoveLeftovers(Site& site, const std::string& finished = "");

}  // namespace hexad::dynamodb
