// Each volume that pages show has its own feed, so two tabs can show different volumes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "cli/console/cluster_watcher.h"
#include "cli/console/command_runner.h"
#include "cli/console/past_moment.h"
#include "cli/console/volumes/sql_workloads.h"
#include "launcher/launcher.h"

namespace hexad::console {

// Its threads own it until the hub is closed, and sleep while it has no page.
struct VolumeFeed {
  VolumeFeed(launcher::Launcher local, const Watched& watched,
             std::shared_ptr<CommandRunner> shared_runner,
             std::shared_ptr<const SqlWorkloads> shared_workloads);

  const std::string volume;
  const std::shared_ptr<CommandRunner> runner;  // shared by all feeds: one command runs at a time
  const std::shared_ptr<const SqlWorkloads> workloads;
  Prober prober;
  EventHub hub;
  CommitFeed commits;
  PastMoments past;
  RowCounter rows{prober, hub};
  ClusterWatcher watcher;
};

// Thread-safe.
class VolumeFeeds {
 public:
  VolumeFeeds(const launcher::Launcher& local, Watched watched, RunVerb run);

  // Adds a page. Without `volume` it shows the console's volume or, if there is none, the busiest.
  absl::StatusOr<EventHub::PagePtr> Join(std::string volume, int64_t since);
  // Starts the feed if necessary. An empty `volume` means the one that Join chose last.
  absl::StatusOr<std::shared_ptr<VolumeFeed>> Find(std::string volume);
  // Ends every stream and workload.
  void Close();

 private:
  // With the current ports, and a client for the calling thread.
  absl::StatusOr<launcher::Launcher> Reopen() const;
  void EvictIdleFeed() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const launcher::ClusterDir dir_;
  const launcher::LauncherOptions options_;
  const Watched watched_;
  const std::shared_ptr<SqlWorkloads> workloads_;
  const std::shared_ptr<CommandRunner> runner_;
  absl::Mutex mutex_;
  std::map<std::string, std::shared_ptr<VolumeFeed>> feeds_ ABSL_GUARDED_BY(mutex_);
  std::string default_volume_ ABSL_GUARDED_BY(mutex_);
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace hexad::console
