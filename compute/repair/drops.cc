#include "compute/repair/drops.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/repair/catalog.h"
#include "compute/repair/core/copy_planner.h"
#include "compute/repair/give_orders.h"
#include "compute/repair/survey.h"

namespace hexad::compute {
namespace {

constexpr Duration kDeleteTimeout = Duration::Seconds(2);
constexpr Duration kOrphanTimeout = Duration::Seconds(5);

absl::Status DeleteCopies(NodeCalls& calls, const DropStep& step) {
  AddressedOrders orders;
  for (const auto& [node, pgs] : step.copies) {
    orders.emplace_back(node, quorum::DropCopies{calls.cluster(), step.timeline, pgs});
  }
  absl::Status deleted;
  for (const absl::Status& status : GiveOrders(calls, orders, kDeleteTimeout))
    deleted.Update(status);
  return deleted;
}

// Does now what a repairer would do at its next turn. That repairer retries, and logs any error.
// REQUIRES: the drop is decided.
void DeleteAtOnce(NodeCalls& calls, ClusterView view, TimelineId timeline) {
  if (!view.catalog.has_value()) return;
  view.catalog->named.erase(timeline);
  view.catalog->dropped = {timeline};
  for (const DropStep& step : PlanDrops(AssessHealth(view)))
    DeleteCopies(calls, step).IgnoreError();
}

}  // namespace

// A writer is heard by a write quorum of the first PG, so only a read quorum can rule one out.
absl::Status CheckNoWriter(const ClusterHealth& health, TimelineId timeline,
                           const NamedVolume& volume) {
  const auto pg = std::ranges::find(health.pgs, volume.first_pg,
                                    [](const PgHealth& one) { return one.membership.pg; });
  if (pg != health.pgs.end() && pg->written.contains(timeline)) {
    return absl::FailedPreconditionError(
        absl::StrCat("volume ", volume.name, " has a writer; stop it, or use --force"));
  }
  if (pg != health.pgs.end() && pg->membership.Quorums().CanRead(pg->listed)) {
    return absl::OkStatus();
  }
  return absl::UnavailableError(
      absl::StrCat("volume ", volume.name,
                   " may have a writer: too few of its nodes respond; start them, or use --force"));
}

absl::Status DropVolume(const std::shared_ptr<NodeCalls>& calls, TimelineId timeline,
                        const NamedVolume& volume, bool force) {
  ClusterView view = ClusterSurvey(calls).Take();
  absl::Status status =
      force ? absl::OkStatus() : CheckNoWriter(AssessHealth(view), timeline, volume);
  RegisterClient registers(calls);
  if (status.ok()) status = DropName(registers, volume.name, timeline, calls->Random());
  if (status.ok()) DeleteAtOnce(*calls, std::move(view), timeline);
  return status;
}

absl::Status DropOrphan(const std::shared_ptr<NodeCalls>& calls, const ClusterView& view,
                        const StrayTimeline& orphan) {
  RegisterClient registers(calls);
  absl::Status status;
  if (!orphan.name.empty()) {  // its creator may only have paused
    const auto fence = [&](const std::string& now) {
      return TakeNameFrom(now, orphan.name, orphan.timeline, calls->Random());
    };
    status = registers.Change(NameKey(orphan.name), kOrphanTimeout, fence).status();
  }
  if (status.ok()) status = RecordDrop(registers, orphan.timeline, orphan.name, kOrphanTimeout);
  if (status.ok()) status = ConfirmDrop(registers, orphan.timeline);
  if (status.ok()) DeleteAtOnce(*calls, view, orphan.timeline);
  return status;
}

absl::Status FinishDrop(NodeCalls& calls, RegisterClient& registers, const DropStep& step) {
  absl::Status confirmed = ConfirmDrop(registers, step.timeline);
  return confirmed.ok() ? DeleteCopies(calls, step) : confirmed;
}

}  // namespace hexad::compute
