#include "control/time_travel.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "control/admin_client.h"
#include "control/callers.h"
#include "control/mount_client.h"
#include "control/node_clocks.h"
#include "control/volume_role.h"
#include "control/volume_view.h"
#include "process/messages/explain.h"
#include "process/micros_since.h"
#include "process/status_macros.h"

namespace hexad::control {
namespace {

constexpr process::Millis kBacktrack{30'000};
constexpr process::Millis kClone{50'000};
constexpr process::Millis kRetain{15'000};

absl::StatusOr<v1::CloneVolumeAnswer> CloneHere(const Cluster& cluster,
                                                const v1::CloneVolumeRequest& request,
                                                Lsn at_least) {
  ASSIGN_OR_RETURN(auto engine, cluster.ConnectEngine());
  const auto began = std::chrono::steady_clock::now();
  compute::CloneSpec spec;
  spec.parent = request.volume();
  spec.name = request.name();
  spec.id = compute::VolumeId(request.id());
  spec.at_least = at_least;
  if (request.has_target()) {
    std::visit([&](const auto& at) { spec.at = at; }, TargetOf(request.target()));
  }
  ASSIGN_OR_RETURN(const auto cloned, engine->Clone(spec));
  v1::CloneVolumeAnswer answer;
  answer.mutable_forked_at()->set_lsn(cloned.forked_at.lsn.value());
  answer.mutable_forked_at()->set_time_us(cloned.forked_at.time.value());
  answer.set_clone_us(process::MicrosSince(began));
  return answer;
}

absl::StatusOr<v1::BacktrackAnswer> BacktrackHere(const Cluster& cluster, const std::string& volume,
                                                  const v1::Target& target) {
  ASSIGN_OR_RETURN(auto engine, cluster.ConnectEngine());
  ASSIGN_OR_RETURN(const int64_t offset_us, ClockOffsetUs(cluster));
  const auto began = std::chrono::steady_clock::now();
  compute::OpenOptions options;
  options.backtrack = TargetOf(target);
  options.clock_offset = Duration::Micros(offset_us);
  ASSIGN_OR_RETURN(const auto opened, engine->Open(volume, options));
  v1::BacktrackAnswer answer;
  answer.mutable_forked_at()->set_lsn(opened->vdl().value());
  const compute::VolumeStatus status = opened->Status();
  const quorum::Branch* left =
      status.history.has_value() ? quorum::BranchLeftBy(*status.history, status.epoch) : nullptr;
  if (left != nullptr && !quorum::ContainsBranch(status.history->path, *left)) {
    answer.set_newest_left(left->end.at.value());
  }
  answer.set_backtrack_us(process::MicrosSince(began));
  opened->Close();
  return answer;
}

absl::StatusOr<std::vector<MountReport>> MountsOfVolume(const Cluster& cluster,
                                                        const std::string& volume,
                                                        process::Millis timeout) {
  ASSIGN_OR_RETURN(std::vector<proto::Caller> callers, ListCallers(cluster, timeout));
  std::erase_if(callers, [&](const proto::Caller& caller) { return caller.volume != volume; });
  return DescribeMounts(cluster, callers, timeout);
}

absl::Status RetainHere(const Cluster& cluster, const std::string& volume,
                        const quorum::Retention& retention, bool may_be_mounted) {
  constexpr process::Millis kFindMount{2'000};
  ASSIGN_OR_RETURN(const auto mounts, MountsOfVolume(cluster, volume, kFindMount));
  if (const MountReport* writer = WritingMount(mounts, volume)) {
    return SetMountRetention(cluster, writer->caller, retention, kRetain);
  }
  if (may_be_mounted || std::ranges::any_of(mounts, &MountReport::unresponsive)) {
    return absl::UnavailableError("its mount is starting, failing or not responding");
  }
  ASSIGN_OR_RETURN(auto engine, cluster.ConnectEngine());
  compute::OpenOptions options;
  options.automatic = true;  // a benchmark or a program with the library may be writing
  ASSIGN_OR_RETURN(const auto state, ReadReplication(*engine, volume));
  if (state.role == quorum::VolumeRole::kMirror || state.role == quorum::VolumeRole::kDemoted) {
    options.claim = quorum::RoleClaim::Of(state);
    options.automatic = false;  // a replayer that is fenced opens the mirror again
  }
  ASSIGN_OR_RETURN(const auto opened, engine->Open(volume, options));
  absl::Status set = opened->SetRetention(retention);
  opened->Close();
  return set;
}

}  // namespace

absl::StatusOr<v1::BacktrackAnswer> Backtrack(const Cluster& cluster, const std::string& volume,
                                              const v1::Target& target) {
  absl::Status open = OpenInCompute(cluster, volume).status();
  // Opening the volume here would fence the compute, which may be its writer.
  if (absl::IsUnavailable(open)) return open;
  if (!open.ok()) return BacktrackHere(cluster, volume, target);
  v1::BacktrackRequest request;
  request.set_volume(volume);
  *request.mutable_target() = target;
  AdminClient client(cluster);
  return client.Backtrack(request, kBacktrack);
}

absl::Status PauseExpiry(const Cluster& cluster, const std::string& volume) {
  constexpr process::Millis kPause{1'000};  // an unreachable host costs all of it
  ASSIGN_OR_RETURN(const auto mounts, MountsOfVolume(cluster, volume, kPause));
  const MountReport* writer = WritingMount(mounts, volume);
  return writer == nullptr ? absl::OkStatus() : PauseMountExpiry(cluster, writer->caller, kPause);
}

absl::Status SetRetention(const Cluster& cluster, const std::string& volume,
                          const quorum::Retention& retention, bool may_be_mounted) {
  absl::Status open = OpenInCompute(cluster, volume).status();
  if (absl::IsUnavailable(open)) return open;  // it may be the writer, and would be fenced
  v1::SetRetentionRequest request;
  request.set_volume(volume);
  request.set_window_ms(retention.window_ms);
  request.set_log_bytes(retention.log_bytes);
  absl::Status set = open.ok() ? cluster.client().SetRetention(request, kRetain)
                               : RetainHere(cluster, volume, retention, may_be_mounted);
  if (set.ok()) return set;
  return process::Failed(set.code(), {absl::StrCat("the retention of ", volume, " was not changed"),
                                      std::string(set.message()), process::Command({"status"})});
}

absl::StatusOr<bool> HoldsFiles(const Cluster& cluster, const std::string& volume) {
  constexpr absl::string_view kFiles = "HEXADFS";  // files
  if (OpenInCompute(cluster, volume).ok()) return false;
  ASSIGN_OR_RETURN(auto view, VolumeView::Of(cluster, volume));
  if (view.state().vdl() == 0) return false;
  const auto first = view.ReadPage(0, view.state().vdl());
  return first.ok() ? absl::StartsWith(first->data(), kFiles)
                    : absl::StatusOr<bool>(first.status());
}

absl::StatusOr<CloneResult> CloneVolume(const Cluster& cluster,
                                        const v1::CloneVolumeRequest& request, MountFlush flush) {
  // Where nobody can tell, cloning says why.
  const bool has_files =
      flush.vdl.has_value() || HoldsFiles(cluster, request.volume()).value_or(false);
  const bool by_compute = !has_files && cluster.WriterState() == ProcessState::kUp;
  v1::CloneVolumeRequest of_source = request;
  if (!request.snapshot().empty()) of_source.set_volume(request.snapshot());
  ASSIGN_OR_RETURN(auto answer, by_compute
                                    ? cluster.client().CloneVolume(of_source, kClone)
                                    : CloneHere(cluster, of_source, flush.vdl.value_or(Lsn())));
  CloneResult clone{std::move(answer), has_files};
  if (!request.has_target() && (has_files || !flush.skipped.empty()))
    clone.flush = std::move(flush);
  return clone;
}

}  // namespace hexad::control
