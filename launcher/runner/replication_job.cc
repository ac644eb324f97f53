// The job of a volume's global tables. One thread for each peer pulls its changes, so a lost one delays no other.
#include <algorithm>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "compute/dynamodb/api/regions/membership.h"
#include "compute/dynamodb/wire/access_keys.h"
#include "compute/io/clocks.h"
#include "launcher/dynamodb/addresses.h"
#include "launcher/dynamodb/pairings.h"
#include "launcher/runner/running_job.h"
#include "process/messages/paste.h"
#include "process/status_macros.h"

namespace hexad::launcher {
namespace {

constexpr Duration kPollPeerEvery = Duration::Millis(100);
constexpr Duration kListPairingsEvery = Duration::Seconds(1);
constexpr Duration kReportFailureAfter = Duration::Seconds(3);  // a failover causes short ones

absl::StatusOr<dynamodb::ApiAccess> AccessFromFiles(const control::TableRegion& region,
                                                    const std::string& volume,
                                                    dynamodb::Permission needed) {
  if (!region.has_keys) return dynamodb::ApiAccess{region.addresses};
  const std::string file = absl::StrCat(region.path, "/", kDynamodbKeysFile);
  ASSIGN_OR_RETURN(const dynamodb::AccessKeys keys, dynamodb::ReadAccessKeys(file));
  for (const auto& [id, key] : keys) {
    if (key.On(volume) >= needed)
      return dynamodb::ApiAccess{region.addresses, region.path + "/ca.crt", id, key.secret};
  }
  return absl::PermissionDeniedError(
      absl::StrCat(file, " has no sufficient key for volume ", volume));
}

class ReplicationJob final : public RunningJob {
 public:
  ReplicationJob(const JobCluster& cluster, const control::JobSpec& spec,
                 const control::JobReport& first)
      : RunningJob(cluster, spec, first) {
    // Without an earlier report, the lag counts from now, so that it can raise an alert.
    const CommitTime known =
        first.current_at == CommitTime() ? compute::WallClockNow() : first.current_at;
    const absl::MutexLock lock(&links_mutex_);
    for (const control::TableRegion& peer : std::span(spec_.replication()->regions).subspan(1)) {
      links_[peer.label].current_at = known;
      Spawn([this, &peer] { Follow(peer); });
    }
  }
  ~ReplicationJob() override { Join(); }

 private:
  struct Link {
    CommitTime current_at;
    absl::Status error;
    Instant failing_since = Instant::Never();
    bool has_worked = false;
  };

  absl::StatusOr<dynamodb::ApiAccess> AccessTo(const control::TableRegion& region,
                                               bool is_own) const {
    using dynamodb::Permission;
    if (!cluster_.is_local())
      return AccessFromFiles(region, spec_.volume, is_own ? Permission::kWrite : Permission::kRead);
    ASSIGN_OR_RETURN(const ClusterDir dir,
                     ClusterDir::Open(is_own ? cluster_.dir()->folder() : region.path));
    return LiveDynamodbAccessOf(dir);
  }

  // Each attempt begins at another address, because one that hangs is not skipped otherwise.
  absl::StatusOr<dynamodb::ApiClient> Connect(const control::TableRegion& region, bool is_own,
                                              size_t attempt) const {
    ASSIGN_OR_RETURN(dynamodb::ApiAccess access, AccessTo(region, is_own));
    std::ranges::rotate(
        access.addresses,
        access.addresses.begin() + static_cast<ptrdiff_t>(attempt % access.addresses.size()));
    return dynamodb::ApiClient(std::move(access), spec_.volume,
                               {absl::Seconds(20), [this] { return is_stopping(); }});
  }

  // After an error it connects anew, since ports and keys may have changed.
  void Follow(const control::TableRegion& peer) {
    for (size_t attempt = 0; !is_stopping(); ++attempt) {
      auto own = Connect(spec_.replication()->regions.front(), /*is_own=*/true, attempt);
      auto other = own.ok() ? Connect(peer, /*is_own=*/false, attempt) : own.status();
      absl::Status status = other.status();
      while (status.ok() && !is_stopping()) status = PumpForAWhile(peer.label, *other, *own);
      Note(peer.label, status);
      Pause(kListPairingsEvery);
    }
  }

