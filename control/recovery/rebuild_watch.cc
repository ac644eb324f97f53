#include "control/recovery/rebuild_watch.h"

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace hexad::control {
namespace {

using compute::CopyState;
using compute::MemberState;

// Longer than a new disk needs to give up a timeline, and than the repairer waits for gossip.
constexpr Duration kRebuildStall = Duration::Seconds(35);
constexpr Duration kRepairStall = Duration::Seconds(8);

const compute::PgHealth* FindHealth(const compute::ClusterHealth& health, PgId id) {
  const auto pg = std::ranges::lower_bound(health.pgs, id, {},
                                           [](const auto& each) { return each.membership.pg; });
  return pg == health.pgs.end() || pg->membership.pg != id ? nullptr : &*pg;
}

// Volume recovery brings a copy that is behind up to date.
absl::Status CheckCopy(const compute::MemberHealth& member, TimelineId timeline) {
  const CopyState state = member.StateOf(timeline);
  const auto with = [](const char* what, const quorum::FillProgress& progress) {
    return progress.trouble.empty() ? std::string(what)
                                    : absl::StrCat(what, " (", progress.trouble, ")");
  };
  if (member.state == MemberState::kFilling)
    return absl::UnavailableError(with("still rebuilding", member.fill));
  if (state == CopyState::kAbsent) return absl::UnavailableError("down");
  if (state == CopyState::kUnknown) return absl::UnavailableError("no report");
  if (member.all_copies == CopyState::kFull) return absl::UnavailableError("disk full");
  if (state == CopyState::kMissing) return absl::DataLossError(with("no copy", member.rebuild));
  // Damaged pages fail only their own reads.
  const auto fault = member.faults.find(timeline);
  const bool has_damaged_log = fault != member.faults.end() && !fault->second.readable;
  return has_damaged_log ? absl::DataLossError("damaged") : absl::OkStatus();
}

// Without a proof, the planned commit may be on so few disks that volume recovery would miss it.
bool AwaitsGossip(const compute::ClusterHealth& health, const PlannedVolume& volume) {
  const auto lacks_log = [&](const compute::MemberHealth& member) {
    const auto fault = member.faults.find(volume.timeline);
    return fault != member.faults.end() && fault->second.lacks_log;
  };
  return volume.fate != Fate::kWhole && std::ranges::any_of(volume.pgs, [&](PgId id) {
           return std::ranges::any_of(FindHealth(health, id)->members, lacks_log);
         });
}

}  // namespace

absl::Status CheckCopies(const compute::ClusterHealth& health, const PlannedVolume& volume) {
  for (size_t index = 0; index < volume.pgs.size(); ++index) {
    const compute::PgHealth* pg = FindHealth(health, volume.pgs[index]);
    if (pg == nullptr) return absl::UnavailableError(absl::StrCat("no node reports PG ", index));
    quorum::MemberSet complete, possible;
    std::map<std::string, std::vector<std::string>> nodes_by_fault;
    for (int i = 0; i < std::ssize(pg->members); ++i) {
      const absl::Status copy = CheckCopy(pg->members[i], volume.timeline);
      if (!absl::IsDataLoss(copy)) possible.Add(i);
      if (copy.ok()) {
        complete.Add(i);
      } else {
        nodes_by_fault[std::string(copy.message())].push_back(
            pg->membership.members[i].node.value());
      }
    }
    if (pg->membership.Quorums().CanWrite(complete)) continue;
    std::string why = absl::StrCat("PG ", index, " has ", complete.size(), " of the ",
                                   pg->membership.write, " copies that it needs");
    for (const auto& [fault, nodes] : nodes_by_fault) {
      absl::StrAppend(&why, "; ", absl::StrJoin(nodes, ", "), ": ", fault);
    }
    return pg->membership.Quorums().CanWrite(possible) ? absl::UnavailableError(why)
                                                       : absl::DataLossError(why);
  }
  return absl::OkStatus();
}

void RebuildWatch::Measure(const compute::PgHealth& pg, Instant now) {
  const auto raise = [&](uint64_t& maximum, uint64_t value) {
    if (value > maximum) progressed_at_ = now;
    maximum = std::max(maximum, value);
  };
  for (size_t i = 0; i < pg.membership.copies(); ++i) {
    if (!pg.up.Has(static_cast<int>(i))) continue;
    const compute::MemberHealth& member = pg.members[i];
    const bool filling = member.state == MemberState::kFilling;
    ++segments_;
    rebuilding_ += filling ? 1 : 0;
    const quorum::FillProgress& progress = filling ? member.fill : member.rebuild;
    Reached& reached = reached_[{pg.membership.pg, i}];
    raise(reached.verified_pages, progress.pages - std::min(progress.pages, progress.pages_left));
    // Log has no pages. Retries add bytes too, so these count only up to a bound.
    if (progress.pages_left == 0) raise(reached.bytes, std::min(progress.bytes, 4 * pg.bytes));
    raise(reached.ended, filling ? 0 : 1);
    uint64_t log = 0;
    for (const auto& [id, fault] : member.faults)
      log += pg.written.contains(id) ? 0 : fault.log_end.value();
    raise(reached.log, log);
  }
}

bool RebuildWatch::ShouldWait(const compute::ClusterHealth& health,
                              const std::vector<PlannedVolume>& volumes, Instant now) {
  std::set<PgId> pgs;
  bool ready = true;
  for (const PlannedVolume& volume : volumes) {
    pgs.insert(volume.pgs.begin(), volume.pgs.end());
    ready = ready && CheckCopies(health, volume).ok() && !AwaitsGossip(health, volume);
  }
  segments_ = rebuilding_ = 0;
  for (const compute::PgHealth& pg : health.pgs) {
    if (pgs.contains(pg.membership.pg)) Measure(pg, now);
  }
  if (rebuilding_ > 0) return now - progressed_at_ < kRebuildStall;
  return !ready && now - progressed_at_ < kRepairStall;
}

}  // namespace hexad::control
