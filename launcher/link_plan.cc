#include "launcher/link_plan.h"

#include <algorithm>
#include <cerrno>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/status/placement.h"
#include "launcher/look.h"
#include "launcher/targets.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/value_syntax.h"

namespace hexad::launcher {
namespace {

absl::Status CheckRelayed(const Launcher& launcher) {
  RETURN_IF_ERROR(CheckTakesFaults(launcher.dir()));
  if (launcher.StateOf(kRelay) != ProcessState::kDown) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kNotFound,
      {"the cluster is down: there is no link to hurt", "", process::Command({"up"})});
}

// The computes, replicas and database servers of the zone that `target` names, if it names one.
ProcessNames WritersIn(const ClusterRecord& record, const std::string& target) {
  ProcessNames writers = SqlReplicasIn(record, target);
  for (const std::string& compute : ComputesIn(record, target)) {
    writers.push_back(compute);
    writers.push_back(ServersIn(record.FindCompute(compute)->az));
  }
  return writers;
}

absl::StatusOr<ProcessNames> ResolveEndpoint(const ClusterDir& dir, const std::string& target) {
  const std::string endpoint = EndpointOf(dir, target);
  if (std::ranges::count(LinkEndpoints(dir.record()), endpoint) != 0) return ProcessNames{endpoint};
  if (std::ranges::count(MountNames(dir), target) != 0) {
    return process::WrongUsage(
        {target + " has no links", "its mount is not running", process::Command({"status"})});
  }
  return ResolveTarget(dir.record(), target);
}

// Of a small commit or its ack.
uint64_t MeanDelay(const faults::LinkRule& rule) {
  constexpr uint64_t kMessageBytes = 200;
  const uint64_t sending_us =
      rule.bytes_per_s == 0 ? 0 : kMessageBytes * 1'000'000 / rule.bytes_per_s;
  return rule.delay_us + rule.jitter_us / 2 + sending_us;
}

bool Linked(const ClusterRecord& record, const std::string& a, const std::string& b) {
  const bool computes = record.FindCompute(a) && record.FindCompute(b);
  return a != b && (computes || record.FindNode(a) != nullptr || record.FindNode(b) != nullptr);
}

// Each writer counts the nodes that it cannot reach as lost.
std::vector<control::VolumeCost> CostsForWriters(const ClusterDir& dir,
                                                 const control::ClusterStatus& cluster,
                                                 const faults::LinkRules& rules) {
  std::vector<control::VolumeCost> costs;
  for (const control::VolumePicture& volume : cluster.volumes) {
    if (volume.writer.empty()) continue;
    const std::string endpoint = EndpointOf(dir, volume.writer);
    const ProcessNames was = CutOffFrom(dir.record(), cluster.faults.links, endpoint);
    const ProcessNames is = CutOffFrom(dir.record(), rules, endpoint);
    if (was == is) continue;
    costs.push_back({control::SlackOf(volume, cluster, {was.begin(), was.end()}),
                     control::SlackOf(volume, cluster, {is.begin(), is.end()})});
    if (costs.back().after.can_write) continue;
    control::ClusterStatus after = cluster;
    after.faults.links = rules;
    for (const control::Standby& standby : control::PlacementOf(volume, cluster).standbys) {
      if (standby.ready && control::ReachesQuorum(standby, volume, after, {}))
        costs.back().failover_zone = standby.zone;
    }
  }
  return costs;
}

void AddCosts(Launcher& launcher, process::Millis catch_up, LinkPlan& plan) {
  const ClusterDir& dir = launcher.dir();
  const auto is_safe = [&](const control::ClusterStatus& seen) {
    return !Costs{CostsForWriters(dir, seen, plan.rules)}.BreakAPromise();
  };
  const control::ClusterStatus cluster = LookUntil(launcher, is_safe, catch_up);
  plan.costs.volumes = CostsForWriters(dir, cluster, plan.rules);
  for (const control::VolumeCost& cost : plan.costs.volumes) {
    const std::string& writer =
        std::ranges::find(cluster.volumes, cost.after.volume, &control::VolumePicture::name)
            ->writer;
    plan.remarks.push_back(absl::StrCat(
        writer, " writes to volume ", cost.after.volume, " and will not reach ",
        absl::StrJoin(CutOffFrom(dir.record(), plan.rules, EndpointOf(dir, writer)), ", ")));
  }
  if (!plan.costs.volumes.empty()) {
    plan.costs.known = control::CheckVolumesKnown(cluster);
  } else {
    plan.remarks.emplace_back("no writer loses a node by it; gossip takes other ways round");
  }
}

void PlanSlowLinks(const ClusterRecord& record, const SlowRequest& request, LinkPlan& plan) {
  for (const std::string& target : plan.fault.processes) {
    for (const std::string& other : LinkEndpoints(record)) {
      if (!Linked(record, target, other)) continue;
      for (const faults::Direction& way : {faults::Direction(target, other), {other, target}}) {
        faults::LinkRule rule = plan.rules.Of(way.first, way.second);
        rule.delay_us = request.net_us.value_or(rule.delay_us);
        rule.jitter_us = request.jitter_us.value_or(rule.jitter_us);
        rule.bytes_per_s = request.bytes_per_s.value_or(rule.bytes_per_s);
        plan.rules.Set(way, rule);
      }
    }
    const auto add_step = [&](const auto&... words) {
      plan.steps.push_back(absl::StrCat("slow ", target, ": ", words...));
    };
    if (request.net_us) {
      add_step("everything to and from it takes ", Milliseconds(*request.net_us), " longer");
    }
    if (request.jitter_us) add_step("its delay varies by ", Milliseconds(*request.jitter_us));
    if (request.bytes_per_s == uint64_t{0}) {
      add_step("its bandwidth is unlimited");
    } else if (request.bytes_per_s) {
      add_step("each of its links carries ", *request.bytes_per_s / 1'000, " kB/s each way");
    }
  }
}

DiskFault PresentFaultOf(const ClusterDir& dir, const std::string& node) {
  const std::vector<DiskFault> disks = FaultsOf(dir).disks;
  const auto found = std::ranges::find(disks, node, &DiskFault::node);
  return found == disks.end() ? DiskFault{.node = node} : *found;
}

absl::Status PlanDiskDelay(const ClusterDir& dir, uint64_t delay_us, LinkPlan& plan) {
  for (const std::string& target : plan.fault.processes) {
    if (std::ranges::count(WritersIn(dir.record(), plan.fault.target), target) != 0) continue;
    if (dir.record().FindNode(target) == nullptr) {
      return process::WrongUsage({target + " has no disk", "only storage nodes keep anything", ""});
    }
    plan.disks.push_back(PresentFaultOf(dir, target));
    plan.disks.back().sync_delay_us = delay_us;
    plan.steps.push_back(
        absl::StrCat("slow ", target, ": every fsync takes ", Milliseconds(delay_us), " longer"));
  }
  return absl::OkStatus();
}

ProcessNames AllEndpointsBut(const ClusterRecord& record, const ProcessNames& side) {
  ProcessNames others = LinkEndpoints(record);
  std::erase_if(others,
                [&](const std::string& name) { return std::ranges::count(side, name) != 0; });
  return others;
}

void AddPace(Launcher& launcher, LinkPlan& plan) {
  const control::ClusterStatus cluster = CollectStatus(launcher);
  FaultsInForce faults{.links = plan.rules, .disks = cluster.faults.disks};
  for (const DiskFault& disk : plan.disks) {
    std::erase_if(faults.disks, [&](const DiskFault& old) { return old.node == disk.node; });
    faults.disks.push_back(disk);
  }
  for (const control::VolumePicture& volume : cluster.volumes) {
    const Pace pace = PaceOf(volume, cluster, faults);
    if (!plan.pace || pace.waits_us > plan.pace->waits_us) plan.pace = pace;
  }
}

}  // namespace

absl::StatusOr<ProcessNames> ResolveEndpoints(const ClusterDir& dir, const std::string& targets) {
  ProcessNames all;
  for (const std::string& one : process::SplitList(targets)) {
    ASSIGN_OR_RETURN(auto names, ResolveEndpoint(dir, one));
    for (const std::string& writer : WritersIn(dir.record(), one)) names.push_back(writer);
    for (const std::string& name : names) {
      if (std::ranges::find(all, name) == all.end()) all.push_back(name);
    }
  }
  return all;
}

ProcessNames CutOffFrom(const ClusterRecord& record, const faults::LinkRules& rules,
                        const std::string& process) {
  ProcessNames cut;
  for (const NodeRecord& node : record.nodes) {
    if (rules.Of(process, node.id).cut || rules.Of(node.id, process).cut) cut.push_back(node.id);
  }
  return cut;
}

Pace PaceOf(const control::VolumePicture& volume, const control::ClusterStatus& cluster,
            const FaultsInForce& faults) {
  const std::string writer = volume.writer.empty() ? kCompute : volume.writer;
  const control::VolumeSlack slack = control::SlackOf(volume, cluster);
  Pace pace{.of = slack.of};
  std::vector<uint64_t> delays;
  for (const control::NodePicture& node : cluster.nodes) {
    if (node.state != control::NodeState::kUp) continue;
    if (faults.links.Of(writer, node.id).cut || faults.links.Of(node.id, writer).cut) continue;
    uint64_t delay =
        MeanDelay(faults.links.Of(writer, node.id)) + MeanDelay(faults.links.Of(node.id, writer));
    const auto disk = std::ranges::find(faults.disks, node.id, &DiskFault::node);
    if (disk != faults.disks.end()) delay += disk->sync_delay_us;
    delays.push_back(delay);
    if (delay == 0) ++pace.fast;
  }
  std::ranges::sort(delays);
  const auto last = static_cast<size_t>(std::max(slack.write_need, 1)) - 1;
  if (last < delays.size()) pace.waits_us = delays[last];
  return pace;
}

absl::StatusOr<LinkPlan> PlanCut(Launcher& launcher, const CutRequest& request,
                                 process::Millis catch_up) {
  RETURN_IF_ERROR(CheckRelayed(launcher));
  const ClusterRecord& record = launcher.record();
  ASSIGN_OR_RETURN(const auto side_a, ResolveEndpoints(launcher.dir(), request.a));
  ASSIGN_OR_RETURN(const auto side_b, request.b.empty()
                                          ? AllEndpointsBut(record, side_a)
                                          : ResolveEndpoints(launcher.dir(), request.b));
  const faults::LinkRules before = FaultsOf(launcher.dir()).links;
  LinkPlan plan{.command = {"cut", request.a},
                .fault = {.what = "cut",
                          .target = request.a,
                          .processes = side_a,
                          .from = side_b,
                          .one_way = request.one_way},
                .rules = before};
  if (!request.b.empty()) plan.command.push_back(request.b);
  if (request.one_way) plan.command.emplace_back("--one-way");
  const char* arrow = request.one_way ? " -> " : " <-> ";
  for (const std::string& from : side_a) {
    for (const std::string& to : side_b) {
      if (!Linked(record, from, to)) continue;
      faults::LinkRule rule = before.Of(from, to);
      rule.cut = true;
      plan.rules.Set({from, to}, rule);
      rule = before.Of(to, from);
      rule.cut = true;
      if (!request.one_way) plan.rules.Set({to, from}, rule);
      if (request.b.empty()) continue;
      plan.steps.push_back(absl::StrCat("cut ", from, arrow, to));
    }
    if (request.b.empty())
      plan.steps.push_back(absl::StrCat("cut ", from, arrow, "all outside ", request.a));
  }
  if (plan.steps.empty()) {
    return process::WrongUsage(
        {absl::StrCat("there is no link between ", request.a, " and ", request.b),
         "links lead from every process to the nodes, and between computes", ""});
  }
  AddCosts(launcher, catch_up, plan);
  return plan;
}

absl::StatusOr<LinkPlan> PlanSlow(Launcher& launcher, const SlowRequest& request) {
  RETURN_IF_ERROR(CheckRelayed(launcher));
  if (!request.disk_us && !request.net_us && !request.jitter_us && !request.bytes_per_s) {
    return process::WrongUsage(
        {"slow what?", "",
         absl::StrCat(process::Command({"slow", request.target, "--disk", "50ms"}),
                      ", or --net 20ms, --jitter 5ms, --bandwidth 1MB/s")});
  }
  ASSIGN_OR_RETURN(const auto targets, ResolveEndpoints(launcher.dir(), request.target));
  LinkPlan plan{.command = {"slow", request.target},
                .fault = {.what = "slow",
                          .target = request.target,
                          .processes = targets,
                          .disk_us = request.disk_us.value_or(0),
                          .net_us = request.net_us.value_or(0),
                          .jitter_us = request.jitter_us.value_or(0),
                          .bytes_per_s = request.bytes_per_s.value_or(0)},
                .rules = FaultsOf(launcher.dir()).links};
  PlanSlowLinks(launcher.record(), request, plan);
  if (request.disk_us) {
    RETURN_IF_ERROR(PlanDiskDelay(launcher.dir(), *request.disk_us, plan));
  }
  AddPace(launcher, plan);
  return plan;
}

absl::StatusOr<LinkPlan> PlanDiskFault(Launcher& launcher, const std::string& what,
                                       const std::string& target, process::Millis catch_up) {
  RETURN_IF_ERROR(CheckRelayed(launcher));
  ASSIGN_OR_RETURN(const auto nodes, ResolveNodes(launcher.dir(), target));
  const bool is_full = what == kDiskFull;
  LinkPlan plan{.command = {"disk", is_full ? "full" : "fail", target},
                .fault = {.what = what, .target = target, .processes = nodes},
                .rules = FaultsOf(launcher.dir()).links,
                .costs = CostsOfLosing(launcher, nodes, catch_up)};
  for (const std::string& node : nodes) {
    DiskFault& disk = plan.disks.emplace_back(PresentFaultOf(launcher.dir(), node));
    (is_full ? disk.full : disk.failing) = true;
    plan.steps.push_back(is_full ? "fill " + node + "'s disk: every write fails with ENOSPC"
                                 : "break " + node +
                                       "'s disk: its next fsync fails with EIO, and it stops");
  }
  return plan;
}

absl::Status Execute(Launcher& launcher, const LinkPlan& plan) {
  for (const DiskFault& disk : plan.disks) {
    ASSIGN_OR_RETURN(auto block, FaultsOfProcess(launcher.dir(), disk.node));
    block->sync_delay_us = disk.sync_delay_us;
    block->disk_full = disk.full ? 1 : 0;
    block->sync_error = disk.failing ? EIO : 0;
  }
  if (plan.rules.rules != FaultsOf(launcher.dir()).links.rules) {
    RETURN_IF_ERROR(SetLinkRules(launcher, plan.rules));
  }
  for (const std::string& step : plan.steps) launcher.options().say(step);
  return absl::OkStatus();
}

}  // namespace hexad::launcher
