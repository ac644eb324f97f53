#include "files/mount/lease/command_lease.h"

#include <spdlog/spdlog.h>

#include "quorum/base/check.h"

namespace hexad::compute::files {

CommandLease::CommandLease(const OpenedVolume& opened, OwnedCommand& command, Events& events)
    : opened_(opened),
      command_(command),
      events_(events),
      volume_(opened.volume->Status().name),
      lease_(opened.volume->lease()) {
  INVARIANT((lease_ == nullptr) == (command.lease() == nullptr));
  if (lease_ == nullptr) return;
  lease_->Listen([&events, deadline = command.lease(), file = opened.epoch_file,
                  recorded = std::make_shared<EpochId>()](const LeaseState& state) {
    if (state.epoch != *recorded) WriteEpoch(file, state.epoch);
    *recorded = state.epoch;
    const bool was_pending = !deadline->Remaining().has_value();
    deadline->Extend(state.deadline);
    if (state.ended) {
      const absl::MutexLock lock(&events.mutex);
      events.over.Update(MakeUserError(UserError::kFenced, "another writer has ended its lease"));
    }
    if (was_pending || state.ended) Events::Wake();
  });
}

absl::Status CommandLease::Acquire() {
  while (lease_ != nullptr && !command_.lease()->Remaining().has_value()) {
    if (absl::Status over = events_.WhyOver(); !over.ok()) return over;
    if (Events::Pause() || command_.Ended().has_value()) {
      return absl::CancelledError("stopped while waiting for the lease of volume " + volume_);
    }
  }
  return absl::OkStatus();
}

CommandLease::~CommandLease() {
  if (lease_ == nullptr) return;
  lease_->Listen(nullptr);
  opened_.volume->Close();  // first: a process that waits for an fsync cannot exit
  // After an expiry the nodes are probably unreachable, and the successor's wait is nearly over.
  if (!command_.KillAll() || command_.lease()->HasExpired()) return;
  const absl::Status returned = opened_.cluster->ReturnLease(volume_, lease_->state().epoch);
  if (!returned.ok())
    spdlog::warn("the lease was not returned: {}", std::string(returned.message()));
}

}  // namespace hexad::compute::files
