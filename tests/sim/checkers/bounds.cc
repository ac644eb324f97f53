#include "tests/sim/checkers/bounds.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace hexad::sim {

void BoundsChecker::See(const Event& event) {
  const auto* own = std::get_if<OfClone>(&event);
  if (own == nullptr) return;
  const auto* asked = std::get_if<OpeningAsked>(own->event);
  if (asked == nullptr || !std::holds_alternative<quorum::Seal>(*asked->request)) return;
  // A probe restarts under a new id when it is fenced, which may be a livelock.
  if (asked->opener < kFirstCloneWriter || asked->opener >= kFirstProbe) return;
  clone_writers_[own->timeline].insert(asked->opener);
}

void BoundsChecker::Look(const WorldView& world) {
  const auto seconds = static_cast<uint32_t>(world.now().nanos() / 1'000'000'000);
  for (NodeIndex node = 0; node < world.nodes(); ++node) {
    const storage_node::NodeCore* core = world.core(node);
    if (core == nullptr) continue;
    size_t hot = 0;
    for (const storage_node::SegmentDescription& d : core->Describe(world.now())) {
      hot += d.hot_log_bytes;
      const auto writers = static_cast<uint32_t>(clone_writers_[d.timeline].size());
      const uint32_t epochs = kFirstEpochs + std::max(kEpochsPerSecond * seconds, writers);
      Expect(d.promised.number <= epochs, "n", node + 1, " has promised epoch ", d.promised.number,
             " after ", seconds, " s: epochs are used up by a livelock");
    }
    Expect(hot <= 2 * hot_log_limit_bytes_ + kOnTopBytes, "the hot log of n", node + 1, " has ",
           hot, " bytes, its limit is ", hot_log_limit_bytes_);
  }
}

}  // namespace hexad::sim
