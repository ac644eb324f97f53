#include "control/recovery/plan.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "control/recovery/pg_remains.h"
#include "control/recovery/register_remains.h"
#include "control/recovery/whole_log.h"
#include "quorum/base/check.h"
#include "quorum/base/prng.h"

namespace hexad::launcher::recovery {
namespace {

using AllRemains = std::map<PgId, PgRemains>;

std::vector<PlannedNode> PlanNodes(const Survey& survey) {
  std::vector<PlannedNode> nodes;
  for (const SurveyedNode& node : survey.nodes) {
    PlannedNode planned{node.node, node.az, DiskState::kLost, Incarnation(), node.founder};
    if (node.report.has_value()) {
      const bool holds = !node.report->segments.empty() || !node.registers.empty();
      planned.state = holds ? DiskState::kSurvives : DiskState::kEmpty;
      planned.disk = node.report->incarnation;
    }
    nodes.push_back(std::move(planned));
  }
  return nodes;
}

absl::StatusOr<PlannedPg> PlanPg(const PgRemains& remains, const Survey& survey) {
  const quorum::Membership& old = remains.membership;
  if (old.epoch.value() > UINT32_MAX - 2 * kEpochJump) {
    return absl::OutOfRangeError(
        absl::StrCat("PG ", absl::Hex(old.pg.value()), " has used up its membership epochs"));
  }
  PlannedPg pg{old.pg,    MembershipEpoch(old.epoch.value() + kEpochJump),
               old.write, remains.shape,
               {},        remains.proven};
  for (size_t i = 0; i < remains.keepers.size(); ++i) {
    const SurveyedNode* keeper = remains.keepers[i];
    const NodeId& node = keeper != nullptr ? keeper->node : old.members[i].node;
    if (std::ranges::count(survey.nodes, node, &SurveyedNode::node) == 0) {
      return absl::FailedPreconditionError(absl::StrCat("PG ", absl::Hex(old.pg.value()),
                                                        " has a place on node ", node.value(),
                                                        ", which this cluster does not list"));
    }
    pg.places.push_back({node, keeper != nullptr});
  }
  return pg;
}

struct Geometry {
  std::vector<PgId> pgs;
  Lsn retained_from;
};

Geometry GeometryOf(const compute::VolumeEntry& entry, const AllRemains& remains) {
  Geometry geometry{{entry.first_pg.pg}, Lsn::None()};
  const auto first = remains.find(entry.first_pg.pg);
  if (first == remains.end()) return geometry;
  const quorum::Manifest* newest = nullptr;
  for (const Copy& copy : first->second.CopiesOf(entry.timeline)) {
    if (!copy.held->manifest.has_value()) continue;
    const quorum::Manifest& manifest = *copy.held->manifest;
    geometry.retained_from = std::max(geometry.retained_from, manifest.retained_from);
    if (newest == nullptr || manifest.IsNewerThan(*newest)) newest = &manifest;
  }
  if (newest == nullptr) return geometry;
  geometry.pgs.clear();
  for (const quorum::Membership& pg : newest->pgs) geometry.pgs.push_back(pg.pg);
  return geometry;
}

// The volume wrote to a PG that the surviving manifests do not list yet.
bool GrewUnheard(const PlannedVolume& volume, const AllRemains& remains) {
  return std::ranges::any_of(remains, [&](const auto& pg) {
    return std::ranges::count(volume.pgs, pg.first) == 0 &&
           std::ranges::any_of(pg.second.CopiesOf(volume.timeline),
                               [](const Copy& copy) { return !copy.held->scl.IsNone(); });
  });
}

absl::StatusOr<PlannedVolume> PlanVolume(const compute::VolumeEntry& entry,
                                         const AllRemains& remains, const Survey& survey) {
  const Geometry geometry = GeometryOf(entry, remains);
  PlannedVolume volume{.name = entry.name, .timeline = entry.timeline, .pgs = geometry.pgs};
  if (survey.writer_vdl.contains(entry.timeline)) {
    volume.writer_vdl = survey.writer_vdl.at(entry.timeline);
  }
  std::vector<PgCopies> pgs;
  for (size_t i = 0; i < volume.pgs.size(); ++i) {
    const auto pg = remains.find(volume.pgs[i]);
    pgs.push_back(pg == remains.end()
                      ? PgCopies{}
                      : PgCopies{pg->second.CopiesOf(entry.timeline), pg->second.proven});
    if (pgs.back().copies.empty() && volume.why_gone.empty()) {
      volume.why_gone = absl::StrCat("PG ", i, " has no disk left");
    }
  }
  volume.heard = HighestHeard(pgs);
  if (volume.why_gone.empty() && !std::ranges::all_of(pgs, &PgCopies::proven)) {
    const auto log = FindWholeLog(pgs, geometry.retained_from, survey.read_records);
    if (!log.ok()) return log.status();
    volume.fate = log->must_cut || GrewUnheard(volume, remains) ? Fate::kCut : Fate::kMayLack;
    volume.commit = log->commit;
    volume.unchecked_below = log->unchecked_below;
    volume.why_gone = log->unusable;
    if (volume.fate == Fate::kCut && volume.commit.lsn.IsNone() && volume.why_gone.empty()) {
      volume.why_gone = "no commit is whole in every PG";
    }
  }
  if (!volume.why_gone.empty()) volume.fate = Fate::kGone;
  return volume;
}

bool LacksWriteQuorum(const PlannedVolume& volume, const AllRemains& remains) {
  return std::ranges::any_of(volume.pgs, [&](PgId id) {
    const auto pg = remains.find(id);
    return pg == remains.end() || !pg->second.membership.Quorums().CanWrite(pg->second.left);
  });
}

void AddVanished(const std::vector<std::string>& expected, Plan& plan) {
  for (const std::string& name : expected) {
    if (plan.registers.contains(kNameRegisters + name)) continue;
    plan.volumes.push_back(
        {.name = name, .timeline = {}, .fate = Fate::kGone, .why_gone = "no disk is left of it"});
  }
}

void KeepVerdict(const PlannedVolume& old, Plan& plan) {
  const auto now = std::ranges::find(plan.volumes, old.name, &PlannedVolume::name);
  if (now == plan.volumes.end()) {
    if (old.fate == Fate::kGone) plan.volumes.push_back(old);  // its name is free already
    return;
  }
  if (now->fate == Fate::kGone) return;
  const bool is_renamed = old.fate == Fate::kCut && now->timeline == old.clone;
  const bool lower = old.fate == now->fate && old.commit.lsn < now->commit.lsn;
  if (is_renamed) {
    *now = old;
  } else if (old.timeline == now->timeline && (old.fate > now->fate || lower)) {
    *now = old;
    now->clone = TimelineId();
  }
}

void KeepVerdicts(const Plan& unfinished, Plan& plan) {
  plan.from = unfinished.from;
  plan.from.push_back(unfinished.to);
  plan.quorum_lost = true;
  plan.registers_proven = plan.registers_proven && unfinished.registers_proven;
  for (PlannedPg& pg : plan.pgs) {
    const PlannedPg* old = unfinished.FindPg(pg.pg);
    pg.proven = pg.proven && (old == nullptr || old->proven);
  }
  for (const PlannedVolume& old : unfinished.volumes) KeepVerdict(old, plan);
}

uint64_t DrawId(Prng& prng) { return std::max<uint64_t>(prng.Next(), 1); }

}  // namespace

std::vector<NodeId> PlannedPg::Keepers() const {
  std::vector<NodeId> keepers;
  for (const Place& place : places) {
    if (place.keeps) keepers.push_back(place.node);
  }
  return keepers;
}

bool Plan::IsUnsafe() const {
  return !registers_proven || std::ranges::any_of(volumes, [](const PlannedVolume& volume) {
    return volume.fate != Fate::kWhole;
  });
}

const PlannedPg* Plan::FindPg(PgId pg) const {
  const auto found = std::ranges::find(pgs, pg, &PlannedPg::pg);
  return found == pgs.end() ? nullptr : &*found;
}

quorum::Membership Plan::MembershipOf(const PlannedPg& pg) const {
  quorum::Membership membership{pg.pg, pg.epoch, pg.write, {}};
  for (const PlannedPg::Place& place : pg.places) {
    const auto node = std::ranges::find(nodes, place.node, &PlannedNode::node);
    INVARIANT(node != nodes.end() && node->disk != Incarnation());
    membership.members.push_back({node->node, node->az, node->disk});
  }
  return membership;
}

std::vector<quorum::RosterNode> Plan::Roster() const {
  std::vector<quorum::RosterNode> roster;
  for (const PlannedNode& node : nodes) {
    INVARIANT(node.disk != Incarnation());
    if (node.founder) roster.push_back({node.node, node.az, node.disk});
  }
  return roster;
}

absl::StatusOr<Plan> MakePlan(const Survey& survey, ClusterId cluster, uint64_t seed,
                              const std::optional<Plan>& unfinished) {
  Prng prng(seed);
  Plan plan;
  plan.from = {cluster};
  plan.to = ClusterId(DrawId(prng));
  plan.nodes = PlanNodes(survey);
  const AllRemains remains =
      RemainsOf(survey, unfinished.has_value() ? Unmade::kAwaitsFill : Unmade::kMissedCreation);
  for (const auto& [id, left] : remains) {
    if (left.CountKeepers() == 0) continue;
    auto pg = PlanPg(left, survey);
    if (!pg.ok()) return pg.status();
    plan.pgs.push_back(*std::move(pg));
  }
  auto registers =
      RegistersOf(survey, remains, unfinished.has_value() ? &unfinished->registers : nullptr);
  if (!registers.ok()) return registers.status();
  plan.registers = std::move(registers->values);
  plan.registers_proven = registers->proven;
  plan.quorum_lost = !registers->writable;
  for (const compute::VolumeEntry& entry : registers->volumes) {
    auto volume = PlanVolume(entry, remains, survey);
    if (!volume.ok()) return volume.status();
    volume->name_given_back = registers->given_back.contains(entry.name);
    plan.quorum_lost = plan.quorum_lost || LacksWriteQuorum(*volume, remains);
    plan.volumes.push_back(*std::move(volume));
  }
  if (!plan.registers_proven) AddVanished(survey.expected, plan);
  if (unfinished.has_value()) KeepVerdicts(*unfinished, plan);
  std::ranges::sort(plan.volumes, {}, &PlannedVolume::name);
  for (PlannedVolume& volume : plan.volumes) {
    if (volume.fate != Fate::kCut || volume.clone != TimelineId()) continue;
    volume.clone = TimelineId(DrawId(prng));
  }
  return plan;
}

bool IsWorse(const Plan& next, const Plan& agreed) {
  if (next.nodes != agreed.nodes || (next.IsUnsafe() && !agreed.IsUnsafe())) return true;
  return std::ranges::any_of(next.volumes, [&](const PlannedVolume& volume) {
    const auto was = std::ranges::find(agreed.volumes, volume.timeline, &PlannedVolume::timeline);
    if (was == agreed.volumes.end()) return volume.fate != Fate::kWhole;
    if (volume.fate == Fate::kWhole || was->fate == Fate::kGone) return false;
    return volume.fate == Fate::kGone || was->fate == Fate::kWhole ||
           volume.commit.lsn < was->commit.lsn;
  });
}

}  // namespace hexad::launcher::recovery