  // A table that fails does not stop the others.
  absl::Status PumpForAWhile(const std::string& label, dynamodb::ApiClient& from,
                             dynamodb::ApiClient& to) {
    const auto pairings = ListPairings(to);
    if (!pairings.ok())
      return absl::UnavailableError(
          absl::StrCat("this cluster's own tables cannot be read: ", pairings.status().message()));
    std::map<std::string, ChangePump> pumps;
    bool is_complete = true;
    absl::Status unfollowed;
    for (const auto& [table, pairing] : *pairings) {
      for (const auto& [region, cursor] : pairing.cursors) {
        if (std::ranges::count(spec_.replication()->regions, LabelOfRegion(region),
                               &control::TableRegion::label) == 0) {
          unfollowed = absl::NotFoundError(
              absl::StrCat("the pairing of table ", table, " is unfinished; repeat its command"));
        }
        if (LabelOfRegion(region) != label) continue;
        const bool waits_for_seed = !pairing.seed.empty() && pairing.seed != region;
        is_complete = is_complete && !waits_for_seed;
        if (!waits_for_seed) pumps.emplace(table, cursor);
      }
    }
    if (pumps.empty() && is_complete) {
      return absl::NotFoundError(
          "no table is paired with it, since a backtrack or DeleteTable here; pair one again, or "
          "run " +
          RemoveCommand("", label));
    }
    const Instant end = compute::MonotonicNow() + kListPairingsEvery;
    while (compute::MonotonicNow() < end && !is_stopping()) {
      const CommitTime began = compute::WallClockNow();
      bool is_idle = true;
      size_t errors = 0;
      absl::Status failure = unfollowed;
      for (auto& [table, pump] : pumps) {
        const auto is_current = pump.Step(from, to);
        const std::string error = dynamodb::ErrorType(is_current.status());
        const bool has_left = error == dynamodb::kNotPairedError ||
                              error == dynamodb::kNotFoundError;  // its volume was dropped
        failure.Update(has_left ? absl::NotFoundError(absl::StrCat(is_current.status().message(),
                                                                   "; pair it again, or run ",
                                                                   RemoveCommand(table, label)))
                                : is_current.status());
        errors += is_current.ok() ? 0 : 1;
        is_idle = is_idle && is_current.value_or(true);
      }
      if (errors > 0 && errors == pumps.size()) return failure;
      Note(label, failure, is_idle && is_complete && failure.ok() ? began : CommitTime());
      if (is_idle) Pause(kPollPeerEvery);
    }
    return absl::OkStatus();
  }

  std::string RemoveCommand(const std::string& table, const std::string& label) const {
    std::vector<std::string> words = {"dynamodb", "replicate", table,       "--remove",
                                      label,      "--volume",  spec_.volume};
    std::erase(words, "");
    return process::Command(words);
  }

  // The report shows the worst link.
  void Note(const std::string& label, const absl::Status& status, CommitTime current_at = {}) {
    const Instant now = compute::MonotonicNow();
    const absl::MutexLock lock(&links_mutex_);
    Link& link = links_[label];
    link.error = status;
    link.has_worked = link.has_worked || status.ok();
    link.failing_since = status.ok() ? Instant::Never() : std::min(link.failing_since, now);
    if (current_at != CommitTime()) link.current_at = current_at;
    absl::Status failure;
    CommitTime oldest = link.current_at;
    bool has_started = true;
    for (const auto& [name, one] : links_) {
      oldest = std::min(oldest, one.current_at);
      has_started = has_started && one.has_worked;
      if (one.error.ok() || now - one.failing_since < kReportFailureAfter) continue;
      failure.Update(
          absl::UnavailableError(absl::StrCat("from ", name, ": ", one.error.message())));
    }
    Change([oldest](control::JobReport& report) { report.current_at = oldest; });
    if (!failure.ok()) return SetFailing(failure);
    if (has_started) SetRunning();
  }

  absl::Mutex links_mutex_;
  std::map<std::string, Link> links_ ABSL_GUARDED_BY(links_mutex_);  // by label
};

}  // namespace

std::unique_ptr<RunningJob> StartReplicationJob(const JobCluster& cluster,
                                                const control::JobSpec& spec,
                                                const control::JobReport& first) {
  return std::make_unique<ReplicationJob>(cluster, spec, first);
}

}  // namespace hexad::launcher
