#include "control/mount_client.h"

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>

#include <chrono>
#include <future>

#include "control/admin_client.h"
#include "proto/mount.grpc.pb.h"
#include "proto/status.h"
#include "topology/address.h"

namespace hexad::control {
namespace {

struct MountCall {
  template <class Request, class Answer>
  absl::StatusOr<Answer> Run(grpc::Status (v1::MountService::Stub::*method)(grpc::ClientContext*,
                                                                            const Request&,
                                                                            Answer*),
                             Request request) const {
    const auto address = topology::ParseAddress(mount.address);
    if (!address.has_value()) return absl::UnavailableError("the mount announced no valid address");
    const auto stub = v1::MountService::NewStub(cluster.ToMount(*address));
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + timeout);
    request.set_mount(mount.id);
    Answer answer;
    const grpc::Status status = ((*stub).*method)(&context, request, &answer);
    if (!status.ok()) return proto::FromGrpc(status);
    return answer;
  }

  const Connections& cluster;
  const proto::Caller& mount;
  process::Millis timeout;
};

}  // namespace

std::vector<MountReport> DescribeMounts(const Connections& cluster,
                                        const std::vector<proto::Caller>& callers,
                                        process::Millis timeout) {
  std::vector<std::future<MountReport>> calls;
  for (const proto::Caller& caller : callers) {
    if (caller.kind != proto::kMountCaller) continue;
    // Nodes close the streams of a paused process after a while.
    const bool exists = caller.connected || cluster.StateOf(caller.volume) == ProcessState::kPaused;
    calls.push_back(std::async([call = MountCall{cluster, caller, timeout}, exists] {
      MountReport report{call.mount,
                         call.Run(&v1::MountService::Stub::Describe, v1::MountRequest())};
      report.unresponsive = exists && !report.description.ok();
      return report;
    }));
  }
  std::vector<MountReport> reports;
  reports.reserve(calls.size());
  for (auto& call : calls) reports.push_back(call.get());
  return reports;
}

const MountReport* WritingMount(const std::vector<MountReport>& mounts, const std::string& volume) {
  const MountReport* newest = nullptr;
  for (const MountReport& mount : mounts) {
    if (!mount.description.ok()) continue;
    const v1::VolumeState& state = mount.description->volume();
    if (state.name() != volume || ReportedMode(state) == compute::VolumeMode::kFenced) continue;
    if (newest == nullptr || newest->description->volume().epoch_number() < state.epoch_number()) {
      newest = &mount;
    }
  }
  return newest;
}

absl::StatusOr<v1::RecentCommitsAnswer> RecentMountCommits(const Connections& cluster,
                                                           const proto::Caller& mount,
                                                           const v1::RecentCommitsRequest& commits,
                                                           process::Millis timeout) {
  v1::MountCommitsRequest request;
  *request.mutable_commits() = commits;
  return MountCall{cluster, mount, timeout}.Run(&v1::MountService::Stub::RecentCommits, request);
}

absl::StatusOr<v1::MountFlushAnswer> RequestFlush(const Connections& cluster,
                                                  const proto::Caller& mount,
                                                  process::Millis timeout) {
  return MountCall{cluster, mount, timeout}.Run(&v1::MountService::Stub::Flush, v1::MountRequest());
}

absl::Status PauseMountExpiry(const Connections& cluster, const proto::Caller& mount,
                              process::Millis timeout) {
  return MountCall{cluster, mount, timeout}
      .Run(&v1::MountService::Stub::PauseExpiry, v1::MountRequest())
      .status();
}

absl::Status SetMountRetention(const Connections& cluster, const proto::Caller& mount,
                               const quorum::Retention& retention, process::Millis timeout) {
  v1::MountRetentionRequest request;
  request.set_window_ms(retention.window_ms);
  request.set_log_bytes(retention.log_bytes);
  return MountCall{cluster, mount, timeout}
      .Run(&v1::MountService::Stub::SetRetention, request)
      .status();
}

}  // namespace hexad::control
