#include "storage-node/core/fill_target.h"

#include <algorithm>
#include <utility>

#include "storage-node/log/kept_forks.h"

namespace hexad::storage_node {
namespace {

using quorum::Inherited;
using quorum::MemberSet;
using WantedById = std::map<TimelineId, WantedTimeline>;

void TakeNewestManifest(const std::optional<quorum::Manifest>& told,
                        std::optional<quorum::Manifest>& newest) {
  if (!told.has_value()) return;
  const Lsn retained =
      std::max(told->retained_from, newest.has_value() ? newest->retained_from : Lsn::None());
  if (!newest.has_value() || told->IsNewerThan(*newest)) newest = told;
  newest->retained_from = retained;
}

// The leaving disk needs nothing once this one has its place, and other joining disks copy pages.
Lsn LackedAfter(const WantedTimeline& wanted, const SegmentTimelines& here) {
  const quorum::Membership& membership = here.config().membership;
  const int self = here.place().value_or(-1);
  const quorum::Replacement* change = membership.Joining(self);
  Lsn lowest = Lsn::Max();
  for (int member = 0; member < static_cast<int>(membership.copies()); ++member) {
    if (member == self || (change != nullptr && member == change->leaving)) continue;
    const auto holder = std::ranges::find(wanted.holders, member, &Holder::member);
    const bool known = holder != wanted.holders.end() &&
                       holder->told.begun.path.epoch() == wanted.path.path.epoch();
    lowest = std::min(lowest, known ? holder->told.whole_to : Lsn::None());
  }
  return lowest;
}

MemberSet UndamagedAndBegun(const WantedTimeline& wanted) {
  MemberSet members;
  for (const Holder& holder : wanted.holders) {
    const bool has_begun = holder.told.begun.path.epoch() == wanted.path.path.epoch();
    if (has_begun && !holder.told.damaged) members.Add(holder.member);
  }
  return members;
}

// Can the ancestor be copied as if this clone did not exist, and still serve it?
bool IsRetainedAnyway(const Inherited& from, const WantedTimeline& ancestor) {
  return !ancestor.dropped &&
         quorum::SharedUpTo(ancestor.path.path, from.history.path) >= from.end.at &&
         (!ancestor.manifest.has_value() || ancestor.manifest->retained_from <= from.end.at);
}

bool HasWhatItInherits(const WantedTimeline& clone, const WantedById& all,
                       const SegmentTimelines& here, const TargetRules& rules) {
  return std::ranges::all_of(quorum::InheritedBy(clone.path), [&](const Inherited& from) {
    const auto ancestor = all.find(from.timeline());
    // A PG that the clone grew by itself holds nothing of its ancestors.
    if (ancestor == all.end()) return from.end.tail.IsNone();
    // After a lost quorum nothing repairs that log, and its ancestor could not be copied either.
    std::vector<const quorum::TimelineSurvey*> surveys;
    surveys.reserve(ancestor->second.holders.size());
    for (const Holder& holder : ancestor->second.holders) surveys.push_back(&holder.told);
    if (!rules.tellers.has_value() && quorum::HaveLostLogOf(from, surveys)) return false;
    if (!clone.minority) return true;
    if (!IsRetainedAnyway(from, ancestor->second)) return false;
    const SegmentTimeline* own = here.Find(from.timeline());
    if (own != nullptr && own->log.gc_floor() > from.end.at) return false;
    return std::ranges::all_of(ancestor->second.holders, [&](const Holder& holder) {
      return holder.mark.gc_floor <= from.end.at;
    });
  });
}

void TellAncestors(const WantedTimeline& clone, WantedById& all) {
  for (const Inherited& from : quorum::InheritedBy(clone.path)) {
    const auto ancestor = all.find(from.timeline());
    if (ancestor == all.end()) continue;
    WantedTimeline& parent = ancestor->second;
    if (std::ranges::find(parent.clones, from) == parent.clones.end())
      parent.clones.push_back(from);
  }
}

// Narrows the sources of each ancestor's pages to the members that keep its clones' forks.
class ForkSources {
 public:
  ForkSources(const Survey& survey, WantedById& all) : survey_(survey), all_(all) {}

