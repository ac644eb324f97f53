#include "compute/repair/healing.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "compute/io/register_client.h"
#include "compute/repair/core/voters.h"
#include "compute/repair/give_orders.h"
#include "compute/repair/repair_registers.h"
#include "proto/repair_codec.h"

namespace hexad::compute {
namespace {

constexpr Duration kHealingTimeout = Duration::Seconds(5);  // of each call
constexpr Duration kElectorateTimeout = Duration::Seconds(1);
constexpr Duration kListingTimeout = Duration::Seconds(20);

// Who votes now. The health of a repairer's turn is older than the turn's earlier steps.
struct Electorate {
  std::map<NodeId, NodeId> seats;  // by node
  std::vector<quorum::Voter> voters;
};

Electorate FindElectorate(RegisterClient& registers, const ClusterHealth& health) {
  std::vector<NodeId> up;
  for (const auto& [id, node] : health.nodes) {
    if (node.state == NodeState::kUp) up.push_back(id);
  }
  const auto listing = registers.List(up, kHealingKey, kElectorateTimeout);
  Electorate now{{}, health.voters};
  quorum::MergeVoters(now.voters, listing.voters);
  for (const auto& [node, seat] : listing.seats) {
    if (LastHealing(listing.told.at(node), seat) == LastHealing(now.voters, seat))
      now.seats[node] = seat;
  }
  return now;
}

absl::Status CheckQuorumWithout(const NodeCalls& calls, const Electorate& now,
                                const NodeId& moving) {
  std::set<NodeId> others;
  for (const auto& [node, seat] : now.seats) others.insert(seat);
  others.erase(moving);
  const int have = FewestAcceptors(calls.founders(), others);
  const int need = RegisterWriteQuorum(RegisterCopies(calls.founders()));
  if (have >= need) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("the admission to seat ", moving.value(), " needs ",
                                             need, " other voters, and ", have, " respond"));
}

struct SeatAdmission {
  quorum::Voter voter;
  quorum::RaiseFloor floor;
};

SeatAdmission AdmissionOf(ClusterId cluster, const Electorate& now, const quorum::Voter& voter) {
  SeatAdmission admission{voter, {cluster, voter.healing, now.voters}};
  quorum::MergeVoters(admission.floor.voters, {voter});
  return admission;
}

absl::StatusOr<SeatAdmission> DecodeAdmission(const std::string& value) {
  if (v1::RaiseFloorRequest wire; wire.ParseFromString(value)) {
    const auto floor = proto::FromWire(wire);
    if (!floor.ok()) return floor.status();
    const auto voter = std::ranges::find(floor->voters, floor->healing, &quorum::Voter::healing);
    if (voter != floor->voters.end()) return SeatAdmission{*voter, *floor};
  }
  return absl::DataLossError("the register \"admission\" cannot be decoded");
}

// Returns `wanted`, or an earlier admission that `now` does not know of.
absl::StatusOr<SeatAdmission> AnnounceAdmission(RegisterClient& registers, const Electorate& now,
                                                const SeatAdmission& wanted) {
  v1::RaiseFloorRequest wire;
  proto::ToWire(wanted.floor, &wire);
  const auto announce = [&](const std::string& value) -> absl::StatusOr<std::string> {
    if (value.empty()) return wire.SerializeAsString();
    const auto last = DecodeAdmission(value);
    if (!last.ok()) return last.status();
    // `hexad recover` carries registers over to a new cluster id, which has new seats.
    const bool unknown = last->floor.cluster == wanted.floor.cluster &&
                         LastHealing(now.voters, last->voter.seat) < last->voter.healing;
    return unknown ? value : wire.SerializeAsString();
  };
  const auto announced = registers.Change(kAdmissionKey, kHealingTimeout, announce);
  if (!announced.ok()) return announced.status();
  return DecodeAdmission(*announced);
}

// Step 1. Returns what the voters knew once they had promised.
absl::StatusOr<RegisterClient::Listing> RaiseFloors(const std::shared_ptr<NodeCalls>& calls,
                                                    const Electorate& now,
                                                    const SeatAdmission& admission) {
  const quorum::Voter& voter = admission.voter;
  AddressedOrders orders;
  for (const auto& [node, seat] : now.seats) {
    if (seat != voter.seat) orders.emplace_back(node, admission.floor);
  }
  const std::vector<absl::Status> answers = GiveOrders(*calls, orders, kHealingTimeout);
  std::vector<NodeId> raised;
  absl::Status trouble;
  for (size_t i = 0; i < answers.size(); ++i) {
    if (answers[i].ok()) raised.push_back(orders[i].first);
    trouble.Update(answers[i]);
  }
  // An order's answer does not say which disk gave it. The listing does.
  auto listing = RegisterClient(calls).List(raised, "", kListingTimeout);
  std::set<NodeId> promised;
  for (const auto& [node, voters] : listing.told) {
    if (LastHealing(voters, voter.seat) >= voter.healing) promised.insert(listing.seats.at(node));
  }
  const int have = FewestAcceptors(calls->founders(), promised);
  const int need = RegisterWriteQuorum(RegisterCopies(calls->founders()));
  if (have < need) {
    return absl::UnavailableError(absl::StrCat(have, " voters promised the floor of healing ",
                                               voter.healing, ", and ", need, " must",
                                               trouble.ok() ? "" : "; ", trouble.message()));
  }
  return listing;
}

// Steps 1 to 3.
absl::Status AdmitToSeat(const std::shared_ptr<NodeCalls>& calls, const Electorate& now,
                         SeatAdmission admission) {
  const auto listing = RaiseFloors(calls, now, admission);
  if (!listing.ok()) return listing.status();
  RegisterClient registers(calls);
  for (const auto& [key, listed] : listing->registers) {
    if (listed.IsSettled(RegisterAcceptors(calls->founders(), key))) continue;
    const auto kept = registers.Change(key, kHealingTimeout,
                                       [](const std::string& as_it_is) { return as_it_is; });
    if (!kept.ok()) return kept.status();
  }
  // The old holder may have been one of the four witnesses of another move. Its successor must be too.
  quorum::MergeVoters(admission.floor.voters, listing->voters);
  admission.floor.floors = listing->floors;
  admission.floor.admit = true;
  return GiveOrders(*calls, {{admission.voter.holder(), admission.floor}}, kHealingTimeout).front();
}

absl::Status OvertakenBy(const quorum::Voter& other) {
  return absl::AbortedError(absl::StrCat("the admission of ", other.holder().value(), " to seat ",
                                         other.seat.value(), " came first"));
}

}  // namespace

