#include "cli/faults/end_fault.h"

#include <algorithm>
#include <string>
#include <utility>

#include "cli/data_folders.h"
#include "cli/session.h"
#include "launcher/machine/runner_name.h"
#include "launcher/servers/servers.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using launcher::DiskFault;
using launcher::FaultEntry;
using launcher::FaultsInForce;
using launcher::ProcessNames;
using launcher::ProcessState;

bool Names(const ProcessNames& names, const std::string& name) {
  return std::ranges::count(names, name) != 0;
}

faults::LinkRule SetBy(const FaultEntry& fault, const faults::Direction& link) {
  const bool is_from = Names(fault.processes, link.first);
  const bool is_to = Names(fault.processes, link.second);
  if (!is_from && !is_to) return {};
  if (Names(fault.healed, link.first) || Names(fault.healed, link.second)) return {};
  return {.cut = (is_from && Names(fault.from, link.second)) ||
                 (is_to && !fault.one_way && Names(fault.from, link.first)),
          .delay_us = fault.net_us,
          .jitter_us = fault.jitter_us,
          .bytes_per_s = fault.bytes_per_s};
}

DiskFault SetBy(const FaultEntry& fault, const std::string& node) {
  if (!Names(fault.processes, node)) return {.node = node};
  return {.node = node,
          .sync_delay_us = fault.disk_us,
          .full = fault.what == launcher::kDiskFull,
          .failing = fault.what == launcher::kDiskFail};
}

// In the `state` of a link or a disk, takes back each of the `fields` that has the value that `fault` set.
void TakeBack(const FaultEntry& fault, const std::vector<FaultEntry>& others, const auto& place,
              auto& state, auto... fields) {
  const auto take_back = [&](auto field) {
    if (!(state.*field) || state.*field != SetBy(fault, place).*field) return;
    state.*field = {};
    for (const FaultEntry& other : others) {
      if (SetBy(other, place).*field) state.*field = SetBy(other, place).*field;
    }
  };
  (take_back(fields), ...);
}

std::vector<FaultEntry> LastingFaults(const launcher::Launcher& launcher) {
  std::vector<FaultEntry> faults =
      launcher::NewestOfEach(launcher::ReadFaults(launcher.dir().fault_journal()).entries);
  std::erase_if(faults, [](const FaultEntry& entry) { return entry.until_ms.has_value(); });
  return faults;
}

// A node may still be on its way down after a failed fsync, so it is stopped first. One that was
// also paused or killed stays so.
absl::Status RestartOnRepairedDisk(launcher::Launcher& launcher, const std::string& node) {
  const ProcessState state = launcher.StateOf(node);
  if (state == ProcessState::kPaused && WhyRefused(launcher, node).empty()) return absl::OkStatus();
  const bool is_killed = state == ProcessState::kDown &&
                         std::ranges::any_of(LastingFaults(launcher), [&](const FaultEntry& fault) {
                           return fault.what == "kill" && Names(fault.processes, node);
                         });
  RETURN_IF_ERROR(launcher.Stop({node}));
  if (!WhyRefused(launcher, node).empty()) {
    Session quiet;
    quiet.hear = [](const std::string&) {};
    RETURN_IF_ERROR(AcceptDataFolders(quiet, launcher, {node}));
    launcher.options().say(node + " had stopped after a failed fsync; its data is verified intact");
  }
  return is_killed ? absl::OkStatus() : launcher.Start({node});
}

