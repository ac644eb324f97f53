// The backup that the cluster of --dir runs for a volume.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/session.h"
#include "launcher/jobs/job_cluster.h"

namespace hexad::cli {

struct RunningBackup {
  launcher::JobCluster cluster;
  control::JobSpec job;
};

absl::StatusOr<launcher::JobCluster> OpenBackupCluster(const Session& session);
// NOT_FOUND if the volume has none.
absl::StatusOr<RunningBackup> FindRunningBackup(const Session& session, const std::string& volume);
// The cluster's own backups that write to this resolved URL.
absl::StatusOr<std::vector<control::JobSpec>> BackupsWritingTo(const launcher::JobCluster& cluster,
                                                               const std::string& url);

// Refuses a key file or an archive that would be deleted with the cluster.
absl::Status CheckOutsideCluster(const launcher::JobCluster& cluster, const std::string& path);
void SayKeepTheKey(const Session& session, const std::string& key_file, bool is_new);
// Hosts use their own copies of the key and the credentials. Prints nothing for a local cluster.
void SayCopyToHosts(const Session& session, const launcher::JobCluster& cluster,
                    const std::vector<control::JobSpec>& jobs);

// Waits, however long it takes, until the backup can restore its newest state and has stored the log up
// to `lsn`. It gives up on a backup that keeps failing; that one keeps retrying.
absl::StatusOr<control::JobReport> AwaitBackup(const Session& session,
                                               const launcher::JobCluster& cluster,
                                               const control::JobId& id, Lsn lsn);

}  // namespace hexad::cli
