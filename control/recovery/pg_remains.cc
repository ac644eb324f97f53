#include "control/recovery/pg_remains.h"

#include <algorithm>
#include <utility>

namespace hexad::control {
namespace {

const SurveyedNode& SurveyOf(const Survey& survey, const NodeId& node) {
  return *std::ranges::find(survey.nodes, node, &SurveyedNode::node);
}

// A report may summarize its copies, and a survey lists them all. Log damage counts for the whole
// segment, because clones inherit log.
void ListCopies(const SurveyedNode& node, quorum::SegmentReport& segment) {
  segment.copies.clear();
  segment.unlisted_digest = 0;
  if (const auto held = node.timelines.find(segment.membership.pg); held != node.timelines.end()) {
    const bool damaged = std::ranges::any_of(held->second, &quorum::TimelineSurvey::damaged);
    for (const quorum::TimelineSurvey& timeline : held->second) {
      if (timeline.dropped) continue;
      quorum::CopyReport& copy = segment.copies.emplace_back();
      copy.timeline = timeline.timeline;
      copy.begun = timeline.begun.path.epoch();
      copy.log_end = timeline.scl;
      copy.damage = damaged ? quorum::CopyDamage::kLog : quorum::CopyDamage::kNone;
    }
  }
  segment.timelines = static_cast<uint32_t>(segment.copies.size());
}

bool Covers(const quorum::TimelineSurvey& a, const quorum::TimelineSurvey& b) {
  if (a.damaged || a.begun.path.epoch() < b.begun.path.epoch()) return false;
  const bool newer_manifest =
      b.manifest.has_value() && (!a.manifest.has_value() || b.manifest->IsNewerThan(*a.manifest));
  return !newer_manifest && a.scl >= a.begun.SclFrom(b.begun, b.scl);
}

// Does `a` hold all of the PG that `b` may have acknowledged?
bool Covers(const SurveyedNode& a, const SurveyedNode& b, PgId pg) {
  if (!b.timelines.contains(pg)) return true;
  return std::ranges::all_of(b.timelines.at(pg), [&](const quorum::TimelineSurvey& of_b) {
    const auto covers = [&](const quorum::TimelineSurvey& of_a) {
      return of_a.timeline == of_b.timeline && Covers(of_a, of_b);
    };
    return of_b.dropped ||
           (a.timelines.contains(pg) && std::ranges::any_of(a.timelines.at(pg), covers));
  });
}

// The unfinished plan meant to rebuild this segment, and its order has not arrived.
bool AwaitsRebuild(const SurveyedNode& disk, const PlannedPg* planned) {
  return planned != nullptr && std::ranges::count(planned->Keepers(), disk.node) == 0 &&
         FindSegment(*disk.report, planned->pg)->membership.epoch < planned->epoch;
}

void ChooseKeepers(const Survey& survey, const PlannedPg* planned, PgRemains& pg) {
  const quorum::Membership& membership = pg.health.membership;
  pg.keepers.resize(membership.copies());
  for (int i = 0; i < std::ssize(membership.members); ++i) {
    if (!pg.health.up.Has(i)) continue;
    const SurveyedNode& disk = SurveyOf(survey, membership.members[i].node);
    if (disk.report->quarantined) pg.untrusted.Add(i);
    if (!pg.health.whole.Has(i) || !membership.Counts(i)) continue;
    if (AwaitsRebuild(disk, planned)) {
      pg.untrusted.Add(i);
      continue;
    }
    // The leaving disk comes first. It keeps its place, unless the joining one holds more.
    const quorum::Replacement* joining = membership.Joining(i);
    const SurveyedNode*& keeper = pg.keepers[joining == nullptr ? i : joining->leaving];
    if (keeper == nullptr || keeper->report->quarantined) keeper = &disk;
    if (keeper == &disk || disk.report->quarantined || Covers(*keeper, disk, membership.pg))
      continue;
    if (Covers(disk, *keeper, membership.pg)) {
      keeper = &disk;
    } else {
      pg.untrusted.Add(i);  // what only it holds is not kept
    }
  }
}

bool HasAllKeepers(const PgRemains& pg, const PlannedPg& planned) {
  return std::ranges::all_of(planned.Keepers(), [&](const NodeId& node) {
    return std::ranges::any_of(pg.keepers, [&](const SurveyedNode* keeper) {
      return keeper != nullptr && keeper->node == node && !keeper->report->quarantined &&
             std::ranges::none_of(keeper->timelines.at(planned.pg),
                                  &quorum::TimelineSurvey::damaged);
    });
  });
}

void ReleaseQuarantinedKeepers(PgRemains& pg) {
  for (const SurveyedNode*& keeper : pg.keepers) {
    if (keeper == nullptr || !keeper->report->quarantined) continue;
    const auto is_proven = [&](const auto& held) { return pg.Proves(held.timeline); };
    if (std::ranges::all_of(keeper->timelines.at(pg.health.membership.pg), is_proven))
      keeper = nullptr;
  }
}

}  // namespace

std::vector<Copy> PgRemains::CopiesOf(TimelineId timeline) const {
  const quorum::Membership& membership = health.membership;
  std::vector<Copy> copies;
  for (const SurveyedNode* keeper : keepers) {
    if (keeper == nullptr || !keeper->timelines.contains(membership.pg)) continue;
    for (const quorum::TimelineSurvey& held : keeper->timelines.at(membership.pg)) {
      if (held.timeline != timeline || held.dropped) continue;
      copies.push_back(
          {keeper->node, &FindSegment(*keeper->report, membership.pg)->membership, &held});
    }
  }
  return copies;
}

// A member that missed a timeline's creation has acknowledged none of it, so it counts.
bool PgRemains::Proves(TimelineId timeline) const {
  quorum::MemberSet witnesses = health.ReadableFor(timeline);
  for (int i = 0; i < std::ssize(health.members) && !recovered_before; ++i) {
    if (health.members[i].StateOf(timeline) == compute::CopyState::kMissing) witnesses.Add(i);
  }
  return proven_before || health.membership.Quorums().CanRead(witnesses - untrusted);
}

bool PgRemains::HasWriteQuorum(TimelineId timeline) const {
  quorum::MemberSet holders = health.whole - untrusted;
  for (int i = 0; i < std::ssize(health.members); ++i) {
    if (health.members[i].StateOf(timeline) == compute::CopyState::kMissing) holders.Remove(i);
  }
  const auto quorums = health.membership.Quorums();
  return !CopiesOf(timeline).empty() && quorums.CanWrite(holders) && Proves(timeline);
}

compute::ClusterHealth HealthOf(const Survey& survey) {
  compute::ClusterView view;
  view.cluster = ClusterId(1);
  view.founders = survey.roster;
  for (const SurveyedNode& node : survey.nodes) {
    view.nodes[node.node] = node.az;
    if (!node.report.has_value() || node.report->cluster == ClusterId()) continue;
    quorum::DiskReport& report = view.reports[node.node] = *node.report;
    report.node = node.node;
    report.cluster = view.cluster;
    if (std::exchange(report.quarantined, false)) report.votes = false;
    for (quorum::SegmentReport& segment : report.segments) ListCopies(node, segment);
  }
  return compute::AssessHealth(view);
}

std::map<PgId, PgRemains> RemainsOf(const Survey& survey, const compute::ClusterHealth& health,
                                    const std::optional<Plan>& unfinished) {
  std::map<PgId, PgRemains> pgs;
  for (const compute::PgHealth& assessed : health.pgs) {
    const PgId id = assessed.membership.pg;
    const PlannedPg* planned = unfinished.has_value() ? unfinished->FindPg(id) : nullptr;
    PgRemains& pg = pgs[id] = {assessed};
    pg.recovered_before = planned != nullptr || assessed.membership.epoch.value() > kEpochJump;
    ChooseKeepers(survey, planned, pg);
    pg.proven_before = planned != nullptr && planned->proven && HasAllKeepers(pg, *planned);
    ReleaseQuarantinedKeepers(pg);
  }
  return pgs;
}

}  // namespace hexad::control
