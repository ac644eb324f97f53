#include "control/mount_flush.h"

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>

#include <chrono>

#include "absl/strings/str_cat.h"
#include "control/base/explain.h"
#include "control/base/wait.h"
#include "proto/mount.grpc.pb.h"

namespace hexad::control {

absl::StatusOr<std::optional<Lsn>> FlushMount(const Cluster& cluster, const std::string& volume) {
  constexpr Millis kFlushTimeout{15'000};
  v1::MountFlushRequest request;
  request.set_volume(volume);
  std::optional<Lsn> vdl;
  grpc::Status last;
  // A mount that is exiting fails the call. The next attempt finds its successor, or no mount.
  absl::Status done =
      WaitUntil({"a flush", kFlushTimeout, "", cluster.progress().interrupted},
                [&]() -> absl::StatusOr<bool> {
                  const auto channel = cluster.ToMount(volume);
                  if (channel == nullptr) return true;
                  grpc::ClientContext context;
                  context.set_deadline(std::chrono::system_clock::now() + kFlushTimeout);
                  v1::MountFlushAnswer answer;
                  last = v1::MountService::NewStub(channel)->Flush(&context, request, &answer);
                  if (last.ok()) vdl = Lsn(answer.vdl());
                  return last.ok();
                });
  if (done.ok()) return vdl;
  if (!absl::IsDeadlineExceeded(done)) return done;
  return Failed(
      absl::StatusCode::kUnavailable,
      {absl::StrCat("the mount of ", volume, " did not flush its writes"),
       absl::StrCat("it may be paused or lack a write quorum: ", last.error_message()),
       absl::StrCat(Command({"doctor"}), "; an earlier time, such as -1s, needs no flush")});
}

}  // namespace hexad::control