  bool CanServe(const WantedTimeline& clone) {
    return std::ranges::all_of(quorum::InheritedBy(clone.path), [&](const Inherited& from) {
      const auto keeps = [&](const Holder& holder) { return Keeps(holder, from); };
      return !all_.contains(from.timeline()) ||
             std::ranges::any_of(all_.at(from.timeline()).holders, keeps);
    });
  }

  void Require(const WantedTimeline& clone) {
    for (const Inherited& from : quorum::InheritedBy(clone.path)) {
      if (!all_.contains(from.timeline())) continue;
      for (Holder& holder : all_.at(from.timeline()).holders)
        holder.keeps_forks = Keeps(holder, from);
    }
  }

 private:
  bool Keeps(const Holder& holder, const Inherited& from) {
    const std::pair key(from.timeline(), holder.member);
    if (!logs_.contains(key)) logs_.emplace(key, survey_.LogOf(holder));
    return holder.keeps_forks && HistoryOfFork(logs_.at(key), from.end) != nullptr;
  }

  const Survey& survey_;
  WantedById& all_;
  std::map<std::pair<TimelineId, int>, TimelineLog> logs_;
};

// If no member keeps all forks, the fill waits until rebuilds and drops make them agree. After a
// lost quorum nothing would, so it leaves out the clones that the fewest members store.
void ChooseForkSources(const Survey& survey, const TargetRules& rules, WantedById& all) {
  std::vector<TimelineId> live;
  for (const auto& [id, wanted] : all) {
    if (!wanted.dropped) live.push_back(id);
  }
  std::ranges::stable_sort(live, std::greater<>(),
                           [&](TimelineId id) { return all.at(id).holders.size(); });
  ForkSources sources(survey, all);
  for (const TimelineId id : live) {
    if (rules.tellers.has_value() || sources.CanServe(all.at(id))) {
      sources.Require(all.at(id));
    } else {
      all.erase(id);
    }
  }
}

// A member keeps of a dropped timeline only what the clones need that it knows of.
void KeepHoldersThatKnow(const WantedTimeline& clone, WantedById& all) {
  for (const Inherited& from : quorum::InheritedBy(clone.path)) {
    const auto ancestor = all.find(from.timeline());
    if (ancestor == all.end()) continue;
    std::erase_if(ancestor->second.holders, [&](const Holder& holder) {
      return holder.told.dropped && std::ranges::find(clone.holders, holder.member,
                                                      &Holder::member) == clone.holders.end();
    });
  }
}

}  // namespace

absl::Status Survey::Add(int member, const NodeId& node,
                         std::vector<quorum::TimelineSurvey> timelines) {
  std::map<TimelineId, Holder> added;
  bool damaged = false;
  for (quorum::TimelineSurvey& told : timelines) {
    const TimelineId id = told.timeline;
    if (auto status = CheckHistory(told.begun, id); !status.ok()) return status;
    auto mark = DecodeCoalesced(told.mark);
    if (!mark.ok()) return absl::InvalidArgumentError(mark.status().message());
    if (told.manifest.has_value() &&
        (told.manifest->timeline != id || !told.manifest->Check().ok())) {
      return absl::InvalidArgumentError("a survey with a manifest that is none of its timeline");
    }
    damaged = damaged || told.damaged;
    added.insert_or_assign(id, Holder{member, node, std::move(told), *std::move(mark)});
  }
  for (auto& [id, holder] : added) holders[id].push_back(std::move(holder));
  answered.Add(member);
  if (!damaged) undamaged.Add(member);
  return absl::OkStatus();
}

TimelineLog Survey::LogOf(const Holder& holder) const {
  const TimelineId ancestor = holder.told.timeline;
  std::vector<Inherited> clones;
  for (const auto& [id, members] : holders) {
    const auto clone = std::ranges::find(members, holder.member, &Holder::member);
    if (clone == members.end() || clone->told.dropped || !clone->told.begun.path.Crosses(ancestor))
      continue;
    for (Inherited& from : quorum::InheritedBy(clone->told.begun)) {
      if (from.timeline() == ancestor) clones.push_back(std::move(from));
    }
  }
  TimelineLog log(ancestor, holder.told.begun, holder.mark);
  log.KeepFor(std::move(clones));
  if (holder.told.dropped) log.Retire();
  return log;
}

WantedTimeline MergeHolders(TimelineId id, const std::vector<Holder>& holders,
                            const SegmentTimelines& here, const TargetRules& rules) {
  WantedTimeline wanted;
  wanted.id = id;
  wanted.holders = holders;
  std::ranges::stable_sort(wanted.holders, std::greater<>(),
                           [](const Holder& holder) { return holder.mark.up_to; });
  wanted.path = holders.front().told.begun;
  if (const SegmentTimeline* own = here.Find(id)) {
    if (own->log.begun().path.epoch() >= wanted.path.path.epoch()) wanted.path = own->log.begun();
    wanted.promised = own->promised;
    wanted.manifest = own->manifest;
    wanted.dropped = own->dropped;
  }
  for (const Holder& holder : holders) {
    const quorum::TimelineSurvey& told = holder.told;
    if (told.begun.path.epoch() > wanted.path.path.epoch()) wanted.path = told.begun;
    wanted.promised = std::max(wanted.promised, told.promised);
    TakeNewestManifest(told.manifest, wanted.manifest);
    wanted.dropped = wanted.dropped || told.dropped;
  }
  wanted.promised = std::max(wanted.promised, wanted.path.path.epoch());
  // What lies below a fork was brought to a write quorum before anybody began there. After a lost
  // quorum the disks that had it may be gone, which later fills learn from those that have begun.
  if (rules.tellers.has_value() && !rules.tellers->SatisfiedBy(UndamagedAndBegun(wanted))) {
    wanted.scl = wanted.path.fork_tail();
  }
  for (const Holder& holder : holders) {
    wanted.scl = std::max(wanted.scl, wanted.path.SclFrom(holder.told.begun, holder.told.scl));
    if (holder.told.begun.path.epoch() != wanted.path.path.epoch()) continue;
    wanted.vdl = std::max(wanted.vdl, holder.told.vdl_heard);
  }
  wanted.lacked_after = LackedAfter(wanted, here);
  return wanted;
}

std::vector<WantedTimeline> WantedBy(const Survey& survey, const SegmentTimelines& here,
                                     const TargetRules& rules) {
  WantedById all;
  for (const auto& [id, holders] : survey.holders) {
    MemberSet without = survey.answered;
    for (const Holder& holder : holders) without.Remove(holder.member);
    const bool minority = rules.tellers.has_value() && rules.tellers->SatisfiedBy(without);
    if (rules.left_out.contains(id) && (minority || !rules.tellers.has_value())) continue;
    WantedTimeline& wanted = all[id] = MergeHolders(id, holders, here, rules);
    wanted.minority = minority;
    wanted.dropped = wanted.dropped || rules.struck.contains(id);
  }
  // A clone's history names all its ancestors, so one pass decides.
  std::set<TimelineId> broken;
  for (const auto& [id, wanted] : all) {
    if (!HasWhatItInherits(wanted, all, here, rules)) broken.insert(id);
  }
  for (const TimelineId id : broken) all.erase(id);
  ChooseForkSources(survey, rules, all);
  for (const auto& [id, wanted] : all) {
    if (wanted.dropped) continue;
    TellAncestors(wanted, all);
    KeepHoldersThatKnow(wanted, all);
  }
  std::vector<WantedTimeline> ordered;
  for (auto& [id, wanted] : all) {
    if (!wanted.dropped || !wanted.clones.empty()) ordered.push_back(std::move(wanted));
  }
  std::ranges::stable_sort(ordered, {}, [](const WantedTimeline& wanted) {
    return quorum::InheritedBy(wanted.path).size();
  });
  return ordered;
}

}  // namespace hexad::storage_node
