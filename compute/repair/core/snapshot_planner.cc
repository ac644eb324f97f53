#include "compute/repair/core/snapshot_planner.h"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <set>
#include <tuple>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/base/disk_space.h"

namespace hexad::compute {
namespace {

constexpr int kSnapshotRanks = 6;  // the top one, which is a day by default, and five halvings
constexpr size_t kTopRankSnapshots = 8;
constexpr size_t kBurstSnapshots = 6;
// The newest and the next one need room too. Bursts displace only the lower ranks.
static_assert(2 + kTopRankSnapshots + kBurstSnapshots == kMaxAutomaticSnapshots);
// The cluster may have been stopped for days, or have started with a wrong clock.
constexpr int kPeriodsAfterStart = 6;
constexpr Duration kLargestClockStep = Duration::Seconds(600);

// 0 is the top rank. Nothing if no boundary lies between the two.
std::optional<int> RankOf(const SnapshotInfo& snapshot, const SnapshotInfo& next, int64_t keep_ms) {
  int64_t width_ms = std::max<int64_t>(kDay.millis(), keep_ms / int64_t{kTopRankSnapshots - 1});
  for (int rank = 0; rank < kSnapshotRanks; ++rank, width_ms /= 2) {
    if (snapshot.time_ms / width_ms != next.time_ms / width_ms) return rank;
  }
  return std::nullopt;
}

// The newest sudden burst, because a long one must not displace its own start, and the newest other.
// Within a day there are more, because an accident causes further bursts, such as a vacuum.
std::set<size_t> BurstsToKeep(const std::vector<SnapshotInfo>& series) {
  std::set<size_t> kept;
  for (const Burst least : {Burst::kSudden, Burst::kOverLimit}) {
    for (size_t i = series.size(); i-- > 0;) {
      if (series[i].burst >= least && kept.insert(i).second) break;
    }
  }
  for (size_t i = series.size(); i-- > 0 && kept.size() < kBurstSnapshots;) {
    const bool is_recent = series.back().time_ms - series[i].time_ms <= kDay.millis();
    if (series[i].burst == Burst::kSudden && is_recent) kept.insert(i);
  }
  return kept;
}

// Removes from `series` what goes. A snapshot is the state until the next one, which therefore gives its age.
void Thin(std::vector<SnapshotInfo>& series, int64_t keep_ms, std::optional<int64_t> wall_ms,
          std::vector<SnapshotInfo>& drop) {
  const std::set<size_t> bursts = BurstsToKeep(series);
  std::map<int, size_t> of_rank;
  std::set<size_t> staying;
  std::map<int, size_t, std::greater<>> by_rank;  // those that only a lower rank keeps
  for (size_t i = series.size(); i-- > 0;) {
    bool stays = keep_ms > 0;
    if (stays && i + 1 < series.size()) {
      const std::optional<int> rank = RankOf(series[i], series[i + 1], keep_ms);
      const bool is_ranked = rank && ++of_rank[*rank] <= (rank == 0 ? kTopRankSnapshots : 1);
      const bool is_expired = wall_ms && *wall_ms - series[i + 1].time_ms > keep_ms;
      stays = (is_ranked || bursts.contains(i)) && !is_expired;
      if (stays && rank != 0 && !bursts.contains(i)) by_rank[*rank] = i;
    }
    if (stays) staying.insert(i);
  }
  for (const auto& [rank, i] : by_rank) {
    if (staying.size() >= kMaxAutomaticSnapshots) staying.erase(i);
  }
  INVARIANT(staying.size() < kMaxAutomaticSnapshots);
  std::vector<SnapshotInfo> kept;
  for (size_t i = 0; i < series.size(); ++i)
    (staying.contains(i) ? kept : drop).push_back(series[i]);
  series = std::move(kept);
}

// Named snapshots go only when they expire, and keep their dropped volume for its settings. A low disk takes
// the oldest of the others, one at a time.
void DropKeptStates(const SnapshotFacts& facts, std::optional<int64_t> wall_ms, bool frees_disk,
                    std::vector<SnapshotInfo>& drop) {
  std::vector<SnapshotInfo> states = facts.snapshots;
  std::erase_if(states, [](const auto& one) { return one.kind == SnapshotKind::kAutomatic; });
  std::ranges::stable_sort(states, std::greater(), &SnapshotInfo::time_ms);
  int64_t oldest_ms = INT64_MAX;
  std::set<VolumeId> with_named;
  for (const SnapshotInfo& state : states) {
    if (state.kind != SnapshotKind::kNamed) oldest_ms = state.time_ms;
    if (state.kind == SnapshotKind::kNamed) with_named.insert(state.volume_id);
  }
  for (const SnapshotSource& volume : facts.volumes) with_named.erase(volume.id);  // a killed drop
  std::map<VolumeId, size_t> undos;
  std::set<std::pair<int64_t, std::string>> drops;
  for (const SnapshotInfo& state : states) {
    bool goes = wall_ms && state.expires_ms != 0 && *wall_ms >= state.expires_ms;
    if (state.kind == SnapshotKind::kUndo) goes |= ++undos[state.volume_id] > kMaxUndoSnapshots;
    if (state.kind == SnapshotKind::kDropped && with_named.contains(state.volume_id)) {
      goes = false;
    } else if (state.kind == SnapshotKind::kDropped) {
      drops.emplace(state.time_ms, state.group.empty() ? state.volume : state.group);
      goes |= drops.size() > kMaxDroppedVolumes;
    }
    goes |= frees_disk && state.kind != SnapshotKind::kNamed && state.time_ms == oldest_ms;
    if (goes) drop.push_back(state);
  }
}

}  // namespace

Burst MeasureBurst(const SnapshotInfo& previous, uint64_t log_limit, Duration period,
                   SnapshotInfo& next) {
  constexpr uint64_t kLargeLog = uint64_t{1} << 30;
  constexpr uint64_t kSuddenFactor = 4;
  const uint64_t bytes = quorum::BytesAbove(next.log_bytes, previous.log_bytes);
  next.recent_log_bytes = bytes;
  if (bytes < std::min(log_limit, kLargeLog) / 8) return Burst::kNone;
  const bool was_idle = next.time_ms - previous.time_ms > period.millis();
  if (was_idle || bytes >= kSuddenFactor * previous.recent_log_bytes) return Burst::kSudden;
  return bytes >= log_limit ? Burst::kOverLimit : Burst::kNone;
}

void SnapshotPlanner::WatchClock(int64_t wall_ms, Instant now) {
  const int64_t offset_ms = wall_ms - (now - Instant()).millis();
  if (!clock_offset_ms_) ages_count_from_ = now + period_ * kPeriodsAfterStart;
  const int64_t step_ms =
      offset_ms - std::exchange(clock_offset_ms_, offset_ms).value_or(offset_ms);
  if (std::abs(step_ms) > kLargestClockStep.millis()) ages_count_from_ = now + kDay;
}

bool SnapshotPlanner::IsDue(const SnapshotSource& volume, const Series& series, int64_t wall_ms,
                            Instant now) {
  if (volume.keep_ms == 0 || volume.committed.IsNone()) return false;
  Watched& watched = watched_.try_emplace(volume.id, Watched{now, volume.committed}).first->second;
  const std::string newest = series.empty() ? "" : series.back().name;
  if (std::exchange(watched.newest, newest) != newest) watched.changed_in.reset();
  const bool has_changed =
      series.empty()
          ? !volume.is_branch || volume.committed != watched.first_committed
          : series.back().timeline != volume.timeline || series.back().lsn != volume.committed;
  if (!has_changed) {
    watched.changed_in.reset();
    return false;
  }
  const int64_t period = wall_ms / period_.millis();
  if (!watched.changed_in) watched.changed_in = period;
  // A volume that lives for only a few minutes, as in a test, is not worth one.
  return period != *watched.changed_in && (!series.empty() || now - watched.since >= period_);
}

void SnapshotPlanner::PlanTakes(const SnapshotFacts& facts, std::map<VolumeId, Series>& series,
                                Instant now, SnapshotPlan& plan) {
  std::set<VolumeId> due;
  std::set<uint64_t> due_groups;
  for (const SnapshotSource& volume : facts.volumes) {
    if (!IsDue(volume, series[volume.id], facts.wall_ms, now) || facts.is_disk_scarce) continue;
    due.insert(volume.id);
    if (volume.group != 0) due_groups.insert(volume.group);
  }
  const int64_t time_ms = facts.wall_ms / period_.millis() * period_.millis();
  const std::string name = GeneratedSnapshotName(SnapshotKind::kAutomatic, time_ms);
  for (auto volume = facts.volumes.rbegin(); volume != facts.volumes.rend(); ++volume) {
    const Series& own = series[volume->id];
    if (!due.contains(volume->id) && !due_groups.contains(volume->group)) continue;
    if (volume->keep_ms == 0 || std::ranges::count(own, name, &SnapshotInfo::name) > 0) continue;
    SnapshotPlan::Take take{*volume,
                            {SnapshotKind::kAutomatic, name, volume->id, volume->name, time_ms},
                            own.empty() ? std::nullopt : std::optional(own.back())};
    if (take.previous) take.snapshot.sequence = take.previous->sequence + 1;
    plan.take.push_back(std::move(take));
  }
}

void SnapshotPlanner::DropStrays(const SnapshotFacts& facts, Instant now, SnapshotPlan& plan) {
  std::map<VolumeId, VolumeId> first_shard;  // of every owner; itself, unless it is in a group
  std::map<uint64_t, VolumeId> groups;
  for (const SnapshotSource& volume : facts.volumes) {
    first_shard[volume.id] =
        volume.group == 0 ? volume.id : groups.try_emplace(volume.group, volume.id).first->second;
  }
  std::erase_if(watched_, [&](const auto& one) { return !first_shard.contains(one.first); });
  std::set<std::pair<VolumeId, std::string>> names;
  std::set<VolumeId> purged;
  for (const SnapshotInfo& snapshot : facts.snapshots) {
    names.emplace(snapshot.volume_id, snapshot.name);
    if (snapshot.kind != SnapshotKind::kDropped) continue;
    const bool is_overdue = now >= ages_count_from_ && facts.wall_ms >= snapshot.expires_ms;
    if (is_overdue || std::ranges::count(plan.drop, snapshot) > 0) {
      purged.insert(snapshot.volume_id);
    } else {
      first_shard.try_emplace(snapshot.volume_id, snapshot.volume_id);
    }
  }
  const auto before = std::exchange(stray_until_, {});
  for (const SnapshotInfo& snapshot : facts.snapshots) {
    const auto first = first_shard.find(snapshot.volume_id);
    // The first shard is written last and deleted first, so its lack marks the rest of a killed command.
    const bool is_lost = snapshot.kind == SnapshotKind::kNamed && first == first_shard.end();
    if (snapshot.kind == SnapshotKind::kDropped || is_lost) continue;
    if (first != first_shard.end() && names.contains({first->second, snapshot.name})) continue;
    const bool may_be_missed =
        snapshot.kind != SnapshotKind::kAutomatic && !purged.contains(snapshot.volume_id);
    const std::string key = SnapshotVolumeName(snapshot.volume_id, snapshot.name);
    const Instant until = stray_until_[key] =
        before.contains(key) ? before.at(key) : now + (may_be_missed ? kDay : period_);
    if (now >= until && std::ranges::count(plan.drop, snapshot) == 0) plan.drop.push_back(snapshot);
  }
}

SnapshotPlan SnapshotPlanner::Plan(const SnapshotFacts& facts, Instant now) {
  WatchClock(facts.wall_ms, now);
  const auto wall_ms = now >= ages_count_from_ ? std::optional(facts.wall_ms) : std::nullopt;
  std::map<VolumeId, Series> series;
  for (const SnapshotInfo& snapshot : facts.snapshots) {
    if (snapshot.kind == SnapshotKind::kAutomatic) series[snapshot.volume_id].push_back(snapshot);
  }
  const bool has_automatic = !series.empty();
  for (auto& [id, own] : series) {
    std::ranges::sort(own, {}, [](const auto& one) { return std::tie(one.sequence, one.name); });
  }
  SnapshotPlan plan;
  PlanTakes(facts, series, now, plan);
  std::set<uint64_t> groups;
  for (const SnapshotSource& volume : facts.volumes) {
    // The other shards follow the first (DropStrays).
    if (volume.group != 0 && !groups.insert(volume.group).second) continue;
    Series& own = series[volume.id];
    Thin(own, volume.keep_ms, wall_ms, plan.drop);
  }
  if (facts.is_disk_scarce) {
    for (const auto& [id, own] : series)
      plan.drop.insert(plan.drop.end(), own.begin(), own.begin() + (std::ssize(own) + 1) / 2);
  }
  DropKeptStates(facts, wall_ms, facts.is_disk_scarce && !has_automatic, plan.drop);
  DropStrays(facts, now, plan);
  for (const SnapshotInfo& snapshot : plan.drop) {
    const bool is_stray =
        stray_until_.contains(SnapshotVolumeName(snapshot.volume_id, snapshot.name));
    INVARIANT(snapshot.kind != SnapshotKind::kNamed || is_stray ||
              (snapshot.expires_ms != 0 && facts.wall_ms >= snapshot.expires_ms));
  }
  return plan;
}

}  // namespace hexad::compute
