#include "compute/server/replica_volumes.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"
#include "compute/server/volume_checks.h"
#include "process/baton.h"

namespace hexad::compute {
namespace {

constexpr Duration kOpenFollowerTimeout = Duration::Seconds(5);
constexpr Duration kCloseIdleAfter = Duration::Seconds(60);
constexpr std::chrono::milliseconds kMaintainEvery{200};

class ReplicaMetrics {
 public:
  void Add(const std::string& volume, const std::string& name, const char* help, double value) {
    prometheus::MetricFamily& family = families_[name];
    family.name = "hexad_replica_" + name;
    family.help = help;
    family.type =
        name.ends_with("_total") ? prometheus::MetricType::Counter : prometheus::MetricType::Gauge;
    prometheus::ClientMetric& sample = family.metric.emplace_back();
    sample.label.push_back({"volume", volume});
    sample.counter.value = sample.gauge.value = value;
  }
  void Count(const std::string& volume, const std::string& name, const char* help, uint64_t value) {
    Add(volume, name, help, static_cast<double>(value));
  }
  metrics::MetricsServer::Families Take() {
    metrics::MetricsServer::Families families;
    for (auto& [name, family] : families_) families.push_back(std::move(family));
    return families;
  }

 private:
  std::map<std::string, prometheus::MetricFamily> families_;
};

}  // namespace

ReplicaVolumes::ReplicaVolumes(std::unique_ptr<Cluster> cluster, ReplicaOptions options)
    : cluster_(std::move(cluster)),
      options_(std::move(options)),
      backtracks_(options_.backtrack_file) {
  for (const std::string& name : options_.volumes) LogState(name, Serve(name).status());
  maintainer_ = std::jthread([this](const std::stop_token& stop) {
    for (; !stop.stop_requested(); std::this_thread::sleep_for(kMaintainEvery)) Maintain();
  });
}

ReplicaVolumes::Followed ReplicaVolumes::All() {
  const absl::MutexLock lock(&mutex_);
  return followed_;
}

absl::StatusOr<std::shared_ptr<FollowedVolume>> ReplicaVolumes::Follow(const std::string& name) {
  {
    const absl::MutexLock lock(&mutex_);
    if (const auto known = followed_.find(name); known != followed_.end()) {
      used_at_[name] = MonotonicNow();
      return known->second;
    }
    if (followed_.size() >= kMaxFollowed) {
      return absl::ResourceExhaustedError(
          absl::StrCat("this replica already follows ", kMaxFollowed,
                       " volumes; it closes one a minute after its last session"));
    }
  }
  process::PassBaton();
  OpenOptions options;
  options.read_only = options.follow = true;
  options.open_timeout = kOpenFollowerTimeout;
  options.reader_name = options_.id;
  options.zone = options_.zone;
  options.stop = stop_.get_token();
  auto volume = cluster_->Open(name, options);
  if (!volume.ok()) return volume.status();
  if (absl::Status no_files = CheckHoldsNoFiles(name, **volume); !no_files.ok()) return no_files;
  // If another thread was first, this one closes after the lock.
  const auto followed = std::make_shared<FollowedVolume>(*cluster_, backtracks_, *std::move(volume),
                                                         options_.max_lag);
  const absl::MutexLock lock(&mutex_);
  used_at_[name] = MonotonicNow();
  return followed_.emplace(name, followed).first->second;
}

// The caller's reference closes the volume, after the lock.
void ReplicaVolumes::Forget(const std::string& name, const FollowedVolume& followed) {
  const absl::MutexLock lock(&mutex_);
  const auto known = followed_.find(name);
  if (known == followed_.end() || known->second.get() != &followed) return;
  followed_.erase(known);
  used_at_.erase(name);
}

absl::StatusOr<std::shared_ptr<Volume>> ReplicaVolumes::Serve(const std::string& name) {
  for (bool reopened = false;; reopened = true) {
    const auto followed = Follow(name);
    if (!followed.ok()) return followed.status();
    absl::Status admitted = (*followed)->Admit();
    if (admitted.ok()) return (*followed)->volume();
    if (!absl::IsNotFound(admitted) || reopened) return admitted;
    Forget(name, **followed);  // another volume may have its name now
  }
}

absl::Status ReplicaVolumes::Admit(const Volume& volume) {
  std::shared_ptr<FollowedVolume> found;
  {
    const absl::MutexLock lock(&mutex_);
    for (const auto& [name, followed] : followed_) {
      if (followed->volume().get() == &volume) found = followed;
    }
  }
  if (found != nullptr) return found->Admit();
  return absl::NotFoundError(absl::StrCat("volume ", volume.Status().name, " was dropped"));
}

// REQUIRES: the caller has a reference to it, as for Forget.
void ReplicaVolumes::CloseIdle(const std::string& name) {
  const Instant now = MonotonicNow();
  const absl::MutexLock lock(&mutex_);
  const auto known = followed_.find(name);
  if (known == followed_.end()) return;
  if (known->second->volume().use_count() > 1) used_at_[name] = now;
  if (now - used_at_[name] < kCloseIdleAfter) return;
  followed_.erase(known);
  used_at_.erase(name);
}

void ReplicaVolumes::Maintain() {
  for (const std::string& name : options_.volumes) {
    if (const auto followed = Follow(name); !followed.ok()) LogState(name, followed.status());
  }
  const Followed open = All();
  for (const auto& [name, followed] : open) {
    if (stop_.stop_requested()) return;
    // A survey without a quorum takes seconds. Those of clones must not starve the named volumes.
    for (const std::string& named : options_.volumes) {
      if (const auto found = open.find(named); found != open.end()) found->second->SurveyIfDue();
    }
    followed->SurveyIfDue();
    const absl::Status state = followed->Check();
    LogState(name, state);
    absl::IsNotFound(state) ? Forget(name, *followed) : CloseIdle(name);
  }
  std::erase_if(logged_, [this, all = All()](const auto& logged) {
    return !all.contains(logged.first) && std::ranges::count(options_.volumes, logged.first) == 0;
  });
}

void ReplicaVolumes::LogState(const std::string& name, const absl::Status& state) {
  const auto [logged, is_new] = logged_.try_emplace(name, state);
  if (!is_new && std::exchange(logged->second, state) == state) return;
  if (state.ok()) return spdlog::info("serving reads of volume {}", name);
  spdlog::warn("not serving volume {}: {}", name, std::string(state.message()));
}

metrics::MetricsServer::Families ReplicaVolumes::Metrics() {
  const Followed all = All();
  ReplicaMetrics page;
  constexpr char kServingHelp[] = "1 if new statements are accepted";
  for (const std::string& name : options_.volumes) {
    if (!all.contains(name)) page.Count(name, "serving", kServingHelp, 0);
  }
  for (const auto& [name, followed] : all) {
    page.Count(name, "serving", kServingHelp, followed->Check().ok() ? 1 : 0);
    if (const auto lag = followed->Lag()) {
      page.Add(name, "lag_seconds", "Time since it last had every durable commit",
               static_cast<double>(lag->micros()) / 1e6);
    }
    const VolumeStatus status = followed->volume()->Status();
    const FollowStatus following = status.following.value_or(FollowStatus());
    const VolumeStatistics statistics = followed->volume()->Statistics();
    page.Count(name, "vdl", "The LSN at which new transactions read", status.vdl.value());
    page.Count(name, "applied_commits_total", "Commits applied to the page cache",
               following.applied_commits);
    page.Count(name, "jumps_total", "Times it dropped its cache instead of applying the log",
               following.jumps);
    page.Count(name, "cache_hits_total", "Page reads served from the cache", statistics.cache_hits);
    page.Count(name, "cache_misses_total", "Page reads that asked a segment",
               statistics.cache_misses);
  }
  return page.Take();
}

void ReplicaVolumes::CloseAll() {
  stop_.request_stop();
  maintainer_.request_stop();
  for (const auto& [name, followed] : All()) followed->volume()->Close();
}

}  // namespace hexad::compute
