#include "compute/server/succession.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "backtrack/live_writer.h"
#include "compute/io/blocking_port.h"
#include "compute/io/clocks.h"

namespace hexad::compute {
namespace {

// Segments may learn of a writer's death a moment after the standby does.
constexpr Duration kFirstTakeoverPause = Duration::Millis(10);
constexpr Duration kLongestTakeoverPause = Duration::Millis(250);
// While a writer answers, a standby waits in its call there. In a pause it would miss the volumes
// that the writer opens or closes before it dies.
constexpr Duration kWatchAgain = Duration::Millis(1);
// When nodes come back, a living writer gets this long to reach them before a standby asks them.
constexpr Duration kTimeToRecover = Duration::Seconds(2);
constexpr Duration kPulseEvery = Duration::Millis(500);
constexpr Duration kHeartbeatsMissed = Duration::Millis(2500);
constexpr Duration kCommitStuck = Duration::Millis(1500);
constexpr uint32_t kLongestRoleWaitMs = 5000;

}  // namespace

bool IsReplacedBy(const std::vector<ServedVolume>& own, const v1::ComputeRole& peer) {
  if (peer.standby()) return false;
  if (peer.well() && std::ranges::all_of(own, &ServedVolume::fenced)) return true;
  // Both lists are in the order of names, so both writers compare the same volume.
  for (const v1::ServedVolume& theirs : peer.volumes()) {
    const auto ours =
        std::ranges::find(own, TimelineId(theirs.timeline()), &ServedVolume::timeline);
    if (theirs.timeline() == 0 || ours == own.end()) continue;
    return theirs.epoch_number() > ours->epoch;
  }
  return false;
}

bool YieldsTo(const std::string& id, const PeerRoles& peers) {
  return std::ranges::any_of(peers, [&id](const auto& peer) {
    const auto& [other, role] = peer;
    return role.standby() && (role.taking_over() || (other < id && role.reaches_nodes()));
  });
}

Succession::Succession(SuccessionOptions options, OpenVolumes& volumes)
    : options_(std::move(options)),
      volumes_(volumes),
      peers_(options_.id, options_.computes_file, volumes.cluster()),
      pause_(kFirstTakeoverPause) {}

void Succession::Start(std::function<void()> replaced) {
  if (options_.computes_file.empty()) return;
  replaced_ = std::move(replaced);
  thread_ = std::jthread([this](const std::stop_token& stop) {
    const std::shared_ptr<Event> stopped = NewThreadBlockingPort()->NewEvent();
    const std::stop_callback wake(stop, [&stopped] { stopped->Set(); });
    while (!stop.stop_requested()) {
      const Duration pause = volumes_.is_standby() ? StandByOnce(stop) : WriteOnce(stop);
      stopped->WaitUntil(MonotonicNow() + pause);
    }
  });
}

absl::StatusOr<v1::ComputeRole> Succession::Tell(const v1::RoleRequest& request) {
  const Duration wait = Duration::Millis(std::min(request.wait_ms(), kLongestRoleWaitMs));
  const bool taking_over = taking_over_;  // first: it ends after this compute has become the writer
  const auto served = volumes_.AwaitServed(request.changes(), MonotonicNow() + wait);
  if (!served.ok()) return served.status();
  v1::ComputeRole role;
  role.set_cluster(volumes_.cluster().value());
  role.set_standby(served->standby);
  role.set_well(!served->standby && MonotonicNow() < well_until_.load() &&
                !std::ranges::all_of(served->volumes, &ServedVolume::fenced));
  role.set_reaches_nodes(reaches_nodes_);
  role.set_taking_over(taking_over);
  role.set_changes(served->changes);
  const absl::MutexLock lock(&mutex_);
  for (const ServedVolume& volume : served->standby ? heard_of_ : served->volumes) {
    v1::ServedVolume* told = role.add_volumes();
    told->set_name(volume.name);
    told->set_timeline(volume.timeline.value());
    told->set_epoch_number(volume.epoch);
    told->set_kept(volume.kept);
    told->set_fenced(volume.fenced);
  }
  return role;
}

void Succession::SayOnce(const std::string& line) {
  if (std::exchange(said_, line) != line) spdlog::info("{}", line);
}

// --- a standby -----------------------------------------------------------------------------------

void Succession::Follow(const std::string& id, const v1::ComputeRole& role) {
  writer_ = id;
  writer_answers_ = true;
  writer_changes_ = role.changes();
  inheritance_.clear();
  for (const v1::ServedVolume& volume : role.volumes()) {
    if (volume.fenced()) continue;
    inheritance_.push_back(
        {volume.name(), TimelineId(volume.timeline()), volume.epoch_number(), volume.kept()});
  }
  {
    const absl::MutexLock lock(&mutex_);
    heard_of_ = inheritance_;
  }
  // The cluster's own volume opens first.
  if (!options_.volumes.empty()) {
    const auto own = std::ranges::find(inheritance_, options_.volumes.front(), &ServedVolume::name);
    std::ranges::rotate(inheritance_, own);
  }
  if (!role.well()) return;
  unwell_since_.reset();
  unopened_.clear();
  pause_ = kFirstTakeoverPause;
  reaches_nodes_ = true;  // until a question to them fails
  SayOnce(absl::StrCat(options_.id, " is a standby of ", id));
}

bool Succession::FollowsWellWriter(const std::stop_token& stop) {
  if (!std::exchange(writer_answers_, false)) return false;
  const auto role = peers_.Watch(writer_, writer_changes_, stop);
  if (!role.ok() || role->standby()) return false;
  Follow(writer_, *role);
  return role->well();
}

Duration Succession::StandByOnce(const std::stop_token& stop) {
  if (FollowsWellWriter(stop)) return Duration();
  const PeerRoles roles = peers_.AskAll(stop);
  for (const auto& [id, role] : roles) {
    if (role.standby() || !(role.well() || writer_.empty() || id == writer_)) continue;
    Follow(id, role);
    if (role.well()) return Duration();
  }
  if (stop.stop_requested() || (writer_answers_ && inheritance_.empty())) return kWatchAgain;
  const absl::StatusOr<size_t> first = FindFirstVolume();
  reaches_nodes_ = first.ok();
  if (!first.ok()) {
    unwell_since_.reset();
    SayOnce("no writer is well, and too few nodes answer to take over");
    return writer_answers_ ? kWatchAgain : kLongestTakeoverPause;
  }
  if (!unwell_since_.has_value()) unwell_since_ = MonotonicNow();
  const bool may_recover = writer_answers_ && MonotonicNow() - *unwell_since_ < kTimeToRecover;
  if (!may_recover && !YieldsTo(options_.id, roles)) TakeOver(*first, stop);
  if (writer_answers_) return kWatchAgain;
  return std::exchange(pause_, std::min(pause_ * 2, kLongestTakeoverPause));
}

// The first volume before `end` whose name can be read and whose opening has not failed. Leaves out
// those on the way that were dropped, or hold files by now. 0 if nothing is left.
absl::StatusOr<size_t> Succession::FindVolumeBefore(size_t end) {
  absl::Status unread;
  for (size_t at = 0; at < end;) {
    const ServedVolume& volume = inheritance_[at];
    const absl::Status found = unopened_.contains(volume.name)
                                   ? absl::AbortedError("its opening has failed")
                                   : volumes_.CheckExists(volume);
    if (found.ok()) return at;
    if (absl::IsNotFound(found) || absl::IsFailedPrecondition(found)) {
      spdlog::info("not taken over: {}", std::string(found.message()));
      inheritance_.erase(inheritance_.begin() + static_cast<ptrdiff_t>(at));
      --end;
    } else {
      unread = found;
      ++at;
    }
  }
  return unread.ok() ? absl::StatusOr<size_t>(0) : unread;
}

// One volume that cannot open must not keep the others closed. But all standbys should contend for the
// same one, so those before it are looked at again: their nodes may have come back meanwhile.
absl::StatusOr<size_t> Succession::FindFirstVolume() {
  if (inheritance_.empty()) {
    for (const std::string& name : options_.volumes) inheritance_.push_back({name});
  }
  absl::StatusOr<size_t> first = FindVolumeBefore(inheritance_.size());
  if (!first.ok()) unopened_.clear();
  if (!first.ok() || *first == 0) return first;
  const size_t from_end = inheritance_.size() - *first;
  const absl::StatusOr<size_t> earlier = FindVolumeBefore(*first);
  return earlier.value_or(inheritance_.size() - from_end);
}

void Succession::TakeOver(size_t first, const std::stop_token& stop) {
  std::vector<ServedVolume> volumes = inheritance_;
  std::ranges::rotate(volumes, volumes.begin() + static_cast<ptrdiff_t>(first));
  const Instant began = MonotonicNow();
  taking_over_ = true;
  well_until_ = Instant::Never();  // until its first pulse, should it become the writer
  const absl::Status taken = volumes_.TakeOver(volumes, stop);
  taking_over_ = false;
  if (backtrack::IsLiveWriter(taken)) {
    unopened_.clear();  // taking any other volume would split them between two writers
    return SayOnce("no takeover yet: another writer holds volume " + volumes.front().name);
  }
  if (!taken.ok()) {
    if (volumes.size() > 1) {
      unopened_.insert(volumes.front().name);
    } else {
      unopened_.clear();
    }
    return SayOnce(absl::StrCat("no takeover yet: ", taken.message()));
  }
  pulse_ = {.received = 0, .received_at = MonotonicNow(), .vdl = {}, .durable_at = MonotonicNow()};
  SayOnce(absl::StrCat(options_.id, " is the writer now", writer_.empty() ? "" : ", after ",
                       writer_, ": it took over ", inheritance_.size(), " volume(s), the first in ",
                       (MonotonicNow() - began).millis(), " ms"));
  writer_.clear();
  writer_answers_ = false;
  unwell_since_.reset();
  inheritance_.clear();
  unopened_.clear();
}

// --- the writer ----------------------------------------------------------------------------------

// All volumes use the same nodes, so the first one that takes writes speaks for all.
void Succession::FeelPulse() {
  const Instant now = MonotonicNow();
  for (const auto& [name, volume] : volumes_.All()) {
    const VolumeStatus status = volume->Status();
    if (status.mode != VolumeMode::kReadWrite) continue;
    const uint64_t received = volume->Statistics().log_bytes_received;
    if (std::exchange(pulse_.received, received) != received) pulse_.received_at = now;
    if (std::exchange(pulse_.vdl, status.vdl) != status.vdl || status.last_issued <= status.vdl) {
      pulse_.durable_at = now;
    }
    well_until_ =
        std::min(pulse_.received_at + kHeartbeatsMissed, pulse_.durable_at + kCommitStuck);
    return;
  }
  well_until_ = Instant();
}

Duration Succession::WriteOnce(const std::stop_token& stop) {
  for (const absl::Status& why : volumes_.ForgetUninherited()) {
    spdlog::warn("not taken over: {}", std::string(why.message()));
  }
  FeelPulse();
  const auto own = volumes_.AwaitServed(0, Instant());
  if (!own.ok()) return kPulseEvery;  // this compute is stopping
  const bool well = MonotonicNow() < well_until_.load();
  if (well && std::ranges::none_of(own->volumes, &ServedVolume::fenced)) return kPulseEvery;
  for (const auto& [id, role] : peers_.AskAll(stop)) {
    if (!IsReplacedBy(own->volumes, role)) continue;
    spdlog::warn("{} was replaced by {}: it ends its sessions and becomes a standby", options_.id,
                 id);
    volumes_.StandBy();
    replaced_();
    Follow(id, role);
    return Duration();
  }
  return kPulseEvery;
}

}  // namespace hexad::compute
