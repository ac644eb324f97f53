#include "compute/server/succession.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "compute/io/blocking_port.h"
#include "compute/io/clocks.h"

namespace hexad::compute {
namespace {

constexpr uint32_t kLongestRoleWaitMs = 5000;

}  // namespace

Succession::Succession(SuccessionOptions options, OpenVolumes& volumes)
    : options_(std::move(options)),
      volumes_(volumes),
      peers_(options_.id, options_.computes_file, volumes.cluster(), options_.credentials) {}

void Succession::Start(std::function<void()> replaced) {
  if (options_.computes_file.empty()) return;
  replaced_ = std::move(replaced);
  thread_ = std::jthread([this](const std::stop_token& stop) {
    stop_ = stop;
    Run();
  });
}

void Succession::Run() {
  const std::shared_ptr<Event> stopped = NewThreadBlockingPort()->NewEvent();
  const std::stop_callback wake(stop_, [&stopped] { stopped->Set(); });
  Failover core(Failover::Options{options_.id, options_.volumes, volumes_.is_standby()});
  Failover::Input input = Failover::Tick{};
  while (!stop_.stop_requested()) {
    Failover::Effects effects;
    core.Step(input, MonotonicNow(), effects);
    {
      const absl::MutexLock lock(&mutex_);
      report_ = core.report();
    }
    for (const std::string& line : effects.log) spdlog::info("{}", line);
    if (effects.request.has_value()) {
      input =
          std::visit([this](const auto& request) { return Execute(request); }, *effects.request);
    } else {
      stopped->WaitUntil(core.NextDeadline());
      input = Failover::Tick{};
    }
  }
}

Failover::Input Succession::Execute(const Failover::WatchWriter& watch) {
  Failover::WriterWatched watched;
  if (auto role = peers_.Watch(watch.id, watch.changes, stop_); role.ok()) {
    watched.role = *std::move(role);
  }
  return watched;
}

Failover::Input Succession::Execute(const Failover::AskPeers&) {
  return Failover::PeersAsked{peers_.AskAll(stop_)};
}

Failover::Input Succession::Execute(const Failover::CheckVolume& check) {
  absl::Status usable = volumes_.CheckExists(check.volume);
  if (usable.ok() && met_other_role_) usable = volumes_.CheckPrimary(check.volume.name);
  return Failover::VolumeChecked{std::move(usable)};
}

Failover::Input Succession::Execute(const Failover::TakeOver& takeover) {
  absl::Status taken = volumes_.TakeOver(takeover.volumes, stop_);
  met_other_role_ = IsRoleError(taken);
  return Failover::TakeoverEnded{std::move(taken)};
}

Failover::Input Succession::Execute(const Failover::SampleVolumes&) {
  for (const absl::Status& why : volumes_.ForgetUninherited()) {
    spdlog::warn("not taken over: {}", std::string(why.message()));
  }
  Failover::VolumesSampled sampled;
  for (const auto& [name, volume] : volumes_.All()) {
    const VolumeStatus status = volume->Status();
    if (status.mode != VolumeMode::kReadWrite) continue;
    sampled.progress =
        Failover::Progress{volume->Statistics().log_bytes_received, status.vdl, status.last_issued};
    break;
  }
  // It fails only after all volumes were closed.
  if (const auto own = volumes_.AwaitServed(0, Instant()); own.ok()) sampled.volumes = own->volumes;
  return sampled;
}

Failover::Input Succession::Execute(const Failover::StepDown& step_down) {
  spdlog::warn("{} was replaced by {}: it ends its sessions and becomes a standby", options_.id,
               step_down.successor);
  volumes_.StandBy();
  replaced_();
  return Failover::SteppedDown{};
}

Failover::Report Succession::report() {
  const absl::MutexLock lock(&mutex_);
  return report_;
}

absl::StatusOr<v1::ComputeRole> Succession::Tell(const v1::RoleRequest& request) {
  const Duration wait = Duration::Millis(std::min(request.wait_ms(), kLongestRoleWaitMs));
  // Read first: it turns false only after this compute has become the writer.
  const bool taking_over = report().taking_over;
  const auto served = volumes_.AwaitServed(request.changes(), MonotonicNow() + wait);
  if (!served.ok()) return served.status();
  const Failover::Report current = report();
  v1::ComputeRole role;
  role.set_cluster(volumes_.cluster().value());
  role.set_standby(served->standby);
  role.set_well(!served->standby && MonotonicNow() < current.healthy_until &&
                !std::ranges::all_of(served->volumes, &ServedVolume::fenced));
  role.set_reaches_nodes(current.reaches_nodes);
  role.set_taking_over(taking_over);
  role.set_changes(served->changes);
  for (const ServedVolume& volume : served->standby ? current.followed : served->volumes) {
    v1::ServedVolume* told = role.add_volumes();
    told->set_name(volume.name);
    told->set_timeline(volume.timeline.value());
    told->set_epoch_number(volume.epoch);
    told->set_kept(volume.kept);
    told->set_fenced(volume.fenced);
  }
  return role;
}

}  // namespace hexad::compute
