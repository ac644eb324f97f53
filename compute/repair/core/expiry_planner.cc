#include "compute/repair/core/expiry_planner.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

constexpr int kMaxReconnectPeriods = 30;
// After a longer one, this process may have been frozen together with the nodes.
constexpr Duration kLongestSurveyGap = Duration::Seconds(30);

// One timeline's copies in one PG, on the members that have its newest membership.
struct MemberCopies {
  const quorum::Membership* membership = nullptr;
  std::map<int, const quorum::CopyReport*> by_member;
};
using VolumeCopies = std::map<PgId, MemberCopies>;

// What a write quorum of the first PG reports.
struct RetentionState {
  quorum::Envelope first_pg;
  Lsn vdl;
  Lsn retained_from;
  Duration window;
  bool has_writer = false;
  bool needs_commit = false;
};

std::map<TimelineId, VolumeCopies> CopiesByVolume(const ClusterView& view,
                                                  const ClusterHealth& health) {
  std::map<PgId, const quorum::Membership*> memberships;
  for (const PgHealth& pg : health.pgs) memberships[pg.membership.pg] = &pg.membership;
  std::map<TimelineId, VolumeCopies> volumes;
  for (const auto& [node, disk] : view.reports) {
    if (disk.cluster != view.cluster || disk.quarantined) continue;
    for (const quorum::SegmentReport& segment : disk.segments) {
      const quorum::Membership* newest = memberships[segment.membership.pg];
      const auto member = segment.membership.IndexOf(node, disk.incarnation);
      if (newest == nullptr || newest->epoch != segment.membership.epoch || !member.has_value())
        continue;
      for (const quorum::CopyReport& copy : segment.copies) {
        MemberCopies& copies = volumes[copy.timeline][newest->pg];
        copies.membership = newest;
        copies.by_member[*member] = &copy;
      }
    }
  }
  return volumes;
}

template <class Predicate>
bool HoldsAtWriteQuorum(const MemberCopies& copies, const Predicate& predicate) {
  quorum::MemberSet members;
  for (const auto& [member, copy] : copies.by_member) {
    if (predicate(*copy)) members.Add(member);
  }
  return copies.membership->Quorums().CanWrite(members);
}

// The first value, in this order, that a write quorum reaches. REQUIRES: `copies` form a write
// quorum.
template <class Value, class Order>
Value ValueAtWriteQuorum(const MemberCopies& copies, Value quorum::RetentionReport::* field,
                         Order order) {
  std::multimap<Value, int, Order> sorted(order);
  for (const auto& [member, copy] : copies.by_member)
    sorted.emplace((*copy->retention).*field, member);
  const quorum::QuorumSet quorums = copies.membership->Quorums();
  quorum::MemberSet members;
  for (auto next = sorted.begin();; ++next) {
    INVARIANT(next != sorted.end());
    members.Add(next->second);
    if (quorums.CanWrite(members)) return next->first;
  }
}

// Until an epoch has opened, the next recovery may continue another history.
bool HasOpened(EpochId epoch, const MemberCopies& first, const VolumeCopies& all) {
  uint32_t pg_count = 0;
  for (const auto& [member, copy] : first.by_member) {
    if (copy->retention->epoch_opened) return true;
    pg_count = std::max(pg_count, copy->pg_count);
  }
  const auto has_begun = [&](const quorum::CopyReport& copy) { return copy.begun == epoch; };
  return std::ranges::count_if(all, [&](const auto& pg) {
           return HoldsAtWriteQuorum(pg.second, has_begun);
         }) >= pg_count;
}

