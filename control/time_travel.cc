#include "control/time_travel.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "control/base/explain.h"
#include "control/base/micros_since.h"
#include "control/volume_view.h"
#include "launcher/mounts.h"
#include "launcher/volumes.h"

namespace hexad::control {
namespace {

constexpr Millis kDescribe{2'000};
constexpr Millis kBacktrack{30'000};
constexpr Millis kClone{50'000};
constexpr Millis kClose{15'000};
constexpr Millis kRetain{15'000};

absl::StatusOr<v1::CloneVolumeAnswer> CloneHere(Launcher& launcher,
                                                const v1::CloneVolumeRequest& request) {
  auto cluster = ConnectToNodes(launcher.dir());
  if (!cluster.ok()) return cluster.status();
  const auto began = std::chrono::steady_clock::now();
  compute::CloneSpec spec;
  spec.parent = request.volume();
  spec.name = request.name();
  if (request.has_target()) {
    std::visit([&](const auto& at) { spec.at = at; }, TargetOf(request.target()));
  }
  const auto cloned = (*cluster)->Clone(spec);
  if (!cloned.ok()) return cloned.status();
  v1::CloneVolumeAnswer answer;
  answer.mutable_forked_at()->set_lsn(cloned->forked_at.lsn.value());
  answer.mutable_forked_at()->set_time_us(cloned->forked_at.time.value());
  answer.set_clone_us(control::MicrosSince(began));
  return answer;
}

// The compute opens what the folder remembers.
absl::Status Remember(Launcher& launcher, const std::string& clone, bool exists) {
  auto lock = launcher.Lock();
  if (!lock.ok()) return lock.status();
  ClusterRecord record = launcher.record();
  std::erase(record.clones, clone);
  if (exists) record.clones.push_back(clone);
  return launcher.dir().Save(record);
}

absl::StatusOr<v1::BacktrackAnswer> BacktrackHere(Launcher& launcher, const std::string& volume,
                                                  const v1::Target& target) {
  auto cluster = ConnectToNodes(launcher.dir());
  if (!cluster.ok()) return cluster.status();
  const auto began = std::chrono::steady_clock::now();
  compute::OpenOptions options;
  options.backtrack = TargetOf(target);
  const auto opened = (*cluster)->Open(volume, options);
  if (!opened.ok()) return opened.status();
  v1::BacktrackAnswer answer;
  answer.mutable_forked_at()->set_lsn((*opened)->vdl().value());
  const compute::VolumeStatus status = (*opened)->Status();
  const quorum::Branch* left =
      status.history.has_value() ? quorum::BranchLeftBy(*status.history, status.epoch) : nullptr;
  if (left != nullptr) answer.set_newest_left(left->end.at.value());
  answer.set_backtrack_us(control::MicrosSince(began));
  (*opened)->Close();
  return answer;
}

absl::Status RetainHere(Launcher& launcher, const std::string& volume,
                        const quorum::Retention& retention) {
  auto cluster = ConnectToNodes(launcher.dir());
  if (!cluster.ok()) return cluster.status();
  const auto opened = (*cluster)->Open(volume, {});
  if (!opened.ok()) return opened.status();
  absl::Status set = (*opened)->SetRetention(retention);
  (*opened)->Close();
  return set;
}

}  // namespace

backtrack::ForkTarget TargetOf(const v1::Target& target) {
  return target.has_lsn() ? backtrack::ForkTarget(Lsn(target.lsn()))
                          : backtrack::ForkTarget(CommitTime(target.time_us()));
}

absl::StatusOr<v1::VolumeState> OpenInCompute(Launcher& launcher, const std::string& volume,
                                              Histories histories) {
  AdminClient client(launcher.dir());
  const auto compute =
      client.DescribeCompute(kDescribe, histories == Histories::kTell ? volume : "");
  if (!compute.ok() && launcher.WriterState() != ProcessState::kDown) {
    return Failed(absl::StatusCode::kUnavailable,
                  {absl::StrCat("cannot ask the compute whether it has volume ", volume, " open"),
                   std::string(compute.status().message()), Command({"status"})});
  }
  if (compute.ok()) {
    const auto& volumes = compute->volumes();
    const auto found = std::find_if(volumes.begin(), volumes.end(),
                                    [&](const auto& open) { return open.name() == volume; });
    if (found != volumes.end() && found->mode() == "read-write") return *found;
    if (found != volumes.end()) {
      const bool is_opening = found->mode() == "opening";
      return Failed(
          is_opening ? absl::StatusCode::kUnavailable : absl::StatusCode::kFailedPrecondition,
          {absl::StrCat("the compute has volume ", volume, " ", found->mode(), " only"),
           found->mode_reason(), Command({"status"})});
    }
  }
  return Failed(absl::StatusCode::kFailedPrecondition,
                {absl::StrCat("no compute process has volume ", volume, " open"),
                 compute.ok() ? "" : std::string(compute.status().message()), Command({"up"})});
}

absl::StatusOr<v1::BacktrackAnswer> Backtrack(Launcher& launcher, const std::string& volume,
                                              const v1::Target& target) {
  if (const auto mount = FindMount(launcher.dir(), volume)) {
    return Failed(absl::StatusCode::kFailedPrecondition,
                  {absl::StrCat("volume ", volume, " is mounted at ", mount->folder),
                   "a backtrack would change files while programs have them open",
                   Command({"umount", volume})});
  }
  absl::Status open = OpenInCompute(launcher, volume).status();
  // Opening the volume here would fence the compute, which may be its writer.
  if (absl::IsUnavailable(open)) return open;
  if (!open.ok()) return BacktrackHere(launcher, volume, target);
  v1::BacktrackRequest request;
  request.set_volume(volume);
  *request.mutable_target() = target;
  AdminClient client(launcher.dir());
  return client.Backtrack(request, kBacktrack);
}

absl::Status SetRetention(Launcher& launcher, const std::string& volume,
                          const quorum::Retention& retention) {
  if (const auto mount = FindMount(launcher.dir(), volume)) {
    return Failed(absl::StatusCode::kFailedPrecondition,
                  {absl::StrCat("volume ", volume, " is mounted at ", mount->folder),
                   "only the writer can change the retention, and a mount does not support that",
                   mount->serves.empty() ? Command({"umount", volume})
                                         : Command({mount->serves, volume, "--stop"})});
  }
  absl::Status open = OpenInCompute(launcher, volume).status();
  if (absl::IsUnavailable(open)) return open;  // it may be the writer, and would be fenced
  v1::SetRetentionRequest request;
  request.set_volume(volume);
  request.set_window_ms(retention.window_ms);
  request.set_log_bytes(retention.log_bytes);
  absl::Status set = open.ok() ? launcher.client().SetRetention(request, kRetain)
                               : RetainHere(launcher, volume, retention);
  if (set.ok()) return set;
  return Failed(set.code(), {absl::StrCat("the retention of ", volume, " was not changed"),
                             std::string(set.message()), Command({"status"})});
}

absl::StatusOr<bool> HoldsFiles(Launcher& launcher, const std::string& volume) {
  constexpr absl::string_view kFiles = "HEXADFS";  // compute/files
  if (OpenInCompute(launcher, volume).ok()) return false;
  auto view = VolumeView::Of(launcher, volume);
  if (!view.ok()) return view.status();
  if (view->state().vdl() == 0) return false;
  const auto first = view->ReadPage(0, 0);
  return first.ok() ? absl::StartsWith(first->data(), kFiles)
                    : absl::StatusOr<bool>(first.status());
}

absl::StatusOr<v1::CloneVolumeAnswer> CloneVolume(Launcher& launcher,
                                                  const v1::CloneVolumeRequest& request) {
  // A mount tells the nodes of its last sync within 15 ms. The clone must contain that sync.
  const auto told = std::chrono::steady_clock::now() + Millis(20);
  // Where nobody can tell, cloning says why.
  const bool has_files = HoldsFiles(launcher, request.volume()).value_or(false);
  if (has_files) std::this_thread::sleep_until(told);
  const bool by_compute = !has_files && launcher.WriterState() == ProcessState::kUp;
  auto answer =
      by_compute ? launcher.client().CloneVolume(request, kClone) : CloneHere(launcher, request);
  if (!answer.ok() || has_files) return answer;
  if (absl::Status saved = Remember(launcher, request.name(), true); !saved.ok()) return saved;
  return answer;
}

absl::Status ForgetClone(Launcher& launcher, const std::string& clone) {
  if (launcher.WriterState() == ProcessState::kUp) {
    absl::Status closed = launcher.client().CloseVolume(clone, kClose);
    if (!closed.ok() && !absl::IsNotFound(closed)) return closed;
  }
  return Remember(launcher, clone, false);
}

}  // namespace hexad::control
