#include "control/recovery/spares.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::control {
namespace {

// A drained node is better than none: the repairer moves its copies later.
bool CanStandIn(const PlannedNode& spare, const PlannedNode& absent) {
  return !spare.vacant && spare.az == absent.az;
}

void MoveVacantSeats(Plan& plan, std::set<std::string>& moves) {
  for (PlannedNode& absent : plan.nodes) {
    if (!absent.vacant || !absent.founder) continue;
    const auto spare = std::ranges::find_if(plan.nodes, [&](const PlannedNode& node) {
      return CanStandIn(node, absent) && !node.founder;
    });
    if (spare == plan.nodes.end()) continue;
    std::swap(spare->founder, absent.founder);
    moves.insert(absl::StrCat(spare->node.value(), " takes the vote of ", absent.node.value()));
  }
}

}  // namespace

std::vector<std::string> AssignSpares(const std::map<NodeId, quorum::DiskReport>& reports,
                                      Plan& plan) {
  std::set<std::string> moves;
  MoveVacantSeats(plan, moves);
  std::map<NodeId, uint64_t> space;
  std::map<PgId, uint64_t> sizes;
  for (const auto& [node, report] : reports) {
    space[node] = report.disk_full ? 0 : report.free_bytes.value_or(UINT64_MAX);
    for (const quorum::SegmentReport& segment : report.segments) {
      sizes[segment.membership.pg] = std::max(sizes[segment.membership.pg], segment.bytes);
    }
  }
  for (PlannedPg& pg : plan.pgs) {
    const uint64_t size = sizes[pg.pg];
    for (PlannedPg::Place& place : pg.places) {
      const PlannedNode& planned = *plan.FindNode(place.node);
      INVARIANT(!place.keeps || !planned.vacant);
      if (place.keeps) continue;
      const auto spare = std::ranges::find_if(plan.nodes, [&](const PlannedNode& node) {
        return CanStandIn(node, planned) && space[node.node] > size &&
               std::ranges::count(pg.places, node.node, &PlannedPg::Place::node) == 0;
      });
      if ((planned.vacant || space[place.node] <= size) && spare != plan.nodes.end()) {
        moves.insert(absl::StrCat(spare->node.value(), " takes copies of ", place.node.value()));
        place.node = spare->node;
      }
      space[place.node] -= std::min(space[place.node], size);
    }
  }
  return {moves.begin(), moves.end()};
}

}  // namespace hexad::control
