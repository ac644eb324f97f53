#include "tests/sim/checkers/stamps.h"

#include <algorithm>

#include "tests/sim/checkers/volume_meta.h"

namespace hexad::sim {
namespace {

constexpr Duration kDetectionBound = Duration::Seconds(4);  // a call's deadline, and a retry

bool HasLastStampOf(const quorum::StampHistory& own, const quorum::StampHistory& other) {
  return other.empty() || std::ranges::any_of(own, [&](const quorum::Stamp& stamp) {
           return stamp.run == other.back().run && stamp.counter >= other.back().counter;
         });
}

}  // namespace

void StampsChecker::See(const Event& event) {
  ForEachMeta(event, [this](NodeIndex disk, std::string_view key, std::string_view value) {
    if (key != storage_node::kStampsKey) return;
    synced_[disk] = storage_node::DecodeStampRecord(value).value();
    Expect(!synced_[disk].rollback.has_value() || restored_.contains(disk), "n", disk + 1,
           " is quarantined, but was never restored");
  });
  if (const auto* restored = std::get_if<DiskRestored>(&event)) {
    restored_.insert(restored->node);
    synced_.erase(restored->node);
  } else if (const auto* sent = std::get_if<StampsSent>(&event)) {
    Expect(HasLastStampOf(synced_[sent->node].own, *sent->history), "n", sent->node + 1,
           " sends a stamp that it has not synced");
  } else if (const auto* healed = std::get_if<Healed>(&event)) {
    healed_ = healed->everywhere;
  }
}

bool StampsChecker::HasWitness(const WorldView& world, NodeIndex disk) {
  for (NodeIndex peer = 0; peer < world.nodes(); ++peer) {
    if (world.core(peer) == nullptr) continue;
    for (const quorum::DiskStamps& known : synced_[peer].peers) {
      if (known.disk != world.core(disk)->incarnation()) continue;
      if (!HasLastStampOf(synced_[disk].own, known.history)) return true;
    }
  }
  return false;
}

void StampsChecker::Look(const WorldView& world) {
  if (!healed_) return;
  for (const NodeIndex disk : restored_) {
    const storage_node::NodeCore* core = world.core(disk);
    if (core == nullptr || !core->stamps().CheckServing().ok() || !HasWitness(world, disk)) {
      detectable_since_.erase(disk);
      continue;
    }
    const Instant since = detectable_since_.try_emplace(disk, world.now()).first->second;
    Expect(world.now() - since < kDetectionBound, "n", disk + 1,
           " still serves, although a peer has a later stamp of it");
  }
}

}  // namespace hexad::sim
