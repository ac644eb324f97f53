#include "control/volume_view.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/host/volume_state.h"
#include "control/admin_client.h"
#include "control/node_clocks.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::control {

backtrack::ForkTarget TargetOf(const v1::Target& target) {
  return target.has_lsn() ? backtrack::ForkTarget(Lsn(target.lsn()))
                          : backtrack::ForkTarget(CommitTime(target.time_us()));
}

absl::StatusOr<v1::VolumeState> OpenInCompute(const Cluster& cluster, const std::string& volume,
                                              Histories histories) {
  constexpr process::Millis kDescribe{2'000};
  AdminClient client(cluster);  // an older channel may still be backing off after a restart
  const auto compute =
      client.DescribeCompute(kDescribe, histories == Histories::kTell ? volume : "");
  if (!compute.ok() && cluster.WriterState() != ProcessState::kDown) {
    return process::Failed(
        absl::StatusCode::kUnavailable,
        {absl::StrCat("cannot ask the compute whether it has volume ", volume, " open"),
         std::string(compute.status().message()), process::Command({"status"})});
  }
  if (compute.ok()) {
    const auto& volumes = compute->volumes();
    const auto found = std::find_if(volumes.begin(), volumes.end(),
                                    [&](const auto& open) { return open.name() == volume; });
    if (found != volumes.end() && ReportedMode(*found) == compute::VolumeMode::kReadWrite)
      return *found;
    if (found != volumes.end()) {
      const bool is_opening = ReportedMode(*found) == compute::VolumeMode::kOpening;
      return process::Failed(
          is_opening ? absl::StatusCode::kUnavailable : absl::StatusCode::kFailedPrecondition,
          {absl::StrCat("the compute has volume ", volume, " ", found->mode(), " only"),
           found->mode_reason(), process::Command({"status"})});
    }
  }
  return process::Failed(absl::StatusCode::kFailedPrecondition,
                         {absl::StrCat("no compute process has volume ", volume, " open"),
                          compute.ok() ? "the compute opens a volume when a client connects to it"
                                       : std::string(compute.status().message()),
                          compute.ok() ? process::Command({"sql", volume, "-c", "select 1"})
                                       : process::Command({"up"})});
}

absl::StatusOr<VolumeView> VolumeView::Of(const Cluster& cluster, const std::string& volume,
                                          Duration patience) {
  VolumeView view(cluster, patience);
  if (auto state = OpenInCompute(cluster, volume, Histories::kTell); state.ok()) {
    view.state_ = *std::move(state);
    return view;
  }
  const auto options = compute::OpenOptions::ForInspection(patience);
  RETURN_IF_ERROR(view.OpenHere(volume, options));
  return view;
}

absl::StatusOr<Lsn> VolumeView::ConfirmNewest() {
  if (is_confirmed_) return Lsn(state_.vdl());
  compute::OpenOptions options;
  options.read_only = true;
  RETURN_IF_ERROR(OpenHere(std::string(state_.name()), options));
  return Lsn(state_.vdl());
}

quorum::ReplicationState VolumeView::replication() const {
  return volume_ == nullptr ? quorum::ReplicationState() : volume_->Status().manifest.replication;
}

absl::StatusOr<int64_t> VolumeView::ClockOffsetUs() {
  if (clock_offset_us_) return *clock_offset_us_;
  auto measured = control::ClockOffsetUs(cluster_);
  if (measured.ok()) clock_offset_us_ = *measured;
  return measured;
}

absl::Status VolumeView::OpenHere(const std::string& volume, const compute::OpenOptions& options) {
  if (engine_ == nullptr) {
    ASSIGN_OR_RETURN(auto engine, cluster_.ConnectEngine());
    engine_ = std::move(engine);
  }
  auto opened = engine_->Open(volume, options);
  if (absl::IsNotFound(opened.status())) {
    return process::Failed(
        absl::StatusCode::kNotFound,
        {absl::StrCat("there is no volume ", volume), "", process::Command({"volume", "list"})});
  }
  if (backtrack::IsUnconfirmed(opened.status())) {
    std::string next = process::Command({"status"});
    if (state_.vdl() != 0)
      absl::StrAppend(&next, "; to read an older state, use --at ", state_.vdl());
    return process::Failed(opened.status().code(),
                           {absl::StrCat("the last commit of volume ", volume, " is not known"),
                            std::string(opened.status().message()), next});
  }
  if (!opened.ok()) {
    return process::Failed(opened.status().code(),
                           {absl::StrCat("volume ", volume, " cannot be inspected"),
                            std::string(opened.status().message()), process::Command({"status"})});
  }
  volume_ = *std::move(opened);
  const compute::VolumeStatus status = volume_->Status();
  is_confirmed_ = status.unconfirmed_to.IsNone();
  state_.Clear();
  compute::Tell(status, &state_);
  compute::TellSteps(status, state_.mutable_history());
  return absl::OkStatus();
}

absl::StatusOr<v1::LocateAnswer> VolumeView::Locate(const v1::Target& target) {
  if (volume_ == nullptr) {
    v1::LocateRequest request;
    request.set_volume(state_.name());
    *request.mutable_target() = target;
    return cluster_.client().Locate(request, process::Millis(patience_.millis()));
  }
  auto around = volume_->Locate(TargetOf(target));
  if (around.ok() && !around->after.has_value() && !is_confirmed_ && !target.has_lsn()) {
    if (const auto newest = ConfirmNewest(); !newest.ok()) return newest.status();
    around = volume_->Locate(TargetOf(target));
  }
  if (!around.ok()) return around.status();
  v1::LocateAnswer answer;
  if (around->before.has_value()) compute::Tell(*around->before, answer.mutable_before());
  if (around->after.has_value()) compute::Tell(*around->after, answer.mutable_after());
  return answer;
}

absl::StatusOr<v1::ReadPagesAnswer> VolumeView::ReadPage(uint32_t page, uint64_t read_point) {
  if (volume_ == nullptr) {
    v1::ReadPagesRequest request;
    request.set_volume(state_.name());
    request.set_first_page(page);
    request.set_page_count(1);
    request.set_read_point(read_point);
    return cluster_.client().ReadPage(request, process::Millis(patience_.millis()));
  }
  ASSIGN_OR_RETURN(const Lsn at, read_point == 0 ? ConfirmNewest() : Lsn(read_point));
  ASSIGN_OR_RETURN(const auto pinned, volume_->PinReadPointAt(at));
  ASSIGN_OR_RETURN(auto read, volume_->ReadPage(PageNo(page), at));
  v1::ReadPagesAnswer answer;
  answer.set_page(page);
  answer.set_page_lsn(read.page_lsn.value());
  answer.set_read_point(at.value());
  answer.set_data(std::move(read.page));
  return answer;
}

}  // namespace hexad::control
