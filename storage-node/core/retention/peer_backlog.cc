#include "storage-node/core/retention/peer_backlog.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"

namespace hexad::storage_node {

void PeerBacklog::OnCoalescing(const CoalescePlan& plan) {
  // A failed coalescing is repeated with the same boxcars.
  const Lsn counted = pieces_.empty() ? deleted_to_ : pieces_.back().up_to;
  if (plan.up_to <= counted) return;
  Piece& piece = pieces_.emplace_back(Piece{plan.up_to});
  for (const quorum::Boxcar& boxcar : plan.boxcars) {
    if (boxcar.header.last_lsn > counted) piece.bytes += boxcar.size();
  }
  if (pieces_.size() <= kMaxPieces) return;
  pieces_[1].bytes += pieces_.front().bytes;
  pieces_.pop_front();
}

void PeerBacklog::OnCounted(Lsn coalesced, uint64_t bytes) {
  const uint64_t known = BytesAbove(Lsn::None());
  if (bytes <= known || coalesced <= deleted_to_) return;
  if (pieces_.empty()) pieces_.push_back({coalesced});
  pieces_.front().bytes += bytes - known;
}

void PeerBacklog::OnDeleting(Lsn up_to) {
  deleted_to_ = std::max(deleted_to_, up_to);
  while (!pieces_.empty() && pieces_.front().up_to <= up_to) pieces_.pop_front();
}

Lsn PeerBacklog::NeededAbove(const Scls& peers, uint32_t write, uint64_t budget) {
  INVARIANT(write >= 1 && write <= peers.size() + 1);
  std::erase_if(abandoned_, [&](const NodeId& peer) { return !peers.contains(peer); });
  std::vector<Lsn> reported = {Lsn::Max()};  // this member has what it coalesced
  Lsn needed = Lsn::Max();
  for (const auto& [peer, scl] : peers) {
    reported.push_back(scl);
    if (abandoned_.contains(peer) && scl < deleted_to_) continue;
    if (BytesAbove(scl) > budget) {
      SOMETIMES(absent_member_is_abandoned);
      abandoned_.insert(peer);
      continue;
    }
    abandoned_.erase(peer);
    needed = std::min(needed, scl);
  }
  std::ranges::sort(reported, std::greater<>());
  const Lsn durable = reported[write - 1];
  INVARIANT(!abandoned_.empty() || needed <= durable);
  return std::min(needed, durable);
}

Lsn PeerBacklog::WindowStart(uint64_t bytes) const {
  uint64_t newer = 0;
  for (auto piece = pieces_.rbegin(); piece != pieces_.rend(); ++piece) {
    newer += piece->bytes;
    if (newer > bytes) return piece->up_to;
  }
  return Lsn::None();
}

uint64_t PeerBacklog::BytesAbove(Lsn lsn) const {
  uint64_t bytes = 0;
  for (const Piece& piece : pieces_) bytes += piece.up_to > lsn ? piece.bytes : 0;
  return bytes;
}

}  // namespace hexad::storage_node
