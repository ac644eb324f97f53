#include "control/mount_flush.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "control/base/explain.h"
#include "control/base/wait.h"
#include "control/callers.h"
#include "control/mount_client.h"

namespace hexad::control {
namespace {

constexpr Millis kFindMountTimeout{2'000};
constexpr Millis kFlushTimeout{15'000};

absl::StatusOr<std::optional<Lsn>> TryFlush(const Cluster& cluster, const std::string& volume) {
  auto callers = ListCallers(cluster, kFindMountTimeout);
  if (!callers.ok()) return absl::UnavailableError(StoryOf(callers.status()).why);
  std::erase_if(*callers, [&](const proto::Caller& caller) { return caller.volume != volume; });
  const std::vector<MountReport> mounts = DescribeMounts(cluster, *callers, kFindMountTimeout);
  if (const MountReport* writer = WritingMount(mounts, volume)) {
    const auto flushed = RequestFlush(cluster, writer->caller, kFlushTimeout);
    if (!flushed.ok()) return flushed.status();
    return std::optional(Lsn(flushed->vdl()));
  }
  for (const MountReport& mount : mounts) {
    if (!mount.unresponsive) continue;
    return absl::UnavailableError(
        absl::StrCat("no response from ", mount.caller.address, " on host ", mount.caller.host));
  }
  return std::optional<Lsn>();
}

}  // namespace

absl::StatusOr<std::optional<Lsn>> FlushMount(const Cluster& cluster, const std::string& volume) {
  absl::StatusOr<std::optional<Lsn>> last;
  // A mount that is exiting fails the call. The next attempt finds its successor, or no mount.
  absl::Status done = WaitUntil({"a flush", kFlushTimeout, "", cluster.progress().interrupted},
                                [&]() -> absl::StatusOr<bool> {
                                  last = TryFlush(cluster, volume);
                                  return last.ok();
                                });
  if (done.ok()) return last;
  if (!absl::IsDeadlineExceeded(done)) return done;
  return Failed(
      absl::StatusCode::kUnavailable,
      {absl::StrCat("the mount of ", volume, " did not flush its writes"),
       absl::StrCat("it may be paused or lack a write quorum: ", last.status().message()),
       absl::StrCat(Command({"doctor"}), "; an earlier time, such as -1s, needs no flush")});
}

}  // namespace hexad::control
