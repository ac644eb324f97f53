#include "compute/repair/core/copy_health.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

using quorum::CopyDamage;
using quorum::CopyReport;
using quorum::MemberSet;

// One timeline's copies, by member; nullptr where there is none.
using Copies = std::array<const CopyReport*, quorum::kMaxMembers>;

// What a healthy copy of a timeline must match.
struct Standard {
  const CopyReport* peer = nullptr;  // has all log that may have been acknowledged
  std::vector<const CopyReport*> all;
  bool has_writer = false;
  bool active = false;
};

// A learner does not serve until it has caught up. A member without a segment does: it lacks it.
MemberSet ServingMembers(const PgHealth& pg) {
  MemberSet serving = pg.whole;
  for (int i = 0; i < static_cast<int>(pg.membership.copies()); ++i) {
    if (pg.members[i].state == MemberState::kEmpty) serving.Add(i);
  }
  return serving;
}

// The digest that a write quorum shares. Otherwise 0, so that only complete listings count.
uint64_t CommonDigest(const PgHealth& pg, const SegmentsOfPg& segments) {
  std::map<uint64_t, uint32_t> holders;
  for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
    if (!pg.whole.Has(i)) continue;
    const uint64_t digest = segments.at(pg.membership.members[i].node)->unlisted_digest;
    if (++holders[digest] == pg.membership.write) return digest;
  }
  return 0;
}

// One or two stale entries are usual for a few seconds after a peer has restarted.
bool IsCutOffFromPeers(const quorum::DiskReport& disk, const PgHealth& pg) {
  const auto unheard = std::ranges::count_if(disk.silent, [&](const quorum::SilentPeer& peer) {
    const auto member = pg.membership.IndexOf(peer.node);
    return member.has_value() && pg.up.Has(*member);
  });
  return 2 * static_cast<size_t>(unheard) >= pg.membership.copies();
}

// An acknowledged record is on `write` members. If some cannot be compared, they may be among these.
Standard StandardOf(const Copies& copies, const quorum::Membership& pg, MemberSet compared) {
  std::vector<const CopyReport*> ranked;
  int holders = static_cast<int>(pg.write);
  for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
    const CopyReport* copy = copies[i];
    if (copy != nullptr) ranked.push_back(copy);
    const bool known = compared.Has(i) && (copy == nullptr || quorum::IsReadable(*copy));
    if (!known && pg.Joining(i) == nullptr) --holders;
  }
  INVARIANT(!ranked.empty());
  std::ranges::stable_sort(ranked, std::greater(), [](const CopyReport* copy) {
    return std::pair(copy->begun, copy->log_end);
  });
  Standard standard;
  standard.peer = ranked[std::clamp(holders, 1, static_cast<int>(ranked.size())) - 1];
  for (const CopyReport* copy : ranked) {
    if (copy->begun != ranked.front()->begun) continue;  // its writer may have been replaced
    standard.has_writer = standard.has_writer || copy->hears_writer;
    standard.active = standard.active || copy->active;
  }
  standard.all = std::move(ranked);
  return standard;
}

CopyFault JudgeCopy(const CopyReport* copy, const Standard& standard) {
  if (copy == nullptr || copy->dropped) return {.state = CopyState::kMissing, .readable = false};
  const bool has_log = quorum::HasLogOf(*copy, *standard.peer) &&
                       std::ranges::all_of(standard.all, [&](const CopyReport* peer) {
                         return quorum::HasCommitsOf(*copy, *peer);
                       });
  const bool follows = standard.active && copy->keeps_up && copy->begun >= standard.peer->begun;
  CopyFault fault{CopyState::kHealthy, copy->damage, copy->log_end};
  fault.readable = quorum::IsReadable(*copy);
  fault.lacks_log = copy->incomplete || !(has_log || follows);
  if (fault.lacks_log) fault.state = CopyState::kBehind;
  if (standard.has_writer && !copy->hears_writer) fault.state = CopyState::kCutOff;
  if (copy->damage != CopyDamage::kNone) fault.state = CopyState::kDamaged;
  return fault;
}

