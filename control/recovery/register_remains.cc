#include "control/recovery/register_remains.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "compute/host/volume_names.h"
#include "compute/repair/repair_registers.h"
#include "proto/node.pb.h"
#include "quorum/base/checksum.h"

namespace hexad::launcher::recovery {
namespace {

std::vector<quorum::Voter> HealedVoters(const Survey& survey) {
  std::vector<quorum::Voter> healed;
  for (const SurveyedNode& node : survey.nodes) {
    if (node.report.has_value()) quorum::MergeVoters(healed, node.report->voters);
  }
  return healed;
}

// Its floor lies above every ballot and every floor that a survivor knows. A survivor may have met
// either one and missed the healing's number.
uint64_t NextHealing(const Survey& survey, const std::string& registered) {
  uint64_t last = 0;
  if (!absl::SimpleAtoi(registered, &last)) last = 0;
  for (const quorum::Voter& voter : HealedVoters(survey)) {
    last = std::max<uint64_t>(last, voter.healing);
  }
  for (const SurveyedNode& node : survey.nodes) {
    for (const auto& [key, state] : node.registers) {
      last = std::max(last, quorum::HealingOf(state.accepted));
    }
  }
  return last + 1;
}

std::set<NodeId> VotersLeft(const Survey& survey) {
  const std::vector<quorum::Voter> healed = HealedVoters(survey);
  std::set<NodeId> voters;
  for (const SurveyedNode& node : survey.nodes) {
    if (!node.report.has_value() || node.report->cluster == ClusterId()) continue;
    if (node.report->votes && !quorum::IsSuperseded(healed, node.node, node.report->incarnation)) {
      voters.insert(node.node);
    }
  }
  return voters;
}

struct Acceptors {
  size_t left = 0;
  size_t of = 1;
  bool CanWrite() const { return left > of / 2; }
  bool CanRead() const { return left >= of - of / 2; }
};

// The placement is that of compute/io/register_client.h.
Acceptors AcceptorsOf(const std::string& key, const std::vector<quorum::RosterNode>& founders,
                      const std::set<NodeId>& voters) {
  for (const int copies : {6, 3, 1}) {
    const auto members = quorum::PlaceSegments(Checksum(key), founders, copies);
    if (!members.ok()) continue;
    const auto votes = [&](const quorum::Member& member) { return voters.contains(member.node); };
    return {static_cast<size_t>(std::ranges::count_if(*members, votes)), members->size()};
  }
  return {};
}

std::map<std::string, std::string> NewestValues(const Survey& survey) {
  std::map<std::string, quorum::RegisterState> newest;
  std::map<std::string, std::string> values;
  for (const SurveyedNode& node : survey.nodes) {
    for (const auto& [key, state] : node.registers) {
      if (state.accepted > newest[key].accepted) newest[key] = state;
      if (!state.value.empty()) values.try_emplace(key);
    }
  }
  // An empty value counts as well, or the older one of another survivor would come back.
  for (auto& [key, value] : values) value = std::move(newest[key].value);
  return values;
}

// The volumes whose manifests the survivors hold.
std::vector<compute::VolumeEntry> ManifestedIn(const PgRemains& pg) {
  std::vector<compute::VolumeEntry> entries;
  quorum::Membership first{pg.membership.pg, MembershipEpoch(1), pg.membership.write,
                           pg.membership.members};
  first.members.resize(pg.membership.copies());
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
  if (!values.contains(key)) return true;
  v1::NameValue name;
  return name.ParseFromString(values.at(key)) && name.freed() != 0 &&
         TimelineId(name.timeline()) != timeline;
}

// A register's place depends on the founders' names and AZs, not on their disks.
std::vector<quorum::RosterNode> FoundersOf(const Survey& survey) {
  std::vector<quorum::RosterNode> founders;
  for (const SurveyedNode& node : survey.nodes) {
    if (node.founder) founders.push_back({node.node, node.az, Incarnation(1)});
  }
  return founders;
}

}  // namespace

absl::StatusOr<RegisterRemains> RegistersOf(const Survey& survey,
                                            const std::map<PgId, PgRemains>& pgs,
                                            const std::map<std::string, std::string>* planned) {
  const std::vector<quorum::RosterNode> founders = FoundersOf(survey);
  const std::set<NodeId> voters = VotersLeft(survey);
  RegisterRemains registers;
  registers.values = NewestValues(survey);
  if (planned != nullptr) {
    for (const auto& [key, value] : *planned) registers.values[key] = value;
  }
  std::string& healing = registers.values[compute::kHealingKey];
  healing = absl::StrCat(NextHealing(survey, healing));
  for (const auto& [id, pg] : pgs) {
    for (const compute::VolumeEntry& entry : ManifestedIn(pg)) {
      const std::string key = kNameRegisters + entry.name;
      if (AcceptorsOf(key, founders, voters).CanRead()) continue;
      if (!MayTake(registers.values, key, entry.timeline)) continue;
      registers.values[key] = compute::EncodeEntry(entry);
      registers.given_back.insert(entry.name);
    }
  }
  const auto count = [&](const std::string& key) {
    const Acceptors acceptors = AcceptorsOf(key, founders, voters);
    registers.writable = registers.writable && acceptors.CanWrite();
    registers.proven = registers.proven && acceptors.CanRead();
  };
  for (const auto& [key, value] : registers.values) {
    count(key);
    if (!key.starts_with(kNameRegisters)) continue;
    auto entry = compute::DecodeName(key.substr(sizeof kNameRegisters - 1), value);
    if (!entry.ok()) return entry.status();
    if (entry->has_value()) registers.volumes.push_back(**std::move(entry));
  }
  return registers;
}

}  // namespace hexad::launcher::recovery
