#include "launcher/faults.h"

#include <signal.h>

#include <algorithm>
#include <filesystem>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "launcher/machine/process.h"
#include "launcher/server_files.h"
#include "launcher/users/allowed_users.h"
#include "process/log_rotation.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/wait.h"
#include "process/write_file.h"

namespace hexad::launcher {
namespace {

namespace fs = std::filesystem;

constexpr process::Millis kApplyTimeout{5'000};

std::string FaultsFolder(const ClusterDir& dir) { return dir.folder() + "/faults"; }
std::string RulesFile(const ClusterDir& dir) { return FaultsFolder(dir) + "/rules"; }
std::string BlockFile(const ClusterDir& dir, const std::string& name) {
  return absl::StrCat(FaultsFolder(dir), "/", name, ".block");
}

faults::LinkRules RulesIn(const ClusterDir& dir) {
  const auto text = hexad::process::ReadFile(RulesFile(dir));
  if (!text.ok()) return {};
  auto rules = faults::ParseRules(*text);
  return rules.ok() ? *std::move(rules) : faults::LinkRules();
}

std::string InWords(const faults::LinkRule& rule) {
  if (rule.cut) return "cut";
  std::vector<std::string> parts;
  if (rule.delay_us != 0) parts.push_back("+" + Milliseconds(rule.delay_us));
  if (rule.jitter_us != 0) parts.push_back("jitter " + Milliseconds(rule.jitter_us));
  if (rule.bytes_per_s != 0) parts.push_back(absl::StrCat(rule.bytes_per_s / 1'000, " kB/s"));
  return absl::StrJoin(parts, ", ");
}

std::string InWords(const DiskFault& disk) {
  if (disk.full) return "disk full";
  if (disk.failing) return "fsync fails";
  return absl::StrCat("fsync +", Milliseconds(disk.sync_delay_us));
}

}  // namespace

std::string Milliseconds(uint64_t us) {
  return us % 1000 == 0 ? absl::StrCat(us / 1000, " ms") : absl::StrCat(us, " us");
}

ProcessNames LinkEndpoints(const ClusterRecord& record) {
  ProcessNames endpoints = AllProcesses(record);
  for (const ComputeRecord& compute : record.Computes()) {
    if (!compute.az.empty()) endpoints.push_back(ServersIn(compute.az));
  }
  return endpoints;
}

std::string EndpointOf(const ClusterDir& dir, const std::string& name) {
  if (std::ranges::count(MountNames(dir), name) == 0) return name;
  const auto mount = dir.Remembered(name);
  if (!mount.has_value()) return name;
  const std::vector<std::string> arguments = ArgumentsOf(mount->pid);
  const auto flag = std::ranges::find(arguments, "--topology");
  if (arguments.end() - flag < 2) return name;
  const auto reached = topology::LoadTopology(flag[1]);
  if (!reached.ok() || reached->nodes.empty()) return name;
  const std::vector<faults::Link> links = LinksOf(dir.record());
  const auto link = std::ranges::find(links, reached->nodes.front().address, &faults::Link::listen);
  return link == links.end() ? name : link->from;
}

std::vector<faults::Link> LinksOf(const ClusterRecord& record) {
  std::vector<faults::Link> links;
  for (const std::string& from : LinkEndpoints(record)) {
    const topology::Topology reached = record.TopologyOf(from);
    for (size_t i = 0; i < record.nodes.size(); ++i) {
      const NodeRecord& to = record.nodes[i];
      if (to.id == from) continue;
      links.push_back({from, to.id, reached.nodes[i].address, to.address});
    }
    if (!record.FindCompute(from)) continue;
    for (const ComputeRecord& to : record.Computes()) {
      if (to.id == from) continue;
      links.push_back({from, to.id, record.RelayAddress(from, to.address), to.address});
    }
  }
  return links;
}

absl::Status CheckTakesFaults(const ClusterDir& dir) {
  if (dir.record().faults) return absl::OkStatus();
  return process::WrongUsage(
      {absl::StrCat("the cluster in ", dir.shown(),
                    " was created without --faults, so network and disk faults cannot be injected"),
       "fault injection needs a relay between the processes",
       "restart the cluster with one: " + process::Command({"up", "--faults"})});
}

FaultsInForce FaultsOf(const ClusterDir& dir) {
  FaultsInForce found;
  if (!dir.record().faults) return found;
  found.links = RulesIn(dir);
  for (const NodeRecord& node : dir.record().nodes) {
    auto block = faults::ProcessFaults::Open(BlockFile(dir, node.id));
    if (!block.ok()) continue;
    const DiskFault disk{.node = node.id,
                         .sync_delay_us = (*block)->sync_delay_us,
                         .full = (*block)->disk_full != 0,
                         .failing = (*block)->sync_error != 0};
    if (disk.full || disk.failing || disk.sync_delay_us != 0) found.disks.push_back(disk);
  }
  return found;
}

std::vector<std::string> InWords(const FaultsInForce& faults) {
  std::vector<std::string> lines;
  for (const auto& [direction, rule] : faults.links.rules) {
    const auto& [from, to] = direction;
    const bool both = faults.links.Of(to, from) == rule;
    if (both && to < from) continue;  // told with the other direction
    lines.push_back(absl::StrCat(from, both ? " <-> " : " -> ", to, ": ", InWords(rule)));
  }
  for (const DiskFault& disk : faults.disks) {
    lines.push_back(absl::StrCat(disk.node, ": ", InWords(disk)));
  }
  return lines;
}

absl::Status SetLinkRules(LocalCluster& launcher, faults::LinkRules rules) {
  const std::string file = RulesFile(launcher.dir());
  rules.version = RulesIn(launcher.dir()).version + 1;
  RETURN_IF_ERROR(process::WriteFileAtomically(file, faults::FormatRules(rules)));
  const auto relay = launcher.dir().Remembered(kRelay);
  if (!relay || !Signal(*relay, SIGHUP).ok())
    return absl::OkStatus();  // it reads them at its start
  return process::WaitUntil(
      {"the relay to apply the faults", kApplyTimeout, process::Command({"logs", "relay"})},
      [&]() -> absl::StatusOr<bool> {
        const auto applied = hexad::process::ReadFile(file + ".applied");
        uint64_t version = 0;
        return applied.ok() && absl::SimpleAtoi(*applied, &version) && version == rules.version;
      });
}

absl::StatusOr<faults::ProcessFaults> FaultsOfProcess(const ClusterDir& dir,
                                                      const std::string& name) {
  return faults::ProcessFaults::Make(BlockFile(dir, name));
}

absl::Status HealFaults(LocalCluster& launcher) {
  const ClusterDir& dir = launcher.dir();
  if (!dir.record().faults) return absl::OkStatus();
  for (const std::string& name : AllProcesses(dir.record())) {
    auto block = faults::ProcessFaults::Open(BlockFile(dir, name));
    if (block.ok()) block->Heal();
  }
  return RulesIn(dir).rules.empty() ? absl::OkStatus() : SetLinkRules(launcher, {});
}

std::string TopologyFileOf(const ClusterDir& dir, const std::string& name) {
  return dir.record().faults ? absl::StrCat(FaultsFolder(dir), "/", name, ".toml")
                             : dir.topology_file();
}

std::string ComputesFileOf(const ClusterDir& dir, const std::string& compute) {
  return dir.record().faults ? absl::StrCat(FaultsFolder(dir), "/", compute, ".computes")
                             : dir.computes_file();
}

absl::Status PrepareFaults(const ClusterDir& dir, const std::string& name) {
  std::error_code error;
  fs::create_directories(FaultsFolder(dir), error);
  if (name == kRelay) {
    // What was in force when an earlier relay ended is in force no more.
    RETURN_IF_ERROR(process::WriteFileAtomically(RulesFile(dir),
                                                 faults::FormatRules({.version = 1, .rules = {}})));
    return process::WriteFileAtomically(FaultsFolder(dir) + "/links",
                                        faults::FormatLinks(LinksOf(dir.record())));
  }
  if (dir.record().FindCompute(name)) {
    std::string lines;
    for (const ComputeRecord& peer : dir.record().Computes()) {
      const std::string relayed = dir.record().RelayAddress(name, peer.address);
      absl::StrAppend(&lines, peer.id, " ", peer.id == name ? peer.address : relayed, "\n");
    }
    RETURN_IF_ERROR(process::WriteFileAtomically(ComputesFileOf(dir, name), lines));
  }
  RETURN_IF_ERROR(FaultsOfProcess(dir, name).status());
  const auto active = dir.record().FindCompute(ActiveCandidate(dir, name));
  return process::WriteFileAtomically(
      TopologyFileOf(dir, name),
      topology::FormatTopology(dir.record().TopologyOf(active ? ServersIn(active->az) : name)));
}

absl::Status RenewLinks(LocalCluster& launcher) {
  const ClusterDir& dir = launcher.dir();
  if (!dir.record().faults) return absl::OkStatus();
  absl::Status done = process::WriteFileAtomically(FaultsFolder(dir) + "/links",
                                                   faults::FormatLinks(LinksOf(dir.record())));
  if (done.ok()) done = SetLinkRules(launcher, RulesIn(dir));
  for (const ProcessNames& names : {LinkEndpoints(dir.record()), MountNames(dir)}) {
    for (const std::string& name : names) {
      if (done.ok()) done = PrepareFaults(dir, name);
    }
  }
  return done;
}

std::vector<std::string> EnvironmentOf(const LocalCluster& launcher, const std::string& name) {
  const std::string log =
      absl::StrCat(process::kLogFileVariable, "=", launcher.dir().log_file(name));
  const std::string users = UsersDirSetting(launcher.dir().folder());
  if (launcher.record().on_hosts()) return {log};
  if (!launcher.record().faults || name == kRelay) return {log, users};
  return {log, users,
          absl::StrCat("LD_PRELOAD=", launcher.options().bin_dir, "/hexad-faults-preload.so"),
          absl::StrCat(faults::kProcessFaultsVariable, "=", BlockFile(launcher.dir(), name))};
}

}  // namespace hexad::launcher
