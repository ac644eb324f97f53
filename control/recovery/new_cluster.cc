#include "control/recovery/new_cluster.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "compute/host/volume_names.h"
#include "compute/io/register_client.h"
#include "compute/repair/catalog.h"
#include "compute/repair/give_orders.h"
#include "compute/repair/repair_registers.h"
#include "proto/repair_codec.h"

namespace hexad::control {
namespace {

using RegisterValues = std::map<std::string, std::string>;

// An older program may have begun this plan, and given other values as proposer 1.
constexpr uint64_t kFirstProposer = 2;
constexpr size_t kOrdersAtOnce = 256;

absl::Status GiveAll(compute::NodeCalls& calls, const compute::AddressedOrders& orders) {
  absl::Status all;
  for (const absl::Status& one : compute::GiveOrders(calls, orders, kNodeTimeout)) all.Update(one);
  return all;
}

absl::StatusOr<RegisterValues> FirstValues(const Plan& plan) {
  RegisterValues values = plan.registers;
  for (const PlannedPg& pg : plan.pgs) {
    values[compute::MembersKey(pg.pg)] = proto::EncodeMembership(plan.MembershipOf(pg));
  }
  for (const PlannedVolume& volume : plan.volumes) {
    if (volume.fate < Fate::kCut || volume.timeline == TimelineId()) continue;
    std::string& value = values[compute::NameKey(volume.name)];
    auto name = RecoveredName(plan, volume, value);
    if (!name.ok()) return name.status();
    value = *std::move(name);
    // With the record of an abandoned drop, losing its name would delete the timeline.
    values[compute::DropKey(volume.timeline)].clear();
  }
  return values;
}

// A register that has a higher ballot was decided in the new cluster, and keeps its value.
absl::Status GiveRegisters(compute::NodeCalls& calls, const NodeId& voter,
                           const RegisterValues& values, uint32_t forgotten) {
  quorum::RaiseFloor floor{
      .cluster = calls.cluster(), .voters = {}, .floors = {.forgotten = forgotten}};
  const auto healing = values.find(compute::kHealingKey);
  if (healing != values.end() && !absl::SimpleAtoi(healing->second, &floor.healing)) {
    return absl::DataLossError("the plan's ballot floor is not a number: " + healing->second);
  }
  if (absl::Status raised = GiveAll(calls, {{voter, floor}}); !raised.ok()) return raised;
  const quorum::Ballot ballot{quorum::BallotFloor(floor.healing).number, kFirstProposer};
  for (const auto& entry : values) {
    const auto vote = AwaitCall<compute::RegisterVote>(calls, voter, [&](auto done) {
      calls.Vote(voter, {entry.first, ballot, entry.second}, kNodeTimeout, std::move(done));
    });
    if (!vote.ok()) return vote.status();
  }
  return absl::OkStatus();
}

absl::Status StageDisks(RecoveryHost& host, const Plan& plan, const DiskReports& reports) {
  const auto values = FirstValues(plan);
  if (!values.ok()) return values.status();
  // A disk that gets a seat again may still store what the others have forgotten.
  quorum::RegisterFloors floors;
  for (const auto& [node, report] : reports) floors.Raise(report.floors);
  for (const auto& [node, report] : reports) {
    const ClusterId staging = report.cluster == plan.to ? plan.to : StagingId(plan.to, node);
    const auto calls = host.Connect(staging, plan.Roster());
    compute::DiskOrder move = quorum::Reform{report.cluster, staging, plan.Roster()};
    if (report.cluster == ClusterId()) move = compute::JoinCluster{staging, plan.Roster()};
    absl::Status staged = GiveAll(*calls, {{node, move}});
    // A repairer may have moved a vote since its disk entered the new cluster.
    const bool votes = plan.FindNode(node)->founder && (staging != plan.to || report.votes);
    if (staged.ok() && votes) staged = GiveRegisters(*calls, node, *values, floors.forgotten);
    if (!staged.ok()) return staged;
  }
  return absl::OkStatus();
}

// The next memberships to install. Stale segments come first, before a peer can pass them the
// membership without the order to rebuild.
compute::AddressedOrders PendingInstalls(const Plan& plan, const DiskReports& reports) {
  compute::AddressedOrders stale, others;
  for (const PlannedPg& pg : plan.pgs) {
    for (const PlannedPg::Place& place : pg.places) {
      if (plan.FindNode(place.node)->vacant) continue;
      const quorum::DiskReport& disk = reports.at(place.node);
      const quorum::SegmentReport* segment = FindSegment(disk, pg.pg);
      if (segment != nullptr && segment->membership.epoch >= pg.epoch) continue;
      quorum::InstallMembership order{disk.cluster, plan.MembershipOf(pg), pg.shape};
      if (!place.keeps) order.fill_from = static_cast<uint32_t>(pg.Keepers().size());
      (!place.keeps && segment != nullptr ? stale : others).emplace_back(place.node, order);
    }
  }
  return stale.empty() ? others : stale;
}

// Returns the reports that show all memberships as durable.
absl::StatusOr<DiskReports> InstallMemberships(RecoveryHost& host, const Plan& plan) {
  size_t pending = 0;
  for (Instant deadline;;) {
    auto reports = ReadPlannedDisks(host, plan);
    if (!reports.ok()) return reports;
    compute::AddressedOrders orders = PendingInstalls(plan, *reports);
    if (orders.empty()) return reports;
    const auto calls = host.Connect(plan.to, plan.Roster());
    if (std::exchange(pending, orders.size()) != orders.size()) {
      deadline = calls->port().Now() + kNodeTimeout;
    }
    orders.resize(std::min(orders.size(), kOrdersAtOnce));
    if (absl::Status given = GiveAll(*calls, orders); !given.ok()) return given;
    if (PauseBeforeRetry(*calls, deadline)) continue;
    return absl::DeadlineExceededError(orders.front().first.value() +
                                       " does not store its new memberships");
  }
}

// Needed only if a ballot came before the first values, which older programs allowed.
absl::Status DecideMemberships(RecoveryHost& host, const Plan& plan) {
  compute::RegisterClient registers(host.Connect(plan.to, plan.Roster()));
  for (const PlannedPg& pg : plan.pgs) {
    const auto advance = [&](const std::string& now) {
      const auto held = proto::DecodeMembership(now);
      return held.ok() && held->epoch >= pg.epoch ? now
                                                  : proto::EncodeMembership(plan.MembershipOf(pg));
    };
    const auto decided = registers.Change(compute::MembersKey(pg.pg), kNodeTimeout, advance);
    if (!decided.ok()) return decided.status();
  }
  return absl::OkStatus();
}

absl::Status MoveDisks(RecoveryHost& host, const Plan& plan, const DiskReports& disks) {
  if (absl::Status staged = StageDisks(host, plan, disks); !staged.ok()) return staged;
  const auto reports = InstallMemberships(host, plan);
  if (!reports.ok()) return reports.status();
  compute::AddressedOrders enter;
  for (const auto& [node, report] : *reports) {
    enter.emplace_back(node, quorum::Reform{report.cluster, plan.to, plan.Roster()});
  }
  const absl::Status entered = GiveAll(*host.Connect(plan.to, plan.Roster()), enter);
  return entered.ok() ? DecideMemberships(host, plan) : entered;
}

}  // namespace

absl::StatusOr<DiskReports> ReadPlannedDisks(RecoveryHost& host, const Plan& plan) {
  const Deployment deployment = host.Describe();
  std::vector<NodeId> nodes;
  for (const PlannedNode& node : plan.nodes) {
    if (node.vacant || node.disk == Incarnation()) continue;
    if (std::ranges::count(deployment.running, node.node) == 0) {
      return absl::UnavailableError(node.node.value() + " is down");
    }
    nodes.push_back(node.node);
  }
  DiskReports reports = ReadReports(*host.Connect(plan.to, deployment.roster), nodes);
  for (const NodeId& node : nodes) {
    if (!reports.contains(node)) return absl::UnavailableError(node.value() + " does not respond");
    const quorum::DiskReport& report = reports.at(node);
    const PlannedNode& planned = *plan.FindNode(node);
    if (report.incarnation != planned.disk || !plan.Covers(node, report.cluster)) {
      return absl::FailedPreconditionError(node.value() + " has another disk now");
    }
    // A new cluster id would end the quarantine.
    if (report.quarantined && !planned.IsSalvaged()) {
      return absl::FailedPreconditionError(node.value() + " is quarantined now");
    }
  }
  return reports;
}

// An order of a killed run may still arrive, and move a disk on to its next cluster id. That happens
// at most twice to each disk.
absl::Status FormNewCluster(RecoveryHost& host, const Plan& plan) {
  const auto cluster_of = [](const auto& disk) { return disk.second.cluster; };
  auto reports = ReadPlannedDisks(host, plan);
  while (reports.ok()) {
    absl::Status moved = MoveDisks(host, plan, *reports);
    if (!absl::IsFailedPrecondition(moved)) return moved;
    const DiskReports before = *std::exchange(reports, ReadPlannedDisks(host, plan));
    if (reports.ok() && std::ranges::equal(before, *reports, {}, cluster_of, cluster_of)) {
      return moved;
    }
  }
  return reports.status();
}

// A cut volume's name points to its clone from the start, so that nobody opens the old timeline.
absl::StatusOr<std::string> RecoveredName(const Plan& plan, const PlannedVolume& volume,
                                          const std::string& value) {
  auto decoded = compute::DecodeName(volume.name, value);
  if (!decoded.ok()) return decoded.status();
  if (!decoded->has_value()) return value;
  compute::VolumeEntry& entry = **decoded;
  if (entry.timeline != volume.timeline && entry.timeline != volume.clone) return value;
  if (volume.fate == Fate::kGone) {
    return compute::FreeName(value, volume.name, entry.timeline, plan.to.value());
  }
  const auto is_own_snapshot = [&entry](const auto& stored) {
    if (!stored.first.starts_with(compute::kNamePrefix)) return false;
    const auto other = compute::DecodeName(entry.name, stored.second).value_or(std::nullopt);
    return other && other->policy.snapshot && other->policy.snapshot->volume_id == entry.id();
  };
  // Without a stored id, they name it by the timeline that it is losing.
  if (std::ranges::any_of(plan.registers, is_own_snapshot)) entry.policy.id = entry.id();
  entry.timeline = volume.clone;
  return compute::EncodeEntry(entry);
}

}  // namespace hexad::control
