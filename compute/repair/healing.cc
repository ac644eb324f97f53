#include "compute/repair/healing.h"

#include <set>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "compute/io/register_client.h"
#include "compute/repair/core/voters.h"
#include "compute/repair/give_orders.h"
#include "compute/repair/repair_registers.h"

namespace hexad::compute {
namespace {

constexpr Duration kHealingTimeout = Duration::Seconds(5);  // of each call
constexpr Duration kListingTimeout = Duration::Seconds(20);

// An attempt that is repeated skips a number, which harms nobody.
absl::StatusOr<uint32_t> TakeHealingNumber(RegisterClient& registers) {
  uint32_t number = 0;
  const auto next = [&number](const std::string& last) -> absl::StatusOr<std::string> {
    number = 0;
    if ((!last.empty() && !absl::SimpleAtoi(last, &number)) || number >= quorum::kMaxHealing) {
      return absl::DataLossError("the register \"healing\" holds no number that can be raised");
    }
    return absl::StrCat(++number);
  };
  const auto taken = registers.Change(kHealingKey, kHealingTimeout, next);
  if (!taken.ok()) return taken.status();
  return number;
}

// Step 1. Returns the keys that the voters knew once they had promised.
absl::StatusOr<std::vector<std::string>> RaiseFloors(const std::shared_ptr<NodeCalls>& calls,
                                                     const ClusterHealth& health,
                                                     const quorum::RaiseFloor& floor,
                                                     const quorum::Voter& voter) {
  AddressedOrders orders;
  for (const auto& [id, node] : health.nodes) {
    if (node.votes && id != voter.node) orders.emplace_back(id, floor);
  }
  const std::vector<absl::Status> answers = GiveOrders(*calls, orders, kHealingTimeout);
  std::vector<NodeId> raised;
  absl::Status trouble;
  for (size_t i = 0; i < answers.size(); ++i) {
    if (answers[i].ok()) raised.push_back(orders[i].first);
    trouble.Update(answers[i]);
  }
  // An order's answer does not say which disk gave it. The listing does.
  const auto listing = RegisterClient(calls).List(raised, "", kListingTimeout);
  std::set<NodeId> promised;
  for (const auto& [node, voters] : listing.told) {
    const quorum::Voter* known = FindVoter(voters, voter.node);
    if (known != nullptr && known->healing >= voter.healing) promised.insert(node);
  }
  const int have = FewestAcceptors(calls->founders(), promised);
  const int need = RegisterWriteQuorum(RegisterCopies(calls->founders()));
  if (have < need) {
    return absl::UnavailableError(absl::StrCat(have, " voters promised the floor of healing ",
                                               voter.healing, ", and ", need, " must",
                                               trouble.ok() ? "" : "; ", trouble.message()));
  }
  std::vector<std::string> keys;
  keys.reserve(listing.registers.size());
  for (const auto& [key, state] : listing.registers) keys.push_back(key);
  return keys;
}

}  // namespace

absl::Status HealVoter(const std::shared_ptr<NodeCalls>& calls, const ClusterHealth& health,
                       quorum::Voter voter) {
  RegisterClient registers(calls);
  if (voter.healing == 0) {
    const auto number = TakeHealingNumber(registers);
    if (!number.ok()) return number.status();
    voter.healing = *number;
  }
  quorum::RaiseFloor floor{calls->cluster(), voter.healing, health.voters};
  quorum::MergeVoters(floor.voters, {voter});
  const auto keys = RaiseFloors(calls, health, floor, voter);
  if (!keys.ok()) return keys.status();
  for (const std::string& key : *keys) {
    const auto kept = registers.Change(key, kHealingTimeout,
                                       [](const std::string& as_it_is) { return as_it_is; });
    if (!kept.ok()) return kept.status();
  }
  floor.admit = true;
  return GiveOrders(*calls, {{voter.node, floor}}, kHealingTimeout).front();
}

}  // namespace hexad::compute