// It changes only the disks that `wanted` lists.
absl::Status Apply(launcher::Launcher& launcher, const FaultsInForce& wanted) {
  absl::Status done;
  if (wanted.links.rules != launcher::FaultsOf(launcher.dir()).links.rules) {
    done = launcher::SetLinkRules(launcher, wanted.links);
  }
  ProcessNames repaired;
  for (const DiskFault& disk : wanted.disks) {
    auto block = launcher::FaultsOfProcess(launcher.dir(), disk.node);
    done.Update(block.status());
    if (!block.ok()) continue;
    (*block)->sync_delay_us = disk.sync_delay_us;
    (*block)->disk_full = disk.full ? 1 : 0;
    if (!disk.failing && (*block)->sync_error.exchange(0) != 0) repaired.push_back(disk.node);
  }
  for (const std::string& node : repaired) done.Update(RestartOnRepairedDisk(launcher, node));
  return done;
}

// Supervisors start the mounts of database servers.
absl::Status StartKilled(launcher::Launcher& launcher, ProcessNames names) {
  const launcher::ClusterRecord& record = launcher.record();
  std::erase_if(names, [&](const std::string& name) {
    const bool can_start = record.FindNode(name) != nullptr || record.FindCompute(name) ||
                           record.FindReplica(name) != nullptr || name == launcher::kRunner ||
                           name == launcher::kEndpoint;
    return !can_start || launcher.StateOf(name) != ProcessState::kDown;
  });
  absl::Status started = launcher.Start(names);
  started.Update(launcher::StartSupervisors(launcher));
  return started;
}

}  // namespace

FaultsInForce FaultsTouching(const FaultsInForce& faults, const ProcessNames& endpoints) {
  FaultsInForce part = faults;
  std::erase_if(part.links.rules, [&](const auto& entry) {
    return !Names(endpoints, entry.first.first) && !Names(endpoints, entry.first.second);
  });
  std::erase_if(part.disks, [&](const DiskFault& disk) { return !Names(endpoints, disk.node); });
  return part;
}

FaultsInForce FaultsAfter(const FaultEntry& fault, const std::vector<FaultEntry>& others,
                          FaultsInForce now) {
  using faults::LinkRule;
  for (auto& [link, rule] : now.links.rules) {
    TakeBack(fault, others, link, rule, &LinkRule::cut, &LinkRule::delay_us, &LinkRule::jitter_us,
             &LinkRule::bytes_per_s);
  }
  std::erase_if(now.links.rules, [](const auto& entry) { return entry.second == LinkRule(); });
  for (DiskFault& disk : now.disks) {
    TakeBack(fault, others, disk.node, disk, &DiskFault::sync_delay_us, &DiskFault::full,
             &DiskFault::failing);
  }
  return now;
}

absl::Status RemoveFaults(launcher::Launcher& launcher, const FaultsInForce& faults) {
  FaultsInForce wanted{.links = launcher::FaultsOf(launcher.dir()).links, .disks = {}};
  for (const auto& [link, rule] : faults.links.rules) wanted.links.Set(link, {});
  for (const DiskFault& disk : faults.disks) wanted.disks.push_back({.node = disk.node});
  return Apply(launcher, wanted);
}

absl::Status EndFault(launcher::Launcher& launcher, uint64_t id) {
  std::vector<FaultEntry> others = LastingFaults(launcher);
  const auto found = std::ranges::find(others, id, &FaultEntry::id);
  if (found == others.end()) return absl::OkStatus();
  FaultEntry fault = *found;
  others.erase(found);
  if (fault.what == "kill" || fault.what == "pause") {
    // A process that came back and got the same fault again belongs to the later one.
    for (const FaultEntry& other : others) {
      if (other.what != fault.what || other.id < fault.id) continue;
      std::erase_if(fault.processes,
                    [&](const std::string& name) { return Names(other.processes, name); });
    }
  }
  if (fault.what == "kill") return StartKilled(launcher, fault.processes);
  if (fault.what == "pause") {
    std::erase_if(fault.processes, [&](const std::string& name) {
      return launcher.StateOf(name) != ProcessState::kPaused;
    });
    return launcher.Resume(fault.processes);
  }
  return Apply(launcher, FaultsAfter(fault, others, launcher::FaultsOf(launcher.dir())));
}

}  // namespace hexad::cli
