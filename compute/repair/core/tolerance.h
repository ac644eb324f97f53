// Which failures a cluster survives right now. `can_lose`, the guards of the subcommands and the
// simulator's checker all use these functions.
//
// A write quorum counts healthy copies, and a read quorum readable ones. Each timeline is counted by
// itself: two members that lack different clones cost each clone only one copy.
#pragma once

#include <cstdint>
#include <set>

#include "compute/repair/core/health.h"

namespace hexad::compute {

enum class Access : uint8_t { kRead, kWrite };

// Without these nodes, does every volume and every register still have a quorum?
bool Survives(const ClusterHealth& health, const std::set<NodeId>& lost, Access access);

struct Tolerance {
  int nodes = 0;    // any so many more; -1 if a quorum is already lost
  bool az = false;  // any one zone
};
Tolerance CanLose(const ClusterHealth& health, Access access);

// What may fail in addition to `lost`: for everything, and for the registers alone.
quorum::Slack SlackLeft(const ClusterHealth& health, const std::set<NodeId>& lost, Access access);
quorum::Slack VoteSlack(const ClusterHealth& health, const std::set<NodeId>& lost, Access access);
quorum::Slack WorseOf(const quorum::Slack& a, const quorum::Slack& b);

// One timeline's copies in one PG. In a joint configuration, a count is that of the worse set.
struct CopyCount {
  int healthy = 0;
  int full = 0;  // on a disk that takes no writes
  quorum::Slack write = {};
  quorum::Slack read = {};
  // A write quorum has all log. A copy with a damaged page, or without gossip, still acknowledges.
  bool takes_writes = false;
  bool quorum_responds = false;  // a write quorum has space, whatever the state of its copies
};
CopyCount CountCopies(const PgHealth& pg, TimelineId timeline, const std::set<NodeId>& lost);

// The timelines that have an unhealthy copy, and TimelineId() for all others.
std::set<TimelineId> TimelinesToCount(const PgHealth& pg);

// nullptr if no responding node stores a live timeline there.
const PgHealth* FindPg(const ClusterHealth& health, PgId pg);

// Pretends that the copies in these states have become healthy. It tells a guard whether to wait.
void AssumeHealed(const std::set<CopyState>& states, ClusterHealth& health);

}  // namespace hexad::compute
