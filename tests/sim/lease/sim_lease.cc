#include "tests/sim/lease/sim_lease.h"

#include <array>
#include <optional>
#include <variant>

#include "compute/core/user_error.h"
#include "quorum/base/marks.h"
#include "tests/sim/sim_compute.h"

namespace hexad::sim {

SimLease::SimLease(Fabric& fabric, SimCompute& writer, compute::LeaseRenewal renewal, uint64_t seed)
    : fabric_(fabric), writer_(writer), prng_(seed) {
  constexpr std::array<int64_t, 6> kLengthsMs = {0, 150, 300, 300, 900, 2500};
  length_ = Duration::Millis(kLengthsMs[prng_.Below(kLengthsMs.size())]);
  if (length_ == Duration()) return;
  holder_.emplace("main", compute::LeaseOptions{length_, renewal});
  Read();
}

void SimLease::Step(const compute::LeaseHolder::Input& input) {
  if (!holder_.has_value()) return;
  Process& process = writer_.process();
  const Instant before = holder_->state().deadline;
  compute::LeaseHolder::Effects effects;
  holder_->Step(input, process.now(), effects);
  if (const compute::LeaseState& state = holder_->state(); state.deadline > before) {
    fabric_.OnEvent(LeaseExtended{state.epoch, process.WorldTime(state.deadline)});
  }
  for (const quorum::Send& send : effects.sends) {
    fabric_.Send(writer_.endpoint(), fabric_.IndexOf(send.node), send.request);
  }
  for (const auto& callback : effects.callbacks) callback();
  const Instant next = holder_->NextDeadline();
  if (next >= tick_at_) return;
  tick_at_ = next;
  process.AtLocal(next, [this, next] {
    if (tick_at_ != next) return;  // an earlier one was armed meanwhile
    tick_at_ = Instant::Never();
    Step(compute::LeaseTick{});
  });
}

void SimLease::OnEffect(const compute::VolumeEffect& effect) {
  if (const auto* began = std::get_if<compute::TenureBegan>(&effect)) {
    fabric_.OnEvent(TermBegan{writer_.id(), began->start.epoch, fabric_.scheduler().now()});
  } else if (std::holds_alternative<compute::ReadsRestart>(effect) ||
             std::holds_alternative<quorum::MembershipChanged>(effect)) {
    Step(compute::LeaseEpochOf(writer_.core()));
  } else if (std::holds_alternative<compute::BecameFenced>(effect)) {
    Step(compute::EndLease{
        compute::MakeUserError(compute::UserError::kFenced, writer_.core().reason())});
  }
}

// A cache hit: only the lease stands between the client and the writer's VDL.
void SimLease::Read() {
  const uint64_t pause_ms = 1 + prng_.Below(prng_.OneIn(8) ? 800 : 80);
  writer_.process().After(Duration::Millis(static_cast<int64_t>(pause_ms)), [this] { Read(); });
  const uint64_t read = ++reads_;
  fabric_.OnEvent(LeasedReadStarted{writer_.id(), read});
  const auto position = [this, read] {
    return LeasedReadServed{writer_.id(), read, writer_.core().epoch(), writer_.core().vdl()};
  };
  // SQL reads before it checks the lease, and a sealed volume can skip another writer's commits.
  std::optional<LeasedReadServed> early;
  if (read > 1 && writer_.core().sealed()) early = position();  // the first precedes the core
  const auto serve = [this, position, early](const absl::Status& status) {
    if (!status.ok()) return;
    SOMETIMES(read_is_served_under_a_lease);
    fabric_.OnEvent(early.value_or(position()));
  };
  Step(compute::ConfirmLease{Duration::Millis(500), serve});
}

void SimLease::OnProcessEnded() {
  if (!holder_.has_value() || holder_->state().epoch == EpochId::Root() || prng_.OneIn(2)) return;
  const quorum::Manifest& manifest = writer_.core().manifest();
  const quorum::Envelope to{manifest.timeline, manifest.pgs.front().pg, holder_->state().epoch,
                            MembershipEpoch(1)};
  // Some returns come after the next lease has begun, and reach only some nodes.
  const uint64_t delay_ms = prng_.Below(prng_.OneIn(3) ? 4000 : 100);
  const uint64_t reached = prng_.Next();
  const auto send = [&fabric = fabric_, id = writer_.id(), to, reached] {
    fabric.OnEvent(LeaseReturned{id});
    const quorum::Poll poll{to, /*round=*/0, /*brief=*/true, quorum::LeaseAction::kReturn};
    for (NodeIndex node = 0; node < fabric.nodes(); ++node) {
      if ((reached >> node) % 2 == 0 || fabric.node(node).core() == nullptr) continue;
      fabric.node(node).Give(storage_node::RequestReceived{storage_node::ConnId(0), poll});
    }
  };
  fabric_.scheduler().After(Duration::Millis(static_cast<int64_t>(delay_ms)), send);
}

}  // namespace hexad::sim
