#include "cli/mirror/region.h"

#include <chrono>
#include <iostream>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "control/volume_policy.h"
#include "control/volume_role.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {

absl::StatusOr<Region> Region::Of(absl::StatusOr<launcher::JobCluster> jobs,
                                  const std::stop_token& stop) {
  if (!jobs.ok()) return jobs.status();
  ASSIGN_OR_RETURN(auto site, jobs->ConnectSite(stop));
  return Region{*std::move(jobs), std::move(site)};
}

absl::StatusOr<quorum::Manifest> Region::Inspect(const std::string& volume) const {
  auto manifest = follow::Inspect(*site, volume);
  if (manifest.ok()) return manifest;
  const bool is_unknown = absl::IsNotFound(manifest.status());
  const auto command = [this](std::vector<std::string> words) {
    if (jobs.dir() == nullptr) return std::string();
    words.insert(words.end(), {"--dir", jobs.dir()->shown()});
    return process::Command(words);
  };
  return process::Failed(
      manifest.status().code(),
      is_unknown ? process::Problem{absl::StrCat(label(), " has no volume ", volume), "",
                                    command({"volume", "list"})}
                 : process::Problem{absl::StrCat("cannot read volume ", volume, " of ", label()),
                                    std::string(manifest.status().message()), command({"status"})});
}

absl::StatusOr<control::MirrorSpec> Region::Peers(const quorum::Manifest& volume) const {
  const auto spec = jobs.Read(MirrorJob(volume.name));
  if (!spec.ok() && !absl::IsNotFound(spec.status())) return spec.status();
  return spec.ok() && spec->timeline == volume.timeline ? *spec->mirror() : control::MirrorSpec();
}

absl::Status Region::Pair(const quorum::Manifest& volume, const control::Peer& peer) const {
  auto before = Peers(volume);
  // A job that is damaged, or came with a copied directory, is replaced.
  if (absl::IsDataLoss(before.status()) || absl::IsFailedPrecondition(before.status())) {
    before = control::MirrorSpec();
  }
  if (!before.ok()) return before.status();
  control::MirrorSpec after = *before;
  after.PutFirst(peer);
  if (after != *before) {
    RETURN_IF_ERROR(
        jobs.Register({.volume = volume.name, .timeline = volume.timeline, .work = after})
            .status());
  }
  return jobs.dir() == nullptr ? absl::OkStatus() : jobs.EnsureRunning(MirrorJob(volume.name));
}

absl::Status CopyProtection(const Region& from, const std::string& volume, const Region& to,
                            const std::string& copy) {
  const auto original = from.site->cluster().Find(volume);
  if (!original.ok() || !original->policy.is_protected) return original.status();
  return control::ProtectVolume(to.jobs.cluster(), copy);
}

bool LeadsTo(const control::Peer& peer, const launcher::JobCluster& cluster) {
  if (peer.path == cluster.AsPeer().path) return true;
  const auto other = launcher::JobCluster::Open(peer, {});
  return other.ok() && other->cluster().spec().id == cluster.cluster().spec().id;
}

control::JobId MirrorJob(const std::string& volume) { return {control::JobKind::kMirror, volume}; }

std::string ReasonOf(const absl::Status& status) {
  const process::Problem story = process::ProblemOf(status);
  return story.why.empty() ? story.what : absl::StrCat(story.what, ": ", story.why);
}

void WarnThat(const std::string& what, const absl::Status& status) {
  if (status.ok()) return;
  const std::string next = process::ProblemOf(status).next;
  std::cerr << "warning: " << what << ": " << ReasonOf(status) << (next.empty() ? "" : "\n  next: ")
            << next << "\n";
}

absl::Status RetryIfRaced(const std::function<absl::Status()>& change) {
  constexpr int kAttempts = 5;
  for (int attempt = 1;; ++attempt) {
    absl::Status status = change();
    const bool has_raced = control::IsRoleRefusal(status) || absl::IsAborted(status);
    if (!has_raced || attempt == kAttempts) return status;
    std::this_thread::sleep_for(attempt * std::chrono::milliseconds(100));
  }
}

}  // namespace hexad::cli
