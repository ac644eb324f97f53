#include "tests/sim/lease/sim_failover.h"

#include <array>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/failover/core/failover.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "tests/sim/world.h"

namespace hexad::sim {
namespace {

class SimFailover {
 public:
  SimFailover(World& world, size_t slot, uint64_t seed) : world_(world), slot_(slot), prng_(seed) {}

  // Executes the core's last request, and passes in its result.
  void Advance(const SimFailover& peer) {
    if (writer().process().paused()) return;
    if (prng_.OneIn(partitioned_ ? 100 : 300)) partitioned_ = !partitioned_;
    peer_id_ = peer.id();
    peer_role_.reset();
    if (!partitioned_) peer_role_ = peer.Role();
    if (!core_.has_value() || process_ != CurrentProcess()) return Restart();
    std::optional<Failover::Input> input = Failover::Tick{};
    if (request_.has_value()) {
      input = std::visit([this](const auto& request) { return Execute(request); }, *request_);
    }
    process_ = CurrentProcess();
    if (!input.has_value()) return;
    Failover::Effects effects;
    core_->Step(*input, writer().process().now(), effects);
    core_->CheckInvariants();
    for (const std::string& line : effects.log) world_.Say(line);
    request_ = std::move(effects.request);
  }

 private:
  using Failover = compute::Failover;
  using Phase = SimCompute::Phase;
  using Result = std::optional<Failover::Input>;  // empty while the request is running

  SimCompute& writer() const { return world_.compute(slot_); }
  std::string id() const { return absl::StrCat("compute", slot_ + 1); }
  ProcessId CurrentProcess() const { return writer().down() ? 0 : writer().id(); }

  // A fault or an operator has ended or started this slot's writer.
  void Restart() {
    process_ = CurrentProcess();
    request_.reset();
    core_.emplace(Failover::Options{id(), {"main"}, /*standby=*/writer().down()});
  }

  std::vector<compute::ServedVolume> Volumes() const {
    if (writer().down()) return {};
    compute::ServedVolume volume{"main"};
    if (!writer().Is(Phase::kOpening)) {
      volume.timeline = writer().core().manifest().timeline;
      volume.epoch = writer().core().epoch().number;
      volume.fenced = writer().Is(Phase::kFenced);
    }
    return {volume};
  }

  std::optional<compute::PeerRole> Role() const {
    if (!core_.has_value() || process_ != CurrentProcess() || writer().process().paused())
      return {};
    const Failover::Report& report = core_->report();
    return compute::PeerRole{
        .standby = core_->is_standby(),
        .healthy = writer().Is(Phase::kWriting) && writer().process().now() < report.healthy_until,
        .reaches_nodes = report.reaches_nodes,
        .taking_over = report.taking_over,
        .volumes = Volumes()};
  }

  Result Execute(const Failover::WatchWriter&) { return Failover::WriterWatched{peer_role_}; }

  Result Execute(const Failover::AskPeers&) {
    Failover::PeersAsked asked;
    if (peer_role_.has_value()) asked.roles[peer_id_] = *peer_role_;
    return asked;
  }

  Result Execute(const Failover::CheckVolume&) {
    return Failover::VolumeChecked{prng_.OneIn(8) ? absl::UnavailableError("the name lookup failed")
                                                  : absl::OkStatus()};
  }

  Result Execute(const Failover::TakeOver&) {
    if (writer().down()) world_.Launch(slot_, compute::OpenVolume{backtrack::OpenMode::kAutomatic});
    if (!writer().Is(Phase::kOpening) && !writer().Is(Phase::kFenced)) {
      SOMETIMES(standby_compute_takes_over);
      return Failover::TakeoverEnded{absl::OkStatus()};
    }
    if (writer().core().opening() != nullptr) return {};
    writer().Stop();
    return Failover::TakeoverEnded{absl::UnavailableError("volume recovery failed")};
  }

  Result Execute(const Failover::SampleVolumes&) {
    INVARIANT(!writer().down());
    Failover::VolumesSampled sampled{Volumes(), std::nullopt};
    if (writer().Is(Phase::kWriting)) {
      // Clients commit all the time, so the VDL also shows whether storage responds.
      const Lsn vdl = writer().core().vdl();
      sampled.progress = Failover::Progress{vdl.value(), vdl, writer().idle() ? vdl : Lsn::Max()};
    }
    return sampled;
  }

  Result Execute(const Failover::StepDown&) {
    SOMETIMES(replaced_compute_steps_down);
    writer().Stop();
    return Failover::SteppedDown{};
  }

  World& world_;
  const size_t slot_;
  Prng prng_;
  std::optional<Failover> core_;
  ProcessId process_ = 0;  // of the writer, as the core knows it
  std::optional<Failover::Request> request_;
  bool partitioned_ = false;  // from its peer
  std::string peer_id_;
  std::optional<compute::PeerRole> peer_role_;
};

}  // namespace

void StartFailover(World& world, uint64_t seed) {
  static_assert(World::kWriters == 2);
  Prng prng(seed);
  std::array<std::shared_ptr<SimFailover>, World::kWriters> computes;
  for (size_t slot = 0; slot < computes.size(); ++slot) {
    computes[slot] = std::make_shared<SimFailover>(world, slot, prng.Next());
  }
  for (Duration at = Duration::Seconds(1); at < world.options().safety;
       at = at + Duration::Millis(5)) {
    const size_t slot = prng.Below(computes.size());
    world.fabric().scheduler().After(
        at, [computes, slot] { computes[slot]->Advance(*computes[1 - slot]); });
  }
}

}  // namespace hexad::sim
