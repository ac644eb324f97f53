#include "backtrack/membership_search.h"

#include "backtrack/asked_segments.h"

namespace hexad::backtrack {

std::vector<quorum::Send> MembershipSearch::Polls(const quorum::Manifest& manifest, EpochId epoch,
                                                  const std::map<NodeId, Incarnation>& connected,
                                                  Instant now) {
  std::vector<quorum::Send> polls;
  if (now < deadline_) return polls;
  for (const quorum::Membership& pg : manifest.pgs) {
    const quorum::Envelope to{manifest.timeline, pg.pg, epoch, pg.epoch};
    for (const NodeId& node : StrangersToPoll(pg, connected)) {
      polls.push_back(quorum::Send{node, quorum::Poll{.to = to, .brief = true}});
    }
  }
  deadline_ = polls.empty() ? Instant::Never() : now + kInterval;
  return polls;
}

}  // namespace hexad::backtrack
