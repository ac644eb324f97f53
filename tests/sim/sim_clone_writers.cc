#include "tests/sim/sim_clone_writers.h"

#include <algorithm>

namespace hexad::sim {

using backtrack::OpenMode;

SimCloneWriters::SimCloneWriters(Fabric& fabric, size_t slot, ComputeOptions like,
                                 const std::vector<LiveClone>& clones, Duration stay,
                                 Fabric::Tell tell, uint64_t seed)
    : fabric_(fabric),
      slot_(slot),
      like_(std::move(like)),
      clones_(clones),
      stay_(stay),
      tell_(std::move(tell)),
      prng_(seed) {}

SimCloneWriters::~SimCloneWriters() = default;

Duration SimCloneWriters::Around(Duration mean) {
  return Duration::Nanos(
      static_cast<int64_t>(prng_.Below(2 * static_cast<uint64_t>(mean.nanos()) + 1)));
}

void SimCloneWriters::Start() {
  for (size_t machine = 0; machine < kMachines; ++machine) ComeLater(machine);
}

void SimCloneWriters::Quiesce() {
  quiet_ = true;
  for (size_t machine = 0; machine < kMachines; ++machine) End(machine);
}

void SimCloneWriters::ComeLater(size_t machine) {
  fabric_.scheduler().After(Around(stay_), [this, machine] {
    if (quiet_) return;
    End(machine);
    if (!clones_.empty()) Open(machine, clones_[prng_.Below(clones_.size())]);
    ComeLater(machine);
  });
}

void SimCloneWriters::Open(size_t machine, const LiveClone& clone) {
  PauseOthers(machine, clone.named.timeline);
  SimCompute& compute = On(machine, clone);
  compute::OpenVolume open{prng_.OneIn(4) ? OpenMode::kAutomatic : OpenMode::kOperator};
  const Duration every = std::max(like_.load.backtrack_every, like_.files.backtrack_every);
  const bool goes_back = every > Duration() && prng_.OneIn(4);
  if (goes_back && open.mode == OpenMode::kOperator) open.backtrack = compute.DrawTarget();
  compute.Start(next_process_++, std::move(open));
}

void SimCloneWriters::WriteBriefly(const LiveClone& clone) {
  if (quiet_) return;
  const size_t machine = prng_.Below(kMachines);
  End(machine);
  Open(machine, clone);
  SimCompute& compute = On(machine, clone);
  compute.process().After(Around(Duration::Millis(400)), [&compute] { compute.Stop(); });
}

// Half of those who are replaced sleep through it, and go on afterwards as if nothing had happened.
void SimCloneWriters::PauseOthers(size_t machine, TimelineId clone) {
  for (const auto& [place, compute] : computes_) {
    if (place.first == machine || place.second != clone || compute->down()) continue;
    if (prng_.OneIn(2)) continue;
    Process& process = compute->process();
    process.Pause();
    fabric_.scheduler().After(Around(stay_ / 2), [&process, life = process.life()] {
      if (process.life() == life) process.Resume();
    });
  }
}

void SimCloneWriters::End(size_t machine) {
  for (const auto& [place, compute] : computes_) {
    if (place.first == machine) compute->Stop();
  }
}

void SimCloneWriters::Leave(TimelineId clone) {
  for (const auto& [place, compute] : computes_) {
    if (place.second == clone) compute->Stop();
  }
}

SimCompute& SimCloneWriters::On(size_t machine, const LiveClone& clone) {
  auto& compute = computes_[{machine, clone.named.timeline}];
  if (compute != nullptr) return *compute;
  ComputeOptions options = like_;
  options.named = clone.named;
  options.load.clients = std::min(options.load.clients, 2);
  options.files.clients = std::min(options.files.clients, 2);
  const auto tell = [this, timeline = clone.named.timeline](const Event& event) {
    acked_ += std::holds_alternative<MtrAcked>(event) ? 1 : 0;
    tell_(OfClone{timeline, &event});
  };
  compute = std::make_unique<SimCompute>(fabric_, fabric_.EndpointOf(slot_ + machine),
                                         std::move(options), tell, prng_.Next());
  return *compute;
}

std::optional<backtrack::ForkTarget> SimCloneWriters::DrawTarget(TimelineId clone) {
  for (const auto& [place, compute] : computes_) {
    if (place.second != clone) continue;
    if (auto target = compute->DrawTarget(); target.has_value()) return target;
  }
  return std::nullopt;
}

const uint64_t& SimCloneWriters::WriteTo(const LiveClone& clone) {
  End(0);
  acked_ = 0;
  On(0, clone).Start(next_process_++, {OpenMode::kOperator});
  return acked_;
}

}  // namespace hexad::sim