absl::Status HealVoter(const std::shared_ptr<NodeCalls>& calls, const ClusterHealth& health,
                       quorum::Voter voter) {
  RegisterClient registers(calls);
  const Electorate now = FindElectorate(registers, health);
  for (const quorum::Voter& other : now.voters) {
    const bool conflicts = other.seat == voter.seat || other.holder() == voter.holder();
    if (conflicts && other.healing > LastHealing(health.voters, other.seat))
      return OvertakenBy(other);
  }
  if (auto enough = CheckQuorumWithout(*calls, now, voter.seat); !enough.ok()) return enough;
  if (voter.healing != 0) return AdmitToSeat(calls, now, AdmissionOf(calls->cluster(), now, voter));

  const auto number = TakeHealingNumber(registers, kHealingTimeout);
  if (!number.ok()) return number.status();
  voter.healing = *number;
  const SeatAdmission wanted = AdmissionOf(calls->cluster(), now, voter);
  const auto first = AnnounceAdmission(registers, now, wanted);
  if (!first.ok()) return first.status();
  if (auto enough = CheckQuorumWithout(*calls, now, first->voter.seat); !enough.ok()) {
    // A holder's new disk need not wait: admitting it takes no vote away.
    const bool stays = health.nodes.at(voter.holder()).seat == voter.seat;
    return stays ? AdmitToSeat(calls, now, wanted) : enough;
  }
  if (auto admitted = AdmitToSeat(calls, now, *first); !admitted.ok()) return admitted;
  return first->voter == voter ? absl::OkStatus() : OvertakenBy(first->voter);
}

}  // namespace hexad::compute
