#include "tests/sim/checkers/gc_floor.h"

#include <algorithm>
#include <functional>

#include "absl/strings/str_cat.h"
#include "storage-node/log/meta_keys.h"
#include "storage-node/log/segment_state.h"
#include "tests/sim/checkers/volume_meta.h"

namespace hexad::sim {

void GcFloorChecker::See(const Event& event) {
  ForEachManifest(event, root_.timeline, [this](NodeIndex disk, const quorum::Manifest& manifest) {
    write_ = manifest.pgs.front().write;
    retained_from_[disk] = std::max(retained_from_[disk], manifest.retained_from);
  });
  if (const auto* expiry = std::get_if<ExpiryOrdered>(&event)) OnExpiry(*expiry->order);
  TrackHolds(event);
  if (const auto* held = std::get_if<ReadPointsHeld>(&event)) {
    lowest_[held->reader] = held->lowest;
  } else if (const auto* opened = std::get_if<EpochOpened>(&event)) {
    if (opened->start->epoch < newest_) return;  // fenced already, and does not know it
    newest_ = opened->start->epoch;
    // A writer that comes after another one finds the floor as that one left it, who knew nothing
    // of its read points.
    if (writer_ != opened->writer) found_ = std::max(found_, opened->start->manifest.retained_from);
    writer_ = opened->writer;
  }
}

void GcFloorChecker::OnExpiry(const quorum::ExpireHistory& order) {
  for (const auto& volume : order.volumes) {
    if (volume.first_pg.timeline != root_.timeline) continue;
    Expect(volume.pgmrpl <= HighestKept(), "the repairer sends PGMRPL ", volume.pgmrpl.value(),
           ", but a write quorum stores only R = ", HighestKept().value());
    found_ = std::max(found_, volume.pgmrpl);  // a disconnected writer loses its read points
  }
}

void GcFloorChecker::TrackHolds(const Event& event) {
  if (const auto* waived = std::get_if<HoldsWaived>(&event)) waived_.insert(waived->node);
  if (const auto* harmed = std::get_if<DiskHarmed>(&event)) waived_.insert(harmed->node);
  if (const auto* fill = std::get_if<FillBegan>(&event)) holds_.erase({fill->node, fill->pg});
  if (const auto* healed = std::get_if<Healed>(&event)) healed_ = healed->everywhere;
  backtracked_ = backtracked_ || std::holds_alternative<BacktrackAsked>(event);
  const auto* replied = std::get_if<SegmentReplied>(&event);
  const auto* polled = replied == nullptr ? nullptr : std::get_if<quorum::Polled>(replied->answer);
  if (polled == nullptr || !polled->hold.has_value() || polled->from.timeline != root_.timeline)
    return;
  // The node's clock may run fast or slow. A refused hold may leave a higher one.
  const Duration ttl = Duration::Millis(polled->hold->ttl_ms);
  Hold& hold = holds_[{replied->node, polled->from.pg}][polled->round];
  longest_ttl_ = std::max(longest_ttl_, ttl);
  hold = {polled->hold->read_point, looked_at_ + ttl * 3 / 4, looked_at_ + longest_ttl_ * 5 / 4};
}

void GcFloorChecker::CheckHolds(NodeIndex disk, const storage_node::SegmentDescription& segment) {
  if (backtracked_ || waived_.contains(disk)) return;
  for (const auto& [holder, hold] : holds_[{disk, segment.pg}]) {
    Expect(looked_at_ >= hold.until || segment.gc_floor <= hold.read_point, "disk ", disk + 1,
           " has GC floor ", segment.gc_floor.value(), " of PG ", segment.pg.value(),
           ", but granted a hold at ", hold.read_point.value());
  }
}

void GcFloorChecker::CheckExpiredHolds(NodeIndex disk,
                                       const storage_node::SegmentDescription& segment) {
  constexpr Duration kLongestDelay = Duration::Millis(1200);  // until an idle node visits it
  if (waived_.contains(disk)) return;
  const auto explains = [&](const auto& entry) {
    const Hold& hold = entry.second;
    return looked_at_ <= hold.at_most_until && hold.read_point <= segment.read_hold;
  };
  Instant& explained_at = explained_at_.try_emplace({disk, segment.pg}, looked_at_).first->second;
  if (!healed_ || segment.read_hold == Lsn::Max() || segment.read_hold.IsNone() ||
      std::ranges::any_of(holds_[{disk, segment.pg}], explains)) {
    explained_at = looked_at_;
  }
  Expect(looked_at_ < explained_at + kLongestDelay, "disk ", disk + 1, " caps the GC floor of PG ",
         segment.pg.value(), " at ", segment.read_hold.value(), ", but that hold has expired");
}

Lsn GcFloorChecker::HighestKept() const {
  std::vector<Lsn> kept;
  for (const auto& [node, lsn] : retained_from_) kept.push_back(lsn);
  if (kept.size() < write_) return root_.forked_at;
  std::sort(kept.begin(), kept.end(), std::greater<>());
  return std::max(kept[write_ - 1], root_.forked_at);
}

void GcFloorChecker::Look(const WorldView& world) {
  looked_at_ = world.now();
  const Lsn lowest = lowest_[writer_];
  const Lsn retained = HighestKept();
  for (NodeIndex node = 0; node < world.nodes(); ++node) {
    const storage_node::NodeCore* core = world.core(node);
    if (core == nullptr) continue;
    for (const storage_node::SegmentDescription& d : core->Describe(world.now())) {
      if (d.timeline != root_.timeline || d.dropped) continue;
      CheckHolds(node, d);
      CheckExpiredHolds(node, d);
      Expect(d.gc_floor <= retained, "n", node + 1, " has GC floor ", d.gc_floor.value(), " of PG ",
             d.pg.value(), ", and a write quorum keeps no manifest that retains from above ",
             retained.value());
      if (lowest.IsNone()) continue;
      Expect(d.gc_floor <= std::max(lowest, found_), "n", node + 1, " has GC floor ",
             d.gc_floor.value(), " of PG ", d.pg.value(), ", and process ", writer_, " reads at ",
             lowest.value());
    }
  }
}

}  // namespace hexad::sim
