#include "launcher/link_plan.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "control/base/explain.h"
#include "launcher/look.h"
#include "launcher/targets.h"

namespace hexad::launcher {
namespace {

absl::Status CheckRelayed(const Launcher& launcher) {
  if (absl::Status takes = CheckTakesFaults(launcher.dir()); !takes.ok()) return takes;
  if (launcher.StateOf(kRelay) != ProcessState::kDown) return absl::OkStatus();
  return control::Failed(
      absl::StatusCode::kNotFound,
      {"the cluster is down: there is no link to hurt", "", control::Command({"up"})});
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

absl::StatusOr<ProcessNames> ResolveEndpoints(const ClusterDir& dir, const std::string& target) {
  const std::string endpoint = EndpointOf(dir, target);
  if (std::ranges::count(LinkEndpoints(dir.record()), endpoint) != 0) return ProcessNames{endpoint};
  if (std::ranges::count(MountNames(dir), target) != 0) {
    return control::WrongUsage(
        {target + " has no links", "its mount is not running", control::Command({"status"})});
  }
  return ResolveTarget(dir.record(), target);
}

absl::StatusOr<ProcessNames> ResolveAll(const ClusterDir& dir, const std::string& by_comma) {
  ProcessNames all;
  for (const std::string& one : std::vector<std::string>(absl::StrSplit(by_comma, ','))) {
    auto names = ResolveEndpoints(dir, one);
    if (!names.ok()) return names.status();
    for (const std::string& writer : WritersIn(dir.record(), one)) names->push_back(writer);
    for (const std::string& name : *names) {
      if (std::ranges::find(all, name) == all.end()) all.push_back(name);
    }
  }
  return all;
}

bool Linked(const ClusterRecord& record, const std::string& a, const std::string& b) {
  const bool computes = record.FindCompute(a) && record.FindCompute(b);
  return a != b && (computes || record.FindNode(a) != nullptr || record.FindNode(b) != nullptr);
}

// Each writer counts the nodes that it cannot reach as lost.
std::vector<control::VolumeCost> CostsForWriters(const ClusterDir& dir,
                                                 const control::ClusterPicture& cluster,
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
  }
  return costs;
}

void AddCosts(Launcher& launcher, control::Millis catch_up, LinkPlan& plan) {
  const ClusterDir& dir = launcher.dir();
  const auto is_safe = [&](const control::ClusterPicture& seen) {
    return !Costs{CostsForWriters(dir, seen, plan.rules)}.BreakAPromise();
  };
  const control::ClusterPicture cluster = LookUntil(launcher, is_safe, catch_up);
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

void PlanNetDelay(const ClusterRecord& record, uint64_t delay_us, LinkPlan& plan) {
  for (const std::string& target : plan.hurt) {
    for (const std::string& other : LinkEndpoints(record)) {
      if (!Linked(record, target, other)) continue;
      for (const faults::Direction& way : {faults::Direction(target, other), {other, target}}) {
        faults::LinkRule rule = plan.rules.Of(way.first, way.second);
        rule.delay_us = delay_us;
        plan.rules.Set(way, rule);
      }
    }
    plan.steps.push_back(absl::StrCat("slow ", target, ": everything to and from it takes ",
                                      delay_us / 1000, " ms longer"));
  }
}

absl::Status PlanDiskDelay(const ClusterRecord& record, uint64_t delay_us, LinkPlan& plan) {
  for (const std::string& target : plan.hurt) {
    if (std::ranges::count(WritersIn(record, plan.command.back()), target) != 0) continue;
    if (record.FindNode(target) == nullptr) {
      return control::WrongUsage({target + " has no disk", "only storage nodes keep anything", ""});
    }
    plan.disks.push_back({.node = target, .sync_delay_us = delay_us});
    plan.steps.push_back(
        absl::StrCat("slow ", target, ": every fsync takes ", delay_us / 1000, " ms longer"));
  }
  return absl::OkStatus();
}

void AddPace(Launcher& launcher, LinkPlan& plan) {
  const control::ClusterPicture cluster = Look(launcher);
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

ProcessNames CutOffFrom(const ClusterRecord& record, const faults::LinkRules& rules,
                        const std::string& process) {
  ProcessNames cut;
  for (const NodeRecord& node : record.nodes) {
    if (rules.Of(process, node.id).cut || rules.Of(node.id, process).cut) cut.push_back(node.id);
  }
  return cut;
}

Pace PaceOf(const control::VolumePicture& volume, const control::ClusterPicture& cluster,
            const FaultsInForce& faults) {
  const std::string writer = volume.writer.empty() ? kCompute : volume.writer;
  const control::VolumeSlack slack = control::SlackOf(volume, cluster);
  Pace pace{.of = slack.of};
  std::vector<uint64_t> delays;
  for (const control::NodePicture& node : cluster.nodes) {
    if (node.state != control::NodeState::kUp) continue;
    if (faults.links.Of(writer, node.id).cut || faults.links.Of(node.id, writer).cut) continue;
    uint64_t delay =
        faults.links.Of(writer, node.id).delay_us + faults.links.Of(node.id, writer).delay_us;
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
                                 control::Millis catch_up) {
  if (absl::Status relayed = CheckRelayed(launcher); !relayed.ok()) return relayed;
  const ClusterRecord& record = launcher.record();
  const auto side_a = ResolveAll(launcher.dir(), request.a);
  if (!side_a.ok()) return side_a.status();
  const auto side_b = ResolveAll(launcher.dir(), request.b);
  if (!side_b.ok()) return side_b.status();
  const faults::LinkRules before = FaultsOf(launcher.dir()).links;
  LinkPlan plan{.command = {"cut", request.a, request.b},
                .hurt = *side_a,
                .from = *side_b,
                .rules = before,
                .disks = {},
                .steps = {},
                .remarks = {},
                .costs = {},
                .pace = {}};
  if (request.one_way) plan.command.emplace_back("--one-way");
  for (const std::string& from : *side_a) {
    for (const std::string& to : *side_b) {
      if (!Linked(record, from, to)) continue;
      faults::LinkRule rule = before.Of(from, to);
      rule.cut = true;
      plan.rules.Set({from, to}, rule);
      rule = before.Of(to, from);
      rule.cut = true;
      if (!request.one_way) plan.rules.Set({to, from}, rule);
      plan.steps.push_back(absl::StrCat("cut ", from, request.one_way ? " -> " : " <-> ", to));
    }
  }
  if (plan.steps.empty()) {
    return control::WrongUsage(
        {absl::StrCat("there is no link between ", request.a, " and ", request.b),
         "links lead from every process to the nodes, and between computes", ""});
  }
  AddCosts(launcher, catch_up, plan);
  return plan;
}

absl::StatusOr<LinkPlan> PlanSlow(Launcher& launcher, const SlowRequest& request) {
  if (absl::Status relayed = CheckRelayed(launcher); !relayed.ok()) return relayed;
  if (!request.disk_us && !request.net_us) {
    return control::WrongUsage(
        {"slow what?", "",
         absl::StrCat(control::Command({"slow", request.target, "--disk", "50ms"}),
                      ", or --net 20ms, or both")});
  }
  const auto targets = ResolveAll(launcher.dir(), request.target);
  if (!targets.ok()) return targets.status();
  LinkPlan plan{.command = {"slow", request.target},
                .hurt = *targets,
                .from = {},
                .disk_us = request.disk_us.value_or(0),
                .net_us = request.net_us.value_or(0),
                .rules = FaultsOf(launcher.dir()).links,
                .disks = {},
                .steps = {},
                .remarks = {},
                .costs = {},
                .pace = {}};
  if (request.net_us) PlanNetDelay(launcher.record(), *request.net_us, plan);
  if (request.disk_us) {
    absl::Status planned = PlanDiskDelay(launcher.record(), *request.disk_us, plan);
    if (!planned.ok()) return planned;
  }
  AddPace(launcher, plan);
  return plan;
}

absl::Status Execute(Launcher& launcher, const LinkPlan& plan) {
  for (const DiskFault& disk : plan.disks) {
    auto block = FaultsOfProcess(launcher.dir(), disk.node);
    if (!block.ok()) return block.status();
    (*block)->sync_delay_us = disk.sync_delay_us;
  }
  if (plan.rules.rules != FaultsOf(launcher.dir()).links.rules) {
    if (absl::Status set = SetLinkRules(launcher, plan.rules); !set.ok()) return set;
  }
  for (const std::string& step : plan.steps) launcher.options().say(step);
  return absl::OkStatus();
}

}  // namespace hexad::launcher
