#include "control/recovery/register_remains.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "compute/host/volume_names.h"
#include "compute/repair/catalog.h"
#include "compute/repair/core/seats.h"
#include "compute/repair/core/voters.h"
#include "compute/repair/repair_registers.h"
#include "process/status_macros.h"
#include "proto/node.pb.h"

namespace hexad::control {
namespace {

quorum::RegisterFloors HighestFloors(const Survey& survey) {
  quorum::RegisterFloors floors;
  for (const SurveyedNode& node : survey.nodes) {
    if (node.report.has_value()) floors.Raise(node.report->floors);
  }
  return floors;
}

// Its floor lies above every ballot and every floor that a survivor knows. A survivor may have met
// either one and missed the healing's number.
uint64_t NextHealing(const Survey& survey, const compute::ClusterHealth& health,
                     const std::string& registered) {
  uint64_t last = 0;
  if (!absl::SimpleAtoi(registered, &last)) last = 0;
  last = std::max<uint64_t>(last, HighestFloors(survey).promised);
  for (const quorum::Voter& voter : health.voters) {
    last = std::max<uint64_t>(last, voter.healing);
  }
  for (const SurveyedNode& node : survey.nodes) {
    for (const auto& [key, state] : node.registers) {
      last = std::max(last, quorum::HealingOf(std::max(state.accepted, state.promised)));
    }
  }
  return last + 1;
}

struct Acceptors {
  size_t left = 0;
  size_t of = 1;
  bool CanWrite() const { return left > of / 2; }
  bool CanRead() const { return left >= of - of / 2; }
};

Acceptors AcceptorsOf(const std::string& key, const compute::ClusterHealth& health) {
  const auto seats = compute::RegisterAcceptors(health.founders, key);
  const auto left = std::ranges::count_if(health.nodes, [&](const auto& node) {
    return node.second.votes && std::ranges::count(seats, node.second.seat) > 0;
  });
  return {static_cast<size_t>(left), seats.size()};
}

// The plan's values, with a ballot above all that came before its new cluster.
std::map<std::string, quorum::RegisterState> PlannedStates(const Plan& plan) {
  uint32_t healing = 0;
  const auto stored = plan.registers.find(compute::kHealingKey);
  if (stored == plan.registers.end() || !absl::SimpleAtoi(stored->second, &healing)) healing = 0;
  const quorum::Ballot first{quorum::BallotFloor(healing).number, UINT64_MAX};
  std::map<std::string, quorum::RegisterState> states;
  for (const auto& [key, value] : plan.registers) states[key] = {first, first, value};
  // The name of a cut volume points to its clone before that exists.
  for (const PlannedVolume& volume : plan.volumes) {
    if (volume.fate == Fate::kCut)
      states[compute::NameKey(volume.name)].accepted.number = UINT64_MAX;
  }
  return states;
}

// An empty value counts as well, or the older one of another survivor would come back.
std::map<std::string, std::string> NewestValues(const Survey& survey,
                                                const compute::ClusterHealth& health,
                                                const std::optional<Plan>& unfinished) {
  std::map<std::string, quorum::RegisterState> newest;
  if (unfinished.has_value()) newest = PlannedStates(*unfinished);
  for (const SurveyedNode& node : survey.nodes) {
    for (const auto& [key, state] : node.registers) {
      if (state.accepted != quorum::Ballot() && state.accepted > newest[key].accepted)
        newest[key] = state;
    }
  }
  std::map<std::string, std::string> values;
  const quorum::RegisterFloors floors = HighestFloors(survey);
  for (auto& [key, state] : newest) {
    // Without a read quorum, all survivors may have missed the ballot that kept a register in use.
    const bool is_forgotten = floors.Forgets(state) && AcceptorsOf(key, health).CanRead();
    values[key] = is_forgotten ? "" : std::move(state.value);
  }
  return values;
}

// The volumes whose manifests the survivors hold.
std::vector<compute::VolumeEntry> ManifestedIn(const PgRemains& pg) {
  std::vector<compute::VolumeEntry> entries;
  quorum::Membership first{pg.health.membership.pg, MembershipEpoch(1), pg.health.membership.write,
                           pg.health.membership.members};
  first.members.resize(pg.health.membership.copies());
  for (const SurveyedNode* keeper : pg.keepers) {
    if (keeper == nullptr || !keeper->timelines.contains(first.pg)) continue;
    for (const quorum::TimelineSurvey& held : keeper->timelines.at(first.pg)) {
      if (held.dropped || !held.manifest.has_value()) continue;
      const quorum::Manifest& manifest = *held.manifest;
      entries.push_back({manifest.name, held.timeline, manifest.page_size, manifest.pages_per_pg,
                         manifest.retention, first});
    }
  }
  return entries;
}

// The name is free, and was not taken from this very timeline.
bool MayTake(const std::map<std::string, std::string>& values, const std::string& key,
             TimelineId timeline) {
  if (!values.contains(key) || values.at(key).empty()) return true;
  v1::NameValue name;
  return name.ParseFromString(values.at(key)) && name.freed() != 0 &&
         TimelineId(name.timeline()) != timeline;
}

}  // namespace

bool RegisterRemains::IsDropped(TimelineId timeline) const {
  const auto record = values.find(compute::DropKey(timeline));
  return record != values.end() && !record->second.empty() &&
         std::ranges::count(volumes, timeline, &compute::VolumeEntry::timeline) == 0;
}

absl::StatusOr<RegisterRemains> RegistersOf(const Survey& survey,
                                            const compute::ClusterHealth& health,
                                            const std::map<PgId, PgRemains>& pgs,
                                            const std::optional<Plan>& unfinished) {
  RegisterRemains registers;
  registers.values = NewestValues(survey, health, unfinished);
  std::string& healing = registers.values[compute::kHealingKey];
  healing = absl::StrCat(NextHealing(survey, health, healing));
  for (const auto& [id, pg] : pgs) {
    for (compute::VolumeEntry& entry : ManifestedIn(pg)) {
      const std::string key = compute::NameKey(entry.name);
      if (unfinished.has_value() || AcceptorsOf(key, health).CanRead()) continue;
      if (registers.IsDropped(entry.timeline) || !MayTake(registers.values, key, entry.timeline))
        continue;
      entry.policy.is_protected = true;  // only the lost register knew whether it was
      registers.values[key] = compute::EncodeEntry(entry);
      registers.given_back.insert(entry.name);
    }
  }
  // Also for a register that no survivor has seen.
  registers.proven = compute::AcceptorsLeft(health) >=
                     compute::RegisterReadQuorum(compute::RegisterCopies(health.founders));
  for (const auto& [key, value] : registers.values) {
    const Acceptors acceptors = AcceptorsOf(key, health);
    registers.writable = registers.writable && acceptors.CanWrite();
    if (!key.starts_with(compute::kNamePrefix)) continue;
    ASSIGN_OR_RETURN(auto entry,
                     compute::DecodeName(key.substr(sizeof compute::kNamePrefix - 1), value));
    if (entry.has_value()) registers.volumes.push_back(*std::move(entry));
  }
  return registers;
}

}  // namespace hexad::control
