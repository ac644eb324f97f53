#include "compute/repair/register_compactor.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/repair/catalog.h"
#include "compute/repair/core/voters.h"
#include "compute/repair/give_orders.h"
#include "compute/repair/repair_registers.h"
#include "process/status_macros.h"
#include "proto/release.h"

namespace hexad::compute {
namespace {

constexpr Duration kCompactionCallTimeout = Duration::Seconds(2);
constexpr Duration kDecidingPerTurn = Duration::Millis(500);  // repairs wait meanwhile

std::set<std::string> ObsoleteKeys(const ListedRegisters& registers,
                                   const std::optional<std::set<TimelineId>>& stored) {
  std::set<std::string> keys;
  for (const auto& [key, listed] : registers) {
    if (IsObsolete(key, listed.newest.value, stored)) keys.insert(key);
  }
  return keys;
}

bool HasWriteQuorum(const std::vector<quorum::RosterNode>& founders,
                    const std::set<NodeId>& seats) {
  return FewestAcceptors(founders, seats) >= RegisterWriteQuorum(RegisterCopies(founders));
}

}  // namespace

RegisterCompactor::RegisterCompactor(std::shared_ptr<NodeCalls> calls, CompactionOptions options)
    : calls_(std::move(calls)), options_(options), registers_(calls_) {}

absl::Status RegisterCompactor::Turn(const ClusterView& view, const ClusterHealth& health) {
  if (!due_.has_value()) due_ = calls_->port().Now() + options_.period;
  if (calls_->port().Now() < *due_) return absl::OkStatus();
  Cluster cluster{{}, AllStoredTimelines(view, health)};
  std::set<NodeId> seats;
  for (const auto& [id, node] : health.nodes) {
    if (!node.votes || view.reports.at(id).level < proto::kRegisterCompactionLevel) continue;
    cluster.voters.push_back(id);
    seats.insert(node.seat);
  }
  if (!HasWriteQuorum(calls_->founders(), seats)) return absl::OkStatus();
  const auto next = std::visit([&](auto state) { return Advance(std::move(state), cluster); },
                               std::exchange(state_, Idle{}));
  state_ = next.value_or(Idle{});
  if (!std::holds_alternative<Deciding>(state_)) due_ = calls_->port().Now() + options_.period;
  return next.status();
}

absl::StatusOr<RegisterCompactor::State> RegisterCompactor::Advance(Idle idle,
                                                                    const Cluster& cluster) {
  const ListedRegisters all = registers_.List(cluster.voters, "", kCompactionCallTimeout).registers;
  if (!IsWorthCompacting(all.size(), ObsoleteKeys(all, cluster.stored).size(), options_))
    return idle;
  ASSIGN_OR_RETURN(const uint32_t floor, TakeHealingNumber(registers_, kCompactionCallTimeout));
  RETURN_IF_ERROR(RaiseFloors(cluster, {.promised = floor}));
  return Aging{floor};
}

absl::StatusOr<RegisterCompactor::State> RegisterCompactor::Advance(Aging aging,
                                                                    const Cluster& cluster) {
  const auto listing = registers_.List(cluster.voters, "", kCompactionCallTimeout);
  std::set<NodeId> promised;
  for (const auto& [seat, floor] : listing.promised) {
    if (floor >= aging.floor) promised.insert(seat);
  }
  if (!HasWriteQuorum(calls_->founders(), promised)) {
    return absl::UnavailableError(absl::StrCat("too few voters have promised floor ", aging.floor));
  }
  const std::set<std::string> obsolete = ObsoleteKeys(listing.registers, cluster.stored);
  return Deciding{aging.floor,
                  RegistersToDecide(listing.registers, obsolete, calls_->founders(), aging.floor)};
}

absl::StatusOr<RegisterCompactor::State> RegisterCompactor::Advance(Deciding deciding,
                                                                    const Cluster& cluster) {
  const Instant until = calls_->port().Now() + kDecidingPerTurn;
  for (; !deciding.keys.empty(); deciding.keys.pop_back()) {
    if (calls_->port().Now() >= until) return deciding;
    RETURN_IF_ERROR(registers_.Decide(deciding.keys.back(), kCompactionCallTimeout).status());
  }
  RETURN_IF_ERROR(RaiseFloors(cluster, {.promised = deciding.floor, .forgotten = deciding.floor}));
  return Idle{};
}

// One voter is enough for success: the listing proves the promises, and forgetting needs no quorum.
absl::Status RegisterCompactor::RaiseFloors(const Cluster& cluster, quorum::RegisterFloors floors) {
  AddressedOrders orders;
  for (const NodeId& node : cluster.voters) {
    orders.emplace_back(node, quorum::RaiseFloor{calls_->cluster(), 0, {}, false, floors});
  }
  const std::vector<absl::Status> answers = GiveOrders(*calls_, orders, kCompactionCallTimeout);
  return std::ranges::any_of(answers, &absl::Status::ok) ? absl::OkStatus() : answers.front();
}

}  // namespace hexad::compute
