#include "compute/server/snapshot_keeper.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>

#include "compute/io/clocks.h"
#include "compute/repair/catalog.h"
#include "process/status_macros.h"
#include "process/stop_signal.h"
#include "proto/release.h"

namespace hexad::compute {
namespace {

constexpr int kTurnsPerPeriod = 10;
constexpr Duration kKeeperListTimeout = Duration::Seconds(2);
// Long enough for a sweep to free what the last turn has dropped.
constexpr Duration kTurnOnScarceDisks = Duration::Seconds(10);

// By volume. The register belongs to control/server_register.h.
absl::StatusOr<std::map<std::string, uint64_t>> ReadShardGroups(RegisterClient& registers) {
  const std::string prefix = "server/";
  ASSIGN_OR_RETURN(const auto servers, registers.ReadAll(prefix, kKeeperListTimeout));
  std::map<std::string, uint64_t> groups;
  for (const auto& [key, value] : servers) {
    v1::ServerValue server;
    if (server.ParseFromString(value))
      groups[key.substr(prefix.size())] = server.shard().group_id();
  }
  return groups;
}

}  // namespace

SnapshotKeeper::SnapshotKeeper(const std::shared_ptr<const ClusterNodes>& nodes, Duration period)
    : period_(period),
      cluster_(nodes),
      calls_(std::make_shared<GrpcNodeCalls>(nodes)),
      registers_(calls_),
      planner_(period),
      thread_([this](const std::stop_token& stop) { Run(stop); }) {}

void SnapshotKeeper::Observe(const ClusterView& view) {
  Observed observed;
  for (const auto& [node, disk] : view.reports) {
    observed.has_scarce_disk |= disk.space.is_scarce();
    for (const quorum::SegmentReport& segment : disk.segments) {
      for (const quorum::CopyReport& copy : segment.copies) {
        if (!copy.retention.has_value()) continue;
        Lsn& committed = observed.committed[copy.timeline];
        committed = std::max(committed, copy.retention->vdl);
      }
    }
  }
  const absl::MutexLock lock(&mutex_);
  observed_ = std::move(observed);
}

void SnapshotKeeper::Run(const std::stop_token& stop) {
  process::StopSignal stopped;
  const std::stop_callback raise(stop, [this, &stopped] {
    stopped.Raise();
    calls_->Stop();
  });
  const auto slot = [this] {
    return WallClockNow().value() / (period_ / kTurnsPerPeriod).micros();
  };
  const std::chrono::milliseconds pause(
      std::min<int64_t>(period_.millis() / kTurnsPerPeriod, 2'000));
  int64_t last_slot = slot();
  Instant last_turn;
  absl::Status last_error;
  while (!stopped.Await(pause)) {
    absl::ReleasableMutexLock lock(&mutex_);
    const bool is_urgent =
        observed_.has_scarce_disk && MonotonicNow() >= last_turn + kTurnOnScarceDisks;
    if (std::exchange(last_slot, slot()) == last_slot && !is_urgent) continue;
    const Observed observed = observed_;
    lock.Release();
    const absl::Status done = Turn(observed, stop);
    last_turn = MonotonicNow();
    if (!done.ok() && done != last_error && !stop.stop_requested())
      spdlog::warn("snapshots: will retry: {}", done.ToString());
    last_error = done;
  }
}

absl::StatusOr<SnapshotFacts> SnapshotKeeper::GatherFacts(const Observed& observed) {
  SnapshotFacts facts;
  ASSIGN_OR_RETURN(auto groups, ReadShardGroups(registers_));
  ASSIGN_OR_RETURN(const auto snapshots, cluster_.ListSnapshots());
  for (const VolumeEntry& entry : snapshots) facts.snapshots.push_back(*entry.policy.snapshot);
  ASSIGN_OR_RETURN(const auto volumes, cluster_.List());
  for (const VolumeEntry& entry : volumes) {
    const auto committed = observed.committed.find(entry.timeline);
    facts.volumes.push_back({entry.name, entry.id(), entry.timeline,
                             committed == observed.committed.end() ? Lsn() : committed->second,
                             entry.policy.AutomaticSnapshotsMs(), entry.policy.is_branch(),
                             groups[entry.name]});
  }
  facts.wall_ms = WallClockNow().value() / 1'000;
  return facts;
}

absl::Status SnapshotKeeper::Turn(const Observed& observed, const std::stop_token& stop) {
  const ClusterCondition condition = cluster_.Condition();
  if (condition.level < proto::kSnapshotLevel) return absl::OkStatus();
  ASSIGN_OR_RETURN(SnapshotFacts facts, GatherFacts(observed));
  facts.is_disk_scarce = condition.is_disk_scarce;
  const SnapshotPlan plan = planner_.Plan(facts, MonotonicNow());
  absl::Status all;
  for (const SnapshotInfo& snapshot : plan.drop) {
    if (stop.stop_requested()) return all;
    const absl::Status dropped =
        cluster_.Drop(SnapshotVolumeName(snapshot.volume_id, snapshot.name), /*force=*/true);
    if (dropped.ok() && (snapshot.kind != SnapshotKind::kAutomatic || facts.is_disk_scarce)) {
      spdlog::info("volume {}: snapshot {} deleted{}", snapshot.volume, snapshot.name,
                   facts.is_disk_scarce ? "; disk space is scarce" : "");
    }
    if (!absl::IsNotFound(dropped)) all.Update(dropped);
  }
  std::set<uint64_t> failed_groups;
  for (const SnapshotPlan::Take& take : plan.take) {
    if (stop.stop_requested() || failed_groups.contains(take.volume.group)) continue;
    const absl::Status taken = Take(take);
    if (taken.ok() || absl::IsAlreadyExists(taken)) continue;
    if (take.volume.group != 0) failed_groups.insert(take.volume.group);
    if (!absl::IsNotFound(taken)) all.Update(taken);
  }
  return all;
}

absl::Status SnapshotKeeper::Take(SnapshotPlan::Take take) {
  ASSIGN_OR_RETURN(const auto volume,
                   cluster_.Open(take.volume.name, OpenOptions::ForInspection()));
  const quorum::Manifest manifest = volume->Status().manifest;
  volume->Close();
  if (manifest.timeline != take.volume.timeline || !manifest.replication.is_primary())
    return absl::NotFoundError("it was replaced, or has no commits of its own");
  SnapshotInfo& snapshot = take.snapshot;
  if (!manifest.marks.empty()) snapshot.log_bytes = manifest.marks.back().log_bytes;
  snapshot.recent_log_bytes = snapshot.log_bytes;
  const Burst burst =
      take.previous ? MeasureBurst(*take.previous, manifest.retention.log_bytes, period_, snapshot)
                    : Burst::kNone;
  if (burst != Burst::kNone) {
    const std::string name = SnapshotVolumeName(take.volume.id, take.previous->name);
    ASSIGN_OR_RETURN(const VolumeEntry previous, cluster_.Find(name));
    RETURN_IF_ERROR(
        ChangePolicy(registers_, name, previous.timeline, [burst](VolumePolicy& policy) {
          if (policy.snapshot.has_value()) policy.snapshot->burst = burst;
        }));
  }
  CloneSpec spec{
      take.volume.name, SnapshotVolumeName(snapshot.volume_id, snapshot.name), {}, Lsn()};
  if (take.volume.group != 0) spec.at = CommitTime(snapshot.time_ms * 1'000);
  spec.policy = VolumePolicy{.snapshot = snapshot};
  return cluster_.Clone(spec).status();
}

}  // namespace hexad::compute