std::optional<RetentionState> RetentionOf(TimelineId timeline, PgId first_pg,
                                          const VolumeCopies& all) {
  if (!all.contains(first_pg)) return std::nullopt;
  MemberCopies first = all.at(first_pg);
  RetentionState state;
  EpochId epoch;
  for (const auto& [member, copy] : first.by_member) {
    epoch = std::max(epoch, copy->begun);
    if (copy->retention.has_value() && copy->retention->writer_connected) state.has_writer = true;
  }
  const auto counts = [&](const quorum::CopyReport& copy) {
    return copy.begun == epoch && copy.retention.has_value();
  };
  if (!first.membership->replacing.empty() || !HoldsAtWriteQuorum(first, counts))
    return std::nullopt;
  std::erase_if(first.by_member, [&](const auto& entry) { return !counts(*entry.second); });
  if (!HasOpened(epoch, first, all)) return std::nullopt;
  using quorum::RetentionReport;
  state.first_pg = {timeline, first_pg, epoch, first.membership->epoch};
  state.vdl = ValueAtWriteQuorum(first, &RetentionReport::vdl, std::greater<>());
  state.retained_from =
      ValueAtWriteQuorum(first, &RetentionReport::retained_from, std::greater<>());
  state.needs_commit = std::ranges::all_of(
      first.by_member, [](const auto& entry) { return entry.second->retention->needs_commit; });
  state.window =
      Duration::Millis(ValueAtWriteQuorum(first, &RetentionReport::window_ms, std::less<>()));
  return state;
}

}  // namespace

std::optional<quorum::ExpireHistory> ExpiryPlanner::Plan(const ClusterView& view,
                                                         const ClusterHealth& health, Instant now) {
  need_commit_.clear();
  // Without a write quorum nobody can backtrack, and `hexad recover` may need an older commit.
  const auto can_write = [](const PgHealth& pg) { return pg.membership.Quorums().CanWrite(pg.up); };
  if (!view.catalog.has_value() || !health.vanished.empty() ||
      std::ranges::any_of(health.pgs, &PgHealth::lost) ||
      !std::ranges::all_of(health.pgs, can_write)) {
    for (auto& [timeline, watched] : watched_) watched.idle_since = Instant::Never();
    is_paused_ = true;
    return std::nullopt;
  }
  if (std::exchange(is_paused_, false) || now - available_at_ > kLongestSurveyGap) {
    for (auto& [timeline, watched] : watched_) watched.ages.Exclude(available_at_, now);
  }
  available_at_ = now;
  std::erase_if(watched_,
                [&](const auto& entry) { return !view.catalog->named.contains(entry.first); });
  auto copies = CopiesByVolume(view, health);
  quorum::ExpireHistory order{view.cluster, {}};
  for (const auto& [timeline, named] : view.catalog->named) {
    Watched& watched = watched_[timeline];
    const auto state = RetentionOf(timeline, named.first_pg, copies[timeline]);
    const bool idle = state.has_value() && !state->has_writer;
    watched.idle_since = idle ? std::min(watched.idle_since, now) : Instant::Never();
    if (!state.has_value()) continue;
    watched.ages.SetWindow(state->window);
    if (std::exchange(watched.epoch, state->first_pg.epoch) != state->first_pg.epoch) {
      watched.ages.BeginEpoch(state->vdl, now);
      watched.needs_commit_since = Instant::Never();
    }
    watched.ages.Observe(state->vdl, now);
    const Lsn stored = std::min(state->retained_from, state->vdl);
    const Lsn wanted = std::max(stored, std::min(watched.ages.Expired(now), state->vdl));
    const Duration grace = std::clamp(state->window, period_, period_ * kMaxReconnectPeriods);
    Instant& since = watched.needs_commit_since;
    since = state->needs_commit && idle ? std::min(since, now) : Instant::Never();
    if (now < watched.idle_since + grace) continue;
    if (state->needs_commit && now >= since + std::max(state->window, period_)) {
      need_commit_.push_back(named.name);
      since = now;
    }
    if (wanted.IsNone()) continue;
    order.volumes.push_back({state->first_pg, wanted, stored});
  }
  if (order.volumes.empty() || (order.volumes == ordered_ && now < ordered_at_ + period_))
    return std::nullopt;
  ordered_ = order.volumes;
  ordered_at_ = now;
  return order;
}

}  // namespace hexad::compute
