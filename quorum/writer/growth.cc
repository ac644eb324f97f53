#include "quorum/writer/growth.h"

#include <cstdint>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/sets/placed_pg_id.h"
#include "quorum/sets/preferred_disks.h"

namespace hexad::quorum {
namespace {

// The volume's own members, which can always hold another PG. If a node appears with several disks,
// the membership that has changed most often probably has the current one.
std::map<NodeId, CandidateDisk> MembersAsCandidates(const Manifest& manifest) {
  std::map<NodeId, CandidateDisk> candidates;
  std::map<NodeId, MembershipEpoch> newest;
  for (const Membership& pg : manifest.pgs) {
    for (const Member& member : pg.members) {
      if (pg.epoch < newest[member.node]) continue;
      newest[member.node] = pg.epoch;
      candidates[member.node] = {member.az, member.incarnation};
    }
  }
  return candidates;
}

std::map<NodeId, CandidateDisk> GrowthCandidates(const Manifest& manifest,
                                                 const NodesListed& listed,
                                                 const std::map<NodeId, Incarnation>& connected) {
  std::map<NodeId, CandidateDisk> candidates = MembersAsCandidates(manifest);
  for (const auto& [id, node] : listed.nodes) {
    if (connected.contains(id)) candidates.try_emplace(id, CandidateDisk{node.az, Incarnation()});
  }
  for (auto& [id, candidate] : candidates) {
    candidate.running = connected.contains(id);
    if (candidate.running) candidate.disk = connected.at(id);
    const auto node = listed.nodes.find(id);
    candidate.drained = node == listed.nodes.end() || node->second.drained ||
                        node->second.replaced == candidate.disk;
  }
  return candidates;
}

}  // namespace

void Growth::Listed(NodesListed listed, Instant now) {
  INVARIANT(listing_);
  listing_ = false;
  listed_ = std::move(listed);
  listed_at_ = now;
}

Growth::Action Growth::Next(const Manifest& manifest,
                            const std::map<NodeId, Incarnation>& connected, Instant now) {
  INVARIANT(!manifest.pgs.empty());
  if (listing_ || deadline_ != Instant::Never() || manifest.pgs.size() >= target_) return {};
  if (!listed_at_.has_value() || now - *listed_at_ > kListLifetime) {
    listing_ = true;
    return NodesWanted{};
  }
  deadline_ = now + kTimeout;
  const Membership& first = manifest.pgs.front();
  const int copies = static_cast<int>(first.copies());
  const PgId key = MakePgId(manifest.timeline, static_cast<uint32_t>(manifest.pgs.size()));
  const auto disks = PreferredDisks(GrowthCandidates(manifest, listed_, connected), copies);
  const auto members = PlaceSegments(key.value(), disks, copies);
  if (!members.ok()) return members.status();
  return Grow{Membership{PlacedPgId(key, *members), MembershipEpoch(1), first.write, *members}};
}

}  // namespace hexad::quorum
