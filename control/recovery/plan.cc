#include "control/recovery/plan.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "compute/repair/catalog.h"
#include "compute/repair/core/seats.h"
#include "control/recovery/pg_remains.h"
#include "control/recovery/register_remains.h"
#include "control/recovery/whole_log.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"
#include "quorum/base/checksum.h"
#include "quorum/base/prng.h"

namespace hexad::control {
namespace {

using AllRemains = std::map<PgId, PgRemains>;

std::vector<PlannedNode> PlanNodes(const Survey& survey) {
  std::vector<PlannedNode> nodes;
  for (const SurveyedNode& node : survey.nodes) {
    PlannedNode planned{node.node, node.az, DiskState::kLost, Incarnation()};
    if (node.report.has_value()) {
      const bool holds = !node.report->segments.empty() || !node.registers.empty();
      planned.state = holds ? DiskState::kSurvives : DiskState::kEmpty;
      planned.disk = node.report->incarnation;
    }
    nodes.push_back(std::move(planned));
  }
  return nodes;
}

// The survivors may name a node that was removed from the cluster. It is lost, and will not start.
PlannedNode& FindOrAddNode(const NodeId& node, const AzId& az, Plan& plan) {
  const auto found = std::ranges::find(plan.nodes, node, &PlannedNode::node);
  if (found != plan.nodes.end()) return *found;
  return plan.nodes.emplace_back(PlannedNode{node, az, DiskState::kLost, Incarnation()});
}

// The present holders of the seats found the new cluster.
void PlanSeats(const compute::ClusterHealth& health, const std::optional<Plan>& unfinished,
               Plan& plan) {
  if (unfinished.has_value()) {
    for (const PlannedNode& node : unfinished->nodes) {
      if (node.founder) FindOrAddNode(node.node, node.az, plan).founder = true;
    }
    return;
  }
  for (const quorum::RosterNode& seat : health.founders) {
    NodeId holder = compute::HolderOf(health, seat.node).holder();
    // Two disks of one node may each have been given a seat.
    for (int n = 1; FindOrAddNode(holder, seat.az, plan).founder; ++n)
      holder = NodeId(absl::StrCat("vacant-", n));
    FindOrAddNode(holder, seat.az, plan).founder = true;
  }
}

bool HoldsUndroppedCopy(const PgRemains& pg, const RegisterRemains& registers) {
  const auto is_kept = [&](const quorum::TimelineSurvey& held) {
    return !held.dropped && !registers.IsDropped(held.timeline);
  };
  return std::ranges::any_of(pg.keepers, [&](const SurveyedNode* keeper) {
    return keeper != nullptr &&
           std::ranges::any_of(keeper->timelines.at(pg.health.membership.pg), is_kept);
  });
}

absl::Status AddPg(const PgRemains& remains, Plan& plan) {
  const quorum::Membership& old = remains.health.membership;
  if (old.epoch.value() > UINT32_MAX - 2 * kEpochJump) {
    return absl::OutOfRangeError(
        absl::StrCat("PG ", absl::Hex(old.pg.value()), " has used up its membership epochs"));
  }
  PlannedPg pg{old.pg,    MembershipEpoch(old.epoch.value() + kEpochJump),
               old.write, remains.health.shape,
               {},        remains.Proves(TimelineId())};
  for (size_t i = 0; i < remains.keepers.size(); ++i) {
    const SurveyedNode* keeper = remains.keepers[i];
    const NodeId& node = keeper != nullptr ? keeper->node : old.members[i].node;
    FindOrAddNode(node, old.members[i].az, plan);
    pg.places.push_back({node, keeper != nullptr});
  }
  plan.pgs.push_back(std::move(pg));
  return absl::OkStatus();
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

// A read quorum proves nothing if one of its disks went back in time unnoticed. That shows when the
// writer, or a survivor, knows of a durable LSN above every survivor's log.
bool LacksDurableLog(const PlannedVolume& volume, const std::vector<PgCopies>& pgs,
                     const WriterPositions& writers) {
  std::map<EpochId, Lsn> heard;
  std::map<PgId, Lsn> pg_ends;
  Lsn end;
  for (size_t i = 0; i < pgs.size(); ++i) {
    for (const Copy& copy : pgs[i].copies) {
      const quorum::Path& path = copy.held->begun.path;
      heard[path.epoch()] = std::max(heard[path.epoch()], copy.held->vdl_heard);
      Lsn& pg_end = pg_ends[volume.pgs[i]];
      pg_end = std::max({pg_end, copy.held->scl, path.fork_lsn()});
      end = std::max(end, pg_end);
    }
  }
  // A backtrack may have left the LSNs of an earlier epoch behind.
  INVARIANT(!heard.empty());
  if (heard.rbegin()->second > end) return true;
  const auto found = writers.find(volume.timeline);
  if (found == writers.end() || found->second.epoch < heard.rbegin()->first) return false;
  const WriterPosition& writer = found->second;
  return writer.vdl > end || std::ranges::any_of(writer.pgcls, [&](const auto& pgcl) {
           return pgcl.second <= writer.vdl && pgcl.second > pg_ends[pgcl.first];
         });
}

// The pages that such a record changes are unknown, so none of the clone's pages can be trusted.
bool InheritsLostLog(const PgRemains& pg, const Copy& clone) {
  return std::ranges::any_of(
      quorum::InheritedBy(clone.held->begun), [&](const quorum::Inherited& from) {
        std::vector<const quorum::TimelineSurvey*> ancestors;
        for (const SurveyedNode* keeper : pg.keepers) {
          if (keeper == nullptr || !keeper->timelines.contains(clone.membership->pg)) continue;
          for (const quorum::TimelineSurvey& held : keeper->timelines.at(clone.membership->pg)) {
            if (held.timeline == from.timeline()) ancestors.push_back(&held);
          }
        }
        return quorum::HaveLostLogOf(from, ancestors);
      });
}

// Also withdraws the proof of the plan's PGs that may lack records of the volume.
absl::StatusOr<PlannedVolume> PlanVolume(const compute::VolumeEntry& entry,
                                         const AllRemains& remains, const Survey& survey,
                                         Plan& plan) {
  const Geometry geometry = GeometryOf(entry, remains);
  PlannedVolume volume{.name = entry.name, .timeline = entry.timeline, .pgs = geometry.pgs};
  if (survey.writers.contains(entry.timeline)) {
    volume.writer_vdl = survey.writers.at(entry.timeline).vdl;
  }
  std::vector<PgCopies> pgs;
  for (size_t i = 0; i < volume.pgs.size(); ++i) {
    const auto pg = remains.find(volume.pgs[i]);
    pgs.push_back(pg == remains.end() ? PgCopies{}
                                      : PgCopies{pg->second.CopiesOf(entry.timeline),
                                                 pg->second.Proves(entry.timeline)});
    if (!volume.why_gone.empty()) continue;
    if (pgs.back().copies.empty()) {
      volume.why_gone = absl::StrCat("PG ", i, " has no disk left");
    } else if (InheritsLostLog(pg->second, pgs.back().copies.front())) {
      volume.why_gone =
          absl::StrCat("in PG ", i, ", it inherits log that is damaged on every disk");
    }
  }
  volume.heard = HighestHeard(pgs);
  const bool disproved = volume.why_gone.empty() && std::ranges::all_of(pgs, &PgCopies::proven) &&
                         LacksDurableLog(volume, pgs, survey.writers);
  for (size_t i = 0; i < pgs.size(); ++i) {
    if (pgs[i].proven && !disproved) continue;
    pgs[i].proven = false;
    const auto planned = std::ranges::find(plan.pgs, volume.pgs[i], &PlannedPg::pg);
    if (planned != plan.pgs.end()) planned->proven = false;
  }
  if (volume.why_gone.empty() && !std::ranges::all_of(pgs, &PgCopies::proven)) {
    auto log = FindWholeLog(pgs, geometry.retained_from, survey.read_records);
    if (absl::IsDataLoss(log.status())) {
      log = WholeLog{{}, false, {}, absl::StrCat("its log is damaged: ", log.status().message())};
    }
    if (!log.ok()) return log.status();
    // Other regions may have writes that it has lost. Only a new timeline tells its tables so.
    const bool cuts = log->must_cut || GrewUnheard(volume, remains) ||
                      (log->can_cut && plan.HasGlobalTables(volume.name));
    volume.fate = cuts ? Fate::kCut : Fate::kMayLack;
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
    return pg == remains.end() || !pg->second.HasWriteQuorum(volume.timeline);
  });
}

void AddVanished(const std::vector<std::string>& expected, Plan& plan) {
  for (const std::string& name : expected) {
    const auto value = plan.registers.find(compute::NameKey(name));
    if (value != plan.registers.end() && !value->second.empty()) continue;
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
  for (PlannedPg& pg : plan.pgs) {
    const PlannedPg* old = unfinished.FindPg(pg.pg);
    pg.proven = pg.proven && (old == nullptr || old->proven);
  }
  for (const PlannedVolume& old : unfinished.volumes) KeepVerdict(old, plan);
}

uint64_t DrawId(Prng& prng) { return std::max<uint64_t>(prng.Next(), 1); }

absl::StatusOr<Plan> PlanWithDisks(const Survey& survey, ClusterId cluster, uint64_t seed,
                                   const std::optional<Plan>& unfinished) {
  Prng prng(seed);
  Plan plan;
  plan.from = {cluster};
  plan.to = ClusterId(DrawId(prng));
  plan.nodes = PlanNodes(survey);
  const compute::ClusterHealth health = HealthOf(survey);
  PlanSeats(health, unfinished, plan);
  const AllRemains remains = RemainsOf(survey, health, unfinished);
  ASSIGN_OR_RETURN(auto registers, RegistersOf(survey, health, remains, unfinished));
  for (const auto& [id, left] : remains) {
    if (!HoldsUndroppedCopy(left, registers)) continue;
    RETURN_IF_ERROR(AddPg(left, plan));
  }
  plan.registers = std::move(registers.values);
  plan.registers_proven = unfinished.has_value() ? unfinished->registers_proven : registers.proven;
  plan.quorum_lost = !registers.writable;
  for (const compute::VolumeEntry& entry : registers.volumes) {
    ASSIGN_OR_RETURN(auto volume, PlanVolume(entry, remains, survey, plan));
    volume.name_given_back = registers.given_back.contains(entry.name);
    plan.quorum_lost = plan.quorum_lost || LacksWriteQuorum(volume, remains);
    plan.volumes.push_back(std::move(volume));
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

}  // namespace

std::vector<NodeId> PlannedPg::Keepers() const {
  std::vector<NodeId> keepers;
  for (const Place& place : places) {
    if (place.keeps) keepers.push_back(place.node);
  }
  return keepers;
}

bool Plan::IsUnsafe() const {
  return !registers_proven || std::ranges::any_of(nodes, &PlannedNode::IsSalvaged) ||
         std::ranges::any_of(
             volumes, [](const PlannedVolume& volume) { return volume.fate != Fate::kWhole; });
}

bool Plan::HasGlobalTables(const std::string& volume) const {
  const auto job = registers.find("job/replication/" + volume);
  return job != registers.end() && !job->second.empty();
}

ClusterId StagingId(ClusterId to, const NodeId& node) {
  Prng prng(to.value() ^ Checksum(node.value()));
  return ClusterId(DrawId(prng));
}

bool Plan::Covers(const NodeId& node, ClusterId cluster) const {
  const auto matches = [&](ClusterId id) {
    return cluster == id || cluster == StagingId(id, node);
  };
  return cluster == ClusterId() || matches(to) || std::ranges::any_of(from, matches);
}

const PlannedNode* Plan::FindNode(const NodeId& node) const {
  const auto found = std::ranges::find(nodes, node, &PlannedNode::node);
  return found == nodes.end() ? nullptr : &*found;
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
  Survey trusted = survey;
  std::vector<size_t> quarantined;
  for (size_t i = 0; i < survey.nodes.size(); ++i) {
    const SurveyedNode& node = survey.nodes[i];
    if (!node.report.has_value() || !node.report->quarantined) continue;
    trusted.nodes[i] = {node.node, node.az};
    quarantined.push_back(i);
  }
  auto plan = PlanWithDisks(trusted, cluster, seed, unfinished);
  if (plan.ok() && plan->IsUnsafe() && !quarantined.empty())
    plan = PlanWithDisks(survey, cluster, seed, unfinished);
  if (!plan.ok()) return plan;
  for (const size_t i : quarantined) plan->nodes[i].quarantined = true;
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

}  // namespace hexad::control
