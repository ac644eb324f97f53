// One of the two clusters that a mirror command works on.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>
#include <string>

#include "absl/status/statusor.h"
#include "launcher/jobs/job_cluster.h"
#include "replication/follow/site.h"

namespace hexad::cli {

struct Region {
  launcher::JobCluster jobs;
  std::unique_ptr<follow::Site> site;

  static absl::StatusOr<Region> Of(absl::StatusOr<launcher::JobCluster> jobs,
                                   const std::stop_token& stop = {});

  const std::string& label() const { return jobs.AsPeer().label; }
  // With an error for people.
  absl::StatusOr<quorum::Manifest> Inspect(const std::string& volume) const;
  // No peers if the volume has no mirror job, or only that of a dropped volume of its name.
  absl::StatusOr<control::MirrorSpec> Peers(const quorum::Manifest& volume) const;
  // Makes `peer` the first one, and makes sure that the job runs, unless only the cluster file is known.
  absl::Status Pair(const quorum::Manifest& volume, const control::Peer& peer) const;
};

// Protects `copy` in `to` if `volume` is protected in `from`. It never lifts a protection.
absl::Status CopyProtection(const Region& from, const std::string& volume, const Region& to,
                            const std::string& copy);

// Also if the peer's path is another one for that cluster.
bool LeadsTo(const control::Peer& peer, const launcher::JobCluster& cluster);

control::JobId MirrorJob(const std::string& volume);

// "what: why", on one line.
std::string ReasonOf(const absl::Status& status);
// Prints to stderr, unless `status` is OK.
void WarnThat(const std::string& what, const absl::Status& status);

// Repeats a change of roles that a runner or a supervisor has raced with.
absl::Status RetryIfRaced(const std::function<absl::Status()>& change);

}  // namespace hexad::cli
