#include "compute/server/empty_commits.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <map>
#include <utility>

#include "backtrack/live_writer.h"
#include "process/status_macros.h"
#include "process/stop_signal.h"

namespace hexad::compute {
namespace {

// A failed attempt may leave the volume sealed, and the repairer does not list a sealed one again.
constexpr int kMaxEmptyCommitAttempts = 10;
constexpr std::chrono::seconds kEmptyCommitPeriod{1};
constexpr std::chrono::seconds kEmptyCommitRetry{30};

}  // namespace

EmptyCommits::EmptyCommits(std::shared_ptr<const ClusterNodes> nodes)
    : cluster_(std::move(nodes)), thread_([this](const std::stop_token& stop) { Run(stop); }) {}

void EmptyCommits::Add(const std::vector<std::string>& volumes) {
  const absl::MutexLock lock(&mutex_);
  added_.insert(volumes.begin(), volumes.end());
}

void EmptyCommits::Run(const std::stop_token& stop) {
  process::StopSignal stopped;
  const std::stop_callback raise(stop, [&stopped] { stopped.Raise(); });
  std::map<std::string, int> attempts;
  while (!stopped.Await(attempts.empty() ? kEmptyCommitPeriod : kEmptyCommitRetry)) {
    {
      const absl::MutexLock lock(&mutex_);
      for (const std::string& name : std::exchange(added_, {})) attempts.try_emplace(name, 0);
    }
    for (const auto& [name, before] : std::exchange(attempts, {})) {
      const absl::Status done = Commit(name, stop);
      if (stop.stop_requested()) return;
      if (done.ok())
        spdlog::info("volume {}: made an empty commit, so that undone history expires", name);
      if (done.ok() || absl::IsNotFound(done) || backtrack::IsLiveWriter(done)) continue;
      spdlog::warn("volume {}: undone history cannot expire without a commit: {}", name,
                   done.ToString());
      if (before + 1 < kMaxEmptyCommitAttempts) attempts[name] = before + 1;
    }
  }
}

absl::Status EmptyCommits::Commit(const std::string& name, const std::stop_token& stop) {
  OpenOptions options;
  options.automatic = true;
  options.stop = stop;
  ASSIGN_OR_RETURN(const std::shared_ptr<Volume> volume, cluster_.Open(name, options));
  ASSIGN_OR_RETURN(const Lsn lsn, volume->Commit(Mtr::WithoutChanges(volume->page_size())));
  return volume->WaitDurable(lsn, options.commit_timeout);
}

}  // namespace hexad::compute
