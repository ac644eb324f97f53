#include "servers/hosts/mount_flush.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <vector>

#include "absl/strings/str_cat.h"
#include "control/callers.h"
#include "control/mount_client.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/wait.h"
#include "servers/reports/candidates.h"

namespace hexad::servers {
namespace {

constexpr process::Millis kFindMountTimeout{2'000};
constexpr process::Millis kFlushTimeout{15'000};
constexpr char kOrUseEarlierTime[] = "; an earlier time, such as -1s, needs no flush";

std::string NoResponseFrom(const control::MountReport& mount) {
  return absl::StrCat("no response from the mount at ", mount.caller.address, " on host ",
                      mount.caller.host);
}

// A local mount's process has the name of its volume, unless another process has that name.
control::ProcessState LocalMountState(const control::Cluster& cluster, const std::string& volume) {
  const bool is_taken =
      volume == control::kBench || volume == "relay" ||
      cluster.spec().topology.Find(NodeId(volume)) != nullptr ||
      std::ranges::count(cluster.spec().computes, volume, &control::ComputeRecord::id) != 0;
  return is_taken ? control::ProcessState::kDown : cluster.StateOf(volume);
}

// Mounts listen on loopback, so one on another host may run although the call failed.
bool IsOnAnotherHost(const control::MountReport& mount) {
  if (mount.description.ok()) return false;
  std::array<char, HOST_NAME_MAX + 1> host{};
  return gethostname(host.data(), host.size()) != 0 || mount.caller.host != host.data();
}

absl::StatusOr<control::MountFlush> TryFlush(const control::Cluster& cluster,
                                             const std::string& volume) {
  auto callers = control::ListCallers(cluster, kFindMountTimeout);
  if (!callers.ok()) return absl::UnavailableError(process::ProblemOf(callers.status()).why);
  const std::vector<ServerReport> candidates = CandidatesOf(*callers, volume);
  std::erase_if(*callers, [&](const proto::Caller& caller) { return caller.volume != volume; });
  const std::vector<control::MountReport> mounts =
      control::DescribeMounts(cluster, *callers, kFindMountTimeout);
  const auto hung = std::ranges::find_if(mounts, &control::MountReport::unresponsive);
  if (const control::MountReport* writer = control::WritingMount(mounts, volume)) {
    ASSIGN_OR_RETURN(const auto flushed,
                     control::RequestFlush(cluster, writer->caller, kFlushTimeout));
    // The one that hangs may have the newer epoch.
    return control::MountFlush{Lsn(flushed.vdl()),
                               hung == mounts.end() ? "" : NoResponseFrom(*hung)};
  }

  // Nodes forget their callers when they restart.
  const control::ProcessState local = LocalMountState(cluster, volume);
  if (local == control::ProcessState::kPaused) {
    return process::Failed(
        absl::StatusCode::kUnavailable,
        {absl::StrCat("the mount of ", volume, " cannot flush its writes"), "it is paused",
         absl::StrCat(process::Command({"resume", volume}), kOrUseEarlierTime)});
  }
  if (hung != mounts.end()) return absl::UnavailableError(NoResponseFrom(*hung));
  const auto responded = [](const control::MountReport& mount) { return mount.description.ok(); };
  if (local == control::ProcessState::kUp && std::ranges::none_of(mounts, responded)) {
    return control::MountFlush{.skipped =
                                   absl::StrCat("the mount of ", volume,
                                                " runs, but no node knows its address: it is "
                                                "starting, or cut off")};
  }
  const auto unknown = std::ranges::find_if(mounts, [&](const control::MountReport& mount) {
    // A candidate knows that its mount has exited.
    const auto owner = std::ranges::find(candidates, mount.caller.host, &ServerReport::machine);
    return IsOnAnotherHost(mount) && (owner == candidates.end() || owner->is_active());
  });
  return control::MountFlush{.skipped = unknown == mounts.end() ? "" : NoResponseFrom(*unknown)};
}

}  // namespace

absl::StatusOr<control::MountFlush> FlushMount(const control::Cluster& cluster,
                                               const std::string& volume) {
  absl::StatusOr<control::MountFlush> last;
  // A mount that is exiting fails the call. The next attempt finds its successor, or no mount.
  absl::Status done = process::WaitUntil(
      {"a flush", kFlushTimeout, "", cluster.progress().interrupted},
      [&]() -> absl::StatusOr<bool> {
        last = TryFlush(cluster, volume);
        return last.ok() || LocalMountState(cluster, volume) == control::ProcessState::kPaused;
      });
  if (done.ok()) return last;
  if (!absl::IsDeadlineExceeded(done)) return done;
  return process::Failed(
      absl::StatusCode::kUnavailable,
      {absl::StrCat("the mount of ", volume, " did not flush its writes"),
       absl::StrCat("it may be paused or lack a write quorum: ", last.status().message()),
       absl::StrCat(process::Command({"doctor"}), kOrUseEarlierTime)});
}

}  // namespace hexad::servers
