#include "cli/console/volumes/volume_feeds.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/console/volumes/busiest_volume.h"
#include "cli/console/volumes/service_rows.h"
#include "launcher/look.h"
#include "launcher/plan_cluster.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::console {
namespace {

constexpr size_t kMaxFeeds = 2 * EventHub::kMostPages;

absl::StatusOr<VolumeMark> MarkOf(launcher::ClusterDir dir, const std::string& name) {
  RETURN_IF_ERROR(dir.Reload());
  launcher::Launcher launcher(std::move(dir), {});
  const control::ClusterStatus cluster = launcher::CollectStatus(launcher);
  RETURN_IF_ERROR(control::CheckVolumesKnown(cluster));
  const auto volume = std::ranges::find(cluster.volumes, name, &control::VolumePicture::name);
  if (volume == cluster.volumes.end()) {
    return absl::NotFoundError(absl::StrCat("there is no volume ", name));
  }
  return VolumeMark{.timeline = volume->timeline,
                    .vdl = volume->vdl,
                    .clone_engine = CloneEngine(launcher.dir(), *volume)};
}

}  // namespace

VolumeFeed::VolumeFeed(launcher::Launcher local, const Watched& watched,
                       std::shared_ptr<CommandRunner> shared_runner,
                       std::shared_ptr<const SqlWorkloads> shared_workloads)
    : volume(watched.volume),
      runner(std::move(shared_runner)),
      workloads(std::move(shared_workloads)),
      prober(local.record().compute_sql, volume, watched.probe),
      commits(volume),
      past(local.dir(), volume, commits, prober),
      watcher(std::move(local), watched, runner->own_runs(), *workloads, prober, commits, rows,
              hub) {}

VolumeFeeds::VolumeFeeds(const launcher::Launcher& local, Watched watched, RunVerb run)
    : dir_(local.dir()),
      options_(local.options()),
      watched_(std::move(watched)),
      workloads_(std::make_shared<SqlWorkloads>(local.dir())),
      runner_(std::make_shared<CommandRunner>(
          [workloads = workloads_, run = std::move(run)](const std::vector<std::string>& words) {
            return words[0] == "workload" ? workloads->Run(words) : run(words);
          },
          [dir = local.dir()](const std::string& name) { return MarkOf(dir, name); })),
      default_volume_(watched_.volume.empty() ? local.record().volume : watched_.volume) {}

absl::StatusOr<launcher::Launcher> VolumeFeeds::Reopen() const {
  launcher::ClusterDir dir = dir_;
  RETURN_IF_ERROR(dir.Reload());
  return launcher::Launcher(std::move(dir), options_);
}

absl::StatusOr<EventHub::PagePtr> VolumeFeeds::Join(std::string volume, int64_t since) {
  if (volume.empty() && watched_.volume.empty() && since == 0) {
    ASSIGN_OR_RETURN(const auto local, Reopen());
    volume = BusiestVolume(local);
    const absl::MutexLock lock(&mutex_);
    default_volume_ = volume;
  }
  ASSIGN_OR_RETURN(const auto feed, Find(std::move(volume)));
  const absl::MutexLock lock(&mutex_);
  size_t other_pages = 0;
  for (const auto& [name, other] : feeds_) {
    if (other != feed) other_pages += other->hub.CountPages();
  }
  return feed->hub.Join(since, other_pages);
}

absl::StatusOr<std::shared_ptr<VolumeFeed>> VolumeFeeds::Find(std::string volume) {
  bool is_default = false;
  {
    const absl::MutexLock lock(&mutex_);
    if (volume.empty()) volume = default_volume_;
    if (feeds_.contains(volume)) return feeds_.at(volume);
    is_default = volume == default_volume_;
  }
  RETURN_IF_ERROR(launcher::CheckVolumeName(volume));
  // A cluster that is down may have any volume, and the page can start it.
  if (!is_default && absl::IsNotFound(MarkOf(dir_, volume).status())) {
    return process::Failed(
        absl::StatusCode::kNotFound,
        {absl::StrCat("there is no volume ", volume), "", "remove ?volume= from the address"});
  }
  const absl::MutexLock lock(&mutex_);
  if (closed_) return absl::UnavailableError("the console is stopping");
  if (feeds_.contains(volume)) return feeds_.at(volume);
  if (feeds_.size() >= kMaxFeeds) EvictIdleFeed();
  // The watcher follows changes of the cluster's ports itself.
  auto feed = std::make_shared<VolumeFeed>(launcher::Launcher(dir_, options_),
                                           Watched{volume, watched_.probe, watched_.look}, runner_,
                                           workloads_);
  std::thread([feed] { feed->watcher.Run(); }).detach();
  std::thread([feed] { feed->watcher.sessions().Run(); }).detach();
  std::thread([feed] { feed->rows.Run(); }).detach();
  feeds_[volume] = feed;
  return feed;
}

void VolumeFeeds::EvictIdleFeed() {
  const auto idle = std::ranges::find_if(
      feeds_, [](const auto& feed) { return feed.second->hub.CountPages() == 0; });
  if (idle == feeds_.end()) return;
  idle->second->hub.Close();
  feeds_.erase(idle);
}

void VolumeFeeds::Close() {
  const absl::MutexLock lock(&mutex_);
  closed_ = true;
  workloads_->StopAll();
  for (const auto& [name, feed] : feeds_) feed->hub.Close();
}

}  // namespace hexad::console
