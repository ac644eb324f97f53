#include "cli/past.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "cli/history/snapshot_text.h"
#include "cli/target.h"
#include "control/snapshots.h"
#include "control/status/slack.h"
#include "control/volume_policy.h"
#include "control/volume_role.h"
#include "process/messages/explain.h"

namespace hexad::cli {
namespace {

// What a picture for people may wait for one volume.
constexpr Duration kGlance = Duration::Seconds(1);
constexpr size_t kAlwaysInspected = 16;  // volumes

template <class Steps>
bool Holds(const Steps& steps, uint64_t end, uint64_t lsn) {
  return lsn <= end && std::any_of(steps.begin(), steps.end(), [lsn](const auto& step) {
           return step.first_lsn() <= lsn && lsn <= step.last_lsn();
         });
}

absl::Status OutOfRange(control::VolumeView& view, const std::string& why) {
  return absl::OutOfRangeError(absl::StrCat(why, "; ", RangeText(view)));
}

// The error stands without the snapshots if they cannot be listed.
absl::Status Expired(control::VolumeView& view, const std::string& why, int64_t time_us) {
  const auto volume = control::FindVolume(view.cluster(), view.state().name());
  const auto snapshots =
      volume.ok() ? control::SnapshotsOf(view.cluster(), volume->id()) : volume.status();
  return absl::OutOfRangeError(absl::StrCat(
      why, "; ", RangeText(view), snapshots.ok() ? NearestSnapshotsText(*snapshots, time_us) : ""));
}

absl::Status OnBranch(control::VolumeView& view, const std::string& place, uint64_t lsn) {
  const v1::VolumeState& state = view.state();
  return OutOfRange(
      view,
      absl::StrCat(place, " is on the branch that epoch ", BranchWith(state, lsn)->left_by(),
                   " left; clone it to read it: ",
                   process::Command({"clone", state.name(), "NEW", "--at", absl::StrCat(lsn)})));
}

absl::Status CheckLsn(control::VolumeView& view, uint64_t lsn, PastOf of) {
  if (lsn > view.state().vdl()) {
    if (const auto newest = view.ConfirmNewest(); !newest.ok()) return newest.status();
  }
  const v1::VolumeState& state = view.state();
  const std::string place = absl::StrCat("LSN ", Thousands(lsn));
  const v1::HistoryBranch* branch = BranchWith(state, lsn);
  if (branch == nullptr && !Holds(state.history().steps(), state.vdl(), lsn)) {
    return OutOfRange(view, absl::StrCat(place, " is not on any branch of its history"));
  }
  if (branch != nullptr && of == PastOf::kHead) return OnBranch(view, place, lsn);
  if (lsn < state.history().retained_from()) {
    return Expired(view, absl::StrCat(place, " is older than what is retained"),
                   OldestCommit(view).time_us());
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<v1::LocateAnswer> LocateLsn(control::VolumeView& view, uint64_t lsn) {
  v1::Target target;
  target.set_lsn(lsn);
  return view.Locate(target);
}

absl::StatusOr<v1::LocateAnswer> LocateTarget(control::VolumeView& view, const v1::Target& target,
                                              const std::string& text) {
  auto found = view.Locate(target);
  // Whenever a backtrack was made, it was before now.
  if (!absl::IsFailedPrecondition(found.status()) || !absl::EqualsIgnoreCase(text, "now"))
    return found;
  const auto newest = view.ConfirmNewest();
  return newest.ok() ? LocateLsn(view, newest->value()) : newest.status();
}

int64_t NowMicros() {
  return std::chrono::duration_cast<std::chrono::microseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

const v1::HistoryBranch* BranchWith(const v1::VolumeState& state, uint64_t lsn) {
  if (Holds(state.history().steps(), state.vdl(), lsn)) return nullptr;
  for (const v1::HistoryBranch& branch : state.history().branches()) {
    if (Holds(branch.steps(), branch.end(), lsn)) return &branch;
  }
  return nullptr;
}

v1::Commit OldestCommit(control::VolumeView& view) {
  const auto found = LocateLsn(view, view.state().history().retained_from());
  if (!found.ok()) return {};
  return found->has_before() ? found->before() : found->after();
}

std::string RangeText(control::VolumeView& view) {
  const v1::VolumeState& state = view.state();
  if (state.vdl() == 0) return "nothing was committed to it yet";
  v1::Commit oldest = OldestCommit(view);
  v1::Commit newest;
  if (const auto found = LocateLsn(view, state.vdl()); found.ok()) newest = found->before();
  if (oldest.lsn() == 0) oldest.set_lsn(state.history().retained_from());
  if (newest.lsn() == 0) newest.set_lsn(state.vdl());
  return absl::StrCat("it can backtrack to ", CommitText(oldest),
                      " and later; its newest commit is ", CommitText(newest));
}

absl::StatusOr<v1::Target> ParseTargetAt(control::VolumeView& view, const std::string& text,
                                         int64_t typed_us) {
  auto target = ParseTarget(text, typed_us);
  if (!target.ok() || target->has_lsn()) return target;
  const auto offset_us = view.ClockOffsetUs();
  if (!offset_us.ok()) return offset_us.status();
  return ParseTarget(text, typed_us + *offset_us);
}

absl::Status CheckTarget(control::VolumeView& view, const v1::Target& target,
                         const std::string& text, PastOf of) {
  if (target.has_time_us()) {
    const auto offset_us = view.ClockOffsetUs();
    if (!offset_us.ok()) return offset_us.status();
    if (target.time_us() > NowMicros() + *offset_us) {
      return OutOfRange(view, absl::StrCat(text, " is in the future"));
    }
  }
  if (target.has_lsn()) {
    if (absl::Status status = CheckLsn(view, target.lsn(), of); !status.ok()) return status;
    if (BranchWith(view.state(), target.lsn()) != nullptr) return absl::OkStatus();
  }
  const auto found = LocateTarget(view, target, text);
  if (absl::IsOutOfRange(found.status()) && target.has_time_us())
    return Expired(view, absl::StrCat(text, " is older than what is retained"), target.time_us());
  if (!found.ok()) return found.status();
  if (!found->has_before()) {
    return Expired(view, absl::StrCat("no commit is known at or before ", text), target.time_us());
  }
  if (found->before().lsn() < view.state().history().retained_from()) {
    return Expired(view, absl::StrCat(text, " is older than what is retained"),
                   target.has_lsn() ? found->before().time_us() : target.time_us());
  }
  const uint64_t lsn = found->before().lsn();
  if (of == PastOf::kHead && BranchWith(view.state(), lsn) != nullptr) {
    return OnBranch(view, absl::StrCat("the state at ", text, ", LSN ", Thousands(lsn), ","), lsn);
  }
  return absl::OkStatus();
}

void FindOldest(launcher::Launcher& launcher, control::ClusterStatus& cluster) {
  // Opening each of a thousand closed volumes would take too long; `volume show` asks for one.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  for (control::VolumePicture& volume : cluster.volumes) {
    if (cluster.volumes.size() > kAlwaysInspected && volume.writer.empty() &&
        std::chrono::steady_clock::now() >= deadline)
      continue;
    if (volume.vdl == 0 || !control::SlackOf(volume, cluster).can_read) continue;
    auto view = control::VolumeView::Of(launcher.cluster(), volume.name, kGlance);
    if (!view.ok()) continue;
    const v1::Commit oldest = OldestCommit(*view);
    if (oldest.lsn() == 0) continue;
    volume.retained_from = oldest.lsn();
    volume.retained_time_us = oldest.time_us();
    volume.retention_window_ms = view->state().history().retention_window_ms();
    volume.retained_log_limit = control::LogLimitOf(view->state().history());
    volume.is_log_limited = view->state().history().is_log_limited();
  }
}

void FindRoles(const launcher::Launcher& launcher, control::ClusterStatus& cluster) {
  std::vector<control::VolumePicture*> unknown;
  for (control::VolumePicture& volume : cluster.volumes) {
    // An idle writer notices its demotion only after a moment.
    const control::JobId job{control::JobKind::kMirror, volume.name};
    if (volume.mode == compute::VolumeMode::kReadWrite &&
        std::ranges::count(cluster.jobs.all, job, &control::JobStatus::id) == 0) {
      volume.role = quorum::VolumeRole::kPrimary;
    } else if (control::SlackOf(volume, cluster).can_read) {
      unknown.push_back(&volume);
    }
  }
  if (unknown.empty()) return;
  const auto engine = launcher.cluster().ConnectEngine();
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  for (size_t i = 0; engine.ok() && i < unknown.size(); ++i) {
    if (i >= kAlwaysInspected && std::chrono::steady_clock::now() >= deadline) return;
    const auto state = control::ReadReplication(**engine, unknown[i]->name);
    if (absl::IsUnavailable(state.status())) return;  // each further volume could take as long
    if (state.ok()) unknown[i]->role = state->role;
  }
}

absl::StatusOr<uint64_t> ReadPointOf(control::VolumeView& view, const std::string& text) {
  const auto target = ParseTargetAt(view, text, NowMicros());
  if (!target.ok()) return target.status();
  const absl::Status possible = CheckTarget(view, *target, text, PastOf::kHead);
  if (!possible.ok()) return possible;
  const auto found = LocateTarget(view, *target, text);
  if (!found.ok()) return found.status();
  return found->before().lsn();
}

}  // namespace hexad::cli