// A clone reads its ancestors' pages, so it shares their damage.
CopyDamage InheritedDamage(const std::map<TimelineId, Copies>& all, const CopyReport* copy,
                           int member) {
  CopyDamage damage = CopyDamage::kNone;
  for (size_t depth = 0; copy != nullptr && depth < all.size(); ++depth) {
    const auto parent = all.find(copy->parent);
    copy = parent == all.end() ? nullptr : parent->second[member];
    if (copy != nullptr) damage = std::max(damage, copy->damage);
  }
  return damage;
}

void CompareCopies(const TimelineIndex& timelines, const SegmentsOfPg& segments, MemberSet compared,
                   PgHealth& pg) {
  const int members = static_cast<int>(pg.members.size());
  std::map<TimelineId, Copies> all;
  MemberSet damaged;
  for (int i = 0; i < members; ++i) {
    if (!(compared & pg.whole).Has(i)) continue;
    for (const CopyReport& copy : segments.at(pg.membership.members[i].node)->copies) {
      all[copy.timeline][i] = &copy;
      if (copy.damage != CopyDamage::kNone) damaged.Add(i);
    }
  }
  for (const auto& [id, copies] : all) {
    if (!timelines.IsLive(id)) continue;
    const Standard standard = StandardOf(copies, pg.membership, compared);
    if (standard.has_writer) pg.written.insert(id);
    for (int i = 0; i < members; ++i) {
      if (!compared.Has(i)) continue;
      CopyFault fault = JudgeCopy(copies[i], standard);
      if (damaged.Has(i)) fault.damage = std::max(fault.damage, InheritedDamage(all, copies[i], i));
      if (fault.damage != CopyDamage::kNone) fault.state = CopyState::kDamaged;
      if (fault.state != CopyState::kHealthy) pg.members[i].faults[id] = fault;
    }
  }
}

bool HasDamage(const quorum::SegmentReport& segment) {
  return std::ranges::any_of(
      segment.copies, [](const CopyReport& copy) { return copy.damage != CopyDamage::kNone; });
}

}  // namespace

void AssessCopies(const ClusterView& view, const TimelineIndex& timelines,
                  const SegmentsOfPg& segments, PgHealth& pg) {
  const MemberSet serving = ServingMembers(pg);
  const uint64_t common = CommonDigest(pg, segments);
  const quorum::SegmentReport none;
  for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
    if (!serving.Has(i)) continue;
    const quorum::DiskReport& disk = view.reports.at(pg.membership.members[i].node);
    MemberHealth& member = pg.members[i];
    member.all_copies = CopyState::kHealthy;
    const quorum::SegmentReport& segment =
        segments.contains(disk.node) ? *segments.at(disk.node) : none;
    member.rebuild = segment.rebuild;
    if (!segment.HasUnlistedCopies()) pg.listed.Add(i);
    // Unlisted clones may inherit the damage.
    if (segment.unlisted_digest != common || (common != 0 && HasDamage(segment)))
      pg.unchecked.Add(i);
    if (pg.unchecked.Has(i)) member.all_copies = CopyState::kUnknown;
    if (IsCutOffFromPeers(disk, pg)) member.all_copies = CopyState::kCutOff;
    if (disk.disk_full) member.all_copies = CopyState::kFull;
    if (member.state == MemberState::kEmpty) member.all_copies = CopyState::kMissing;
  }
  CompareCopies(timelines, segments, serving - pg.unchecked, pg);
  pg.healthy = pg.HealthyFor(TimelineId());
  pg.readable = pg.ReadableFor(TimelineId());
  for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
    for (const auto& [id, fault] : pg.members[i].faults) {
      pg.healthy.Remove(i);
      if (!fault.readable) pg.readable.Remove(i);
    }
  }
  INVARIANT((pg.healthy - pg.readable).empty() && (pg.readable - pg.whole).empty());
}

}  // namespace hexad::compute
