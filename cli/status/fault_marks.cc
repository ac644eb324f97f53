#include "cli/status/fault_marks.h"

#include <algorithm>
#include <iostream>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "launcher/server_files.h"

namespace hexad::cli {
namespace {

using launcher::FaultEntry;
using launcher::ProcessState;

int64_t NowMs() { return absl::ToUnixMillis(absl::Now()); }

bool Has(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::find(names, name) != names.end();
}

bool AnyIs(ProcessState state, const FaultEntry& fault, const SufferedNow& now) {
  return std::ranges::any_of(
      fault.processes, [&](const std::string& process) { return now.state_of(process) == state; });
}

bool CutLasts(const FaultEntry& fault, const SufferedNow& now) {
  return std::ranges::any_of(now.faults.links.rules, [&](const auto& entry) {
    const auto& [link, rule] = entry;
    const auto& [from, to] = link;
    return rule.cut && ((Has(fault.processes, from) && Has(fault.from, to)) ||
                        (!fault.one_way && Has(fault.processes, to) && Has(fault.from, from)));
  });
}

bool SlowLasts(const FaultEntry& fault, const SufferedNow& now) {
  const bool disk =
      fault.disk_us != 0 &&
      std::ranges::any_of(now.faults.disks, [&](const launcher::DiskFault& suffering) {
        return Has(fault.processes, suffering.node) && suffering.sync_delay_us == fault.disk_us;
      });
  const auto is_set = [](uint64_t injected, uint64_t present) {
    return injected != 0 && injected == present;
  };
  return disk || std::ranges::any_of(now.faults.links.rules, [&](const auto& entry) {
           const auto& [link, rule] = entry;
           return (is_set(fault.net_us, rule.delay_us) || is_set(fault.jitter_us, rule.jitter_us) ||
                   is_set(fault.bytes_per_s, rule.bytes_per_s)) &&
                  (Has(fault.processes, link.first) || Has(fault.processes, link.second));
         });
}

bool DiskFaultLasts(const FaultEntry& fault, const SufferedNow& now,
                    bool launcher::DiskFault::* kind) {
  return std::ranges::any_of(now.faults.disks, [&](const launcher::DiskFault& disk) {
    return disk.*kind && Has(fault.processes, disk.node);
  });
}

// A restart or a wipe is over when the node runs again. A bench that was killed does not come back.
bool IsOverAtOnce(const FaultEntry& fault) {
  return fault.what == "restart" || fault.what == "wipe" || fault.what == launcher::kDiskCorrupt ||
         (fault.what == "kill" && Has(fault.processes, launcher::kBench));
}

void Append(const launcher::Launcher& launcher, const FaultEntry& entry) {
  const absl::Status written = launcher::AppendFault(launcher.dir().fault_journal(), entry);
  if (written.ok()) return;
  std::cerr << "hexad: warning: the fault is not in the cluster's journal, and a console will not "
               "show it: "
            << written.message() << "\n";
}

// The newest fault of the same kind on the same processes replaces an older one, unless it has a timer.
bool Replaces(const FaultEntry& newer, const FaultEntry& older) {
  return newer.due_ms == 0 && newer.what == older.what && newer.processes == older.processes &&
         newer.from == older.from && newer.one_way == older.one_way &&
         newer.disk_us == older.disk_us && newer.net_us == older.net_us &&
         newer.jitter_us == older.jitter_us && newer.bytes_per_s == older.bytes_per_s;
}

// `newer` has a timer, and the older delay returns when that ends it.
bool Hides(const FaultEntry& newer, const FaultEntry& older, const SufferedNow& now) {
  const auto is_shared = [&](const std::string& process) { return Has(newer.processes, process); };
  return !newer.until_ms && newer.id > older.id && newer.what == "slow" && older.what == "slow" &&
         std::ranges::any_of(older.processes, is_shared) && SlowLasts(newer, now);
}

void EndThoseThat(const std::function<bool(const FaultEntry&)>& are_over, const Session& session,
                  const launcher::Launcher& launcher) {
  const auto read = launcher::ReadFaults(launcher.dir().fault_journal());
  for (FaultEntry& fault : launcher::NewestOfEach(read.entries)) {
    if (fault.until_ms || !are_over(fault)) continue;
    fault.until_ms = NowMs();
    fault.ended_by = session.argv;
    Append(launcher, fault);
  }
}

}  // namespace

FaultEntry FaultNow(const Session& session, const std::string& what, const std::string& target,
                    launcher::ProcessNames processes) {
  return {.id = static_cast<uint64_t>(absl::ToUnixMicros(absl::Now())),
          .begun_ms = NowMs(),
          .what = what,
          .target = target,
          .processes = std::move(processes),
          .argv = session.argv};
}

FaultEntry FaultNow(const Session& session, const launcher::LinkPlan& plan) {
  FaultEntry fault = plan.fault;
  fault.id = static_cast<uint64_t>(absl::ToUnixMicros(absl::Now()));
  fault.begun_ms = NowMs();
  fault.argv = session.argv;
  return fault;
}

bool Lasts(const FaultEntry& fault, const SufferedNow& now) {
  if (fault.what == "kill") return AnyIs(ProcessState::kDown, fault, now);
  if (fault.what == "pause") return AnyIs(ProcessState::kPaused, fault, now);
  if (fault.what == "cut") return CutLasts(fault, now);
  if (fault.what == "slow") return SlowLasts(fault, now);
  if (fault.what == launcher::kDiskFull)
    return DiskFaultLasts(fault, now, &launcher::DiskFault::full);
  if (fault.what == launcher::kDiskFail)
    return DiskFaultLasts(fault, now, &launcher::DiskFault::failing);
  return false;
}

void NoteFaults(const Session& session, const launcher::Launcher& launcher,
                const std::optional<FaultEntry>& begun) {
  const SufferedNow now{
      .state_of = [&](const std::string& process) { return launcher.StateOf(process); },
      .faults = launcher::FaultsOf(launcher.dir())};
  const bool lasts = begun && Lasts(*begun, now);
  // A supervisor may already have restarted the killed server.
  const bool restarted = begun && !lasts && begun->what == "kill" &&
                         launcher::HasServer(launcher.dir(), begun->target);
  const bool over = begun && !begun->processes.empty() && (restarted || IsOverAtOnce(*begun));
  const bool begins = over || lasts;
  std::vector<FaultEntry> timed =
      launcher::NewestOfEach(launcher::ReadFaults(launcher.dir().fault_journal()).entries);
  std::erase_if(timed, [](const FaultEntry& fault) { return fault.due_ms == 0; });
  EndThoseThat(
      [&](const FaultEntry& fault) {
        const auto hides = [&](const FaultEntry& newer) { return Hides(newer, fault, now); };
        return (!Lasts(fault, now) && std::ranges::none_of(timed, hides)) ||
               (begins && Replaces(*begun, fault));
      },
      session, launcher);
  if (!begins) return;
  FaultEntry fault = *begun;
  if (over) fault.until_ms = NowMs();
  Append(launcher, fault);
}

void NoteEnded(const Session& session, const launcher::Launcher& launcher, uint64_t id) {
  EndThoseThat([id](const FaultEntry& fault) { return fault.id == id; }, session, launcher);
}

void NoteHealed(const launcher::Launcher& launcher, const launcher::ProcessNames& endpoints) {
  const auto is_healed = [&](const std::string& name) { return Has(endpoints, name); };
  const auto read = launcher::ReadFaults(launcher.dir().fault_journal());
  for (FaultEntry& fault : launcher::NewestOfEach(read.entries)) {
    if (fault.until_ms || fault.what == "kill" || fault.what == "pause") continue;
    const FaultEntry before = fault;
    std::erase_if(fault.processes, is_healed);
    std::erase_if(fault.from, is_healed);
    for (const std::string& name : endpoints) {
      if (fault.what == "slow" && !Has(fault.healed, name)) fault.healed.push_back(name);
    }
    if (fault != before) Append(launcher, fault);
  }
}

void NoteDown(const Session& session, const launcher::Launcher& launcher) {
  EndThoseThat([](const FaultEntry&) { return true; }, session, launcher);
}

void NoteRemoved(const Session& session, const launcher::Launcher& launcher,
                 const std::string& node) {
  EndThoseThat([&](const FaultEntry& fault) { return fault.processes == std::vector{node}; },
               session, launcher);
}

}  // namespace hexad::cli
