#include "control/recovery/pg_remains.h"

#include <algorithm>

namespace hexad::launcher::recovery {
namespace {

const quorum::SegmentReport* SegmentAt(const SurveyedNode& node, PgId pg) {
  for (const quorum::SegmentReport& segment : node.report->segments) {
    if (segment.membership.pg == pg) return &segment;
  }
  return nullptr;
}

const SurveyedNode* DiskOf(const Survey& survey, const quorum::Member& member) {
  for (const SurveyedNode& node : survey.nodes) {
    if (node.node != member.node || !node.report.has_value()) continue;
    if (node.report->incarnation == member.incarnation) return &node;
  }
  return nullptr;
}

bool IsWholeMember(const SurveyedNode& disk, const quorum::Membership& newest, int member) {
  const quorum::SegmentReport* segment = SegmentAt(disk, newest.pg);
  const quorum::Replacement* joining = newest.Joining(member);
  if (segment == nullptr) return joining == nullptr;
  if (segment->fill.has_value() || !newest.Counts(member)) return false;
  if (joining != nullptr && segment->membership.epoch < joining->since) return false;
  return segment->membership.IndexOf(disk.node, disk.report->incarnation).has_value();
}

bool HasDamage(const SurveyedNode& disk, PgId pg) {
  const auto held = disk.timelines.find(pg);
  return held != disk.timelines.end() &&
         std::ranges::any_of(held->second, &quorum::TimelineSurvey::damaged);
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

void CountDisks(const Survey& survey, Unmade unmade, PgRemains& pg) {
  const quorum::Membership& membership = pg.membership;
  pg.keepers.resize(membership.copies());
  quorum::MemberSet undamaged;
  for (int i = 0; i < static_cast<int>(membership.members.size()); ++i) {
    const SurveyedNode* disk = DiskOf(survey, membership.members[i]);
    if (disk == nullptr || !IsWholeMember(*disk, membership, i)) continue;
    const bool holds = SegmentAt(*disk, membership.pg) != nullptr;
    if (!holds && unmade == Unmade::kAwaitsFill) continue;
    pg.left.Add(i);
    if (!HasDamage(*disk, membership.pg)) undamaged.Add(i);
    if (!holds) continue;
    // The leaving disk comes first. It keeps its place, unless the joining one holds more.
    const quorum::Replacement* joining = membership.Joining(i);
    const SurveyedNode*& keeper = pg.keepers[joining == nullptr ? i : joining->leaving];
    if (keeper != nullptr && Covers(*keeper, *disk, membership.pg)) continue;
    if (keeper == nullptr || Covers(*disk, *keeper, membership.pg)) {
      keeper = disk;
    } else {
      undamaged.Remove(i);  // what only it holds is not kept
    }
  }
  pg.proven = pg.CountKeepers() > 0 && membership.Quorums().CanRead(undamaged);
}

}  // namespace

size_t PgRemains::CountKeepers() const {
  return keepers.size() - static_cast<size_t>(std::ranges::count(keepers, nullptr));
}

std::vector<Copy> PgRemains::CopiesOf(TimelineId timeline) const {
  std::vector<Copy> copies;
  for (const SurveyedNode* keeper : keepers) {
    if (keeper == nullptr || !keeper->timelines.contains(membership.pg)) continue;
    for (const quorum::TimelineSurvey& held : keeper->timelines.at(membership.pg)) {
      if (held.timeline != timeline || held.dropped) continue;
      copies.push_back({keeper->node, &SegmentAt(*keeper, membership.pg)->membership, &held});
    }
  }
  return copies;
}

std::map<PgId, PgRemains> RemainsOf(const Survey& survey, Unmade unmade) {
  std::map<PgId, PgRemains> pgs;
  for (const SurveyedNode& node : survey.nodes) {
    if (!node.report.has_value()) continue;
    for (const quorum::SegmentReport& segment : node.report->segments) {
      PgRemains& pg = pgs[segment.membership.pg];
      if (!pg.membership.members.empty() && pg.membership.epoch >= segment.membership.epoch) {
        continue;
      }
      pg.membership = segment.membership;
      pg.shape = segment.shape;
    }
  }
  for (auto& [id, pg] : pgs) CountDisks(survey, unmade, pg);
  return pgs;
}

}  // namespace hexad::launcher::recovery
