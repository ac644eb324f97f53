#include "cli/chaos/injector.h"

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <set>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "cli/chaos/database.h"
#include "cli/interrupt.h"
#include "control/admin_client.h"
#include "launcher/faults.h"
#include "launcher/server_files.h"
#include "launcher/targets.h"
#include "process/status_macros.h"
#include "process/value_syntax.h"
#include "process/wait.h"

namespace hexad::chaos {
namespace {

using launcher::FaultEntry;
using launcher::ProcessNames;

constexpr size_t kTolerated = 2;                // of six nodes
constexpr uint64_t kHarmlessDelayUs = 250'000;  // far below every timeout

int64_t UnixMillis() { return absl::ToUnixMillis(absl::Now()); }

std::vector<int> ChildrenOf(int pid) {
  std::vector<int> children;
  std::error_code gone;
  for (const auto& thread :
       std::filesystem::directory_iterator(absl::StrCat("/proc/", pid, "/task"), gone)) {
    std::ifstream list(thread.path() / "children");
    for (int child = 0; list >> child;) children.push_back(child);
  }
  return children;
}

// A mount runs a keeper, and that runs the server.
std::vector<int> ServerProcesses(int mount, bool with_children) {
  std::vector<int> pids;
  for (const int keeper : ChildrenOf(mount)) {
    for (const int server : ChildrenOf(keeper)) {
      pids.push_back(server);
      for (const int child : with_children ? ChildrenOf(server) : std::vector<int>())
        pids.push_back(child);
    }
  }
  return pids;
}

bool IsHarmless(const FaultEntry& fault) {
  return fault.what == "slow" && fault.bytes_per_s == 0 &&
         fault.disk_us + fault.net_us + fault.jitter_us < kHarmlessDelayUs;
}

// The loss of one zone, with or without the writer, or a kill of the writer alone.
bool FailsOver(const FaultEntry& fault, WorkloadKind workload) {
  if (fault.target == kWriter || fault.target == kServer) {
    return fault.what == "kill" ||
           (fault.what == "pause" && fault.target == kWriter && workload != WorkloadKind::kPages);
  }
  const bool is_zone =
      fault.target.starts_with("az:") && process::SplitList(fault.target).size() == 1;
  const bool isolates = fault.what == "cut" && fault.argv.size() == 2;
  return is_zone && (fault.what == "kill" || fault.what == "pause" || isolates);
}

}  // namespace

Injector::Writer Injector::FindWriter() const {
  const launcher::ClusterDir& dir = launcher_.dir();
  Writer writer{.name = launcher::kBench, .endpoint = ""};
  if (RunsInCompute(workload_)) writer.name = launcher_.client().Writer().id;
  if (HasServer(workload_)) writer.name = Database{workload_}.volume();
  writer.endpoint = launcher::EndpointOf(dir, writer.name);
  if (dir.StateOf(writer.name) != launcher::ProcessState::kDown) {
    writer.pid = dir.Remembered(writer.name).value_or(launcher::ProcessIdentity()).pid;
  }
  if (!HasServer(workload_)) return writer;
  for (const servers::ServerReport& report : launcher::LoadReports(dir, writer.name)) {
    if (report.mount != 0) writer.supervisor_pid = report.pid;
  }
  return writer;
}

absl::Status Injector::SendSignal(const Fault& fault, const Writer& writer) {
  const bool is_pause = fault.action == "pause";
  std::vector<int> pids = {fault.targets[0] == kWriter ? writer.pid : writer.supervisor_pid};
  if (fault.targets[0] == kServer) pids = ServerProcesses(writer.pid, is_pause);
  bool is_sent = false;
  for (const int pid : pids) {
    const auto process = pid == 0 ? std::nullopt : launcher::Inspect(pid);
    if (!process || !launcher::Signal(process->identity, is_pause ? SIGSTOP : SIGKILL).ok())
      continue;
    is_sent = true;
    if (is_pause) paused_.push_back(process->identity);
  }
  // An earlier fault of the episode may have ended the process.
  if (!is_sent && active_.size() == 1)
    return absl::NotFoundError("the " + fault.targets[0] + " is not running");
  if (fault.options.empty()) return absl::OkStatus();
  // --twice also kills the next mount, in its recovery. Another fault may keep that from starting.
  Writer next;
  absl::Status started =
      process::WaitUntil({"the next mount", process::Millis(5'000), "", cli::Interrupted},
                         [&]() -> absl::StatusOr<bool> {
                           next = FindWriter();
                           return next.pid != 0 && next.pid != writer.pid;
                         });
  if (!started.ok()) return absl::IsCancelled(started) ? started : absl::OkStatus();
  absl::Status again = SendSignal({fault.action, fault.targets}, next);
  return absl::IsNotFound(again) ? absl::OkStatus() : again;
}

absl::Status Injector::KillNodes(ProcessNames nodes) {
  std::erase_if(nodes, [this](const std::string& node) {
    return launcher_.StateOf(node) == launcher::ProcessState::kDown;
  });
  absl::Status killed = nodes.empty() ? absl::OkStatus() : launcher_.Kill(nodes);
  return absl::IsNotFound(killed) ? absl::OkStatus() : killed;
}

// A second call swaps them back. What a node wrote to the empty disk is dropped.
absl::Status Injector::SwapDisks(const ProcessNames& nodes) {
  RETURN_IF_ERROR(KillNodes(nodes));
  for (const std::string& node : nodes) {
    const std::string data = launcher_.dir().data_folder(node);
    const std::string shelf = launcher_.dir().folder() + "/../" + node + ".disk";
    if (std::filesystem::exists(shelf)) {
      RETURN_IF_ERROR(launcher_.dir().WipeData(node));
      RETURN_IF_ERROR(MoveContents(shelf, data));
      std::filesystem::remove(shelf);
    } else {
      RETURN_IF_ERROR(MoveContents(data, shelf));
    }
  }
  return launcher_.Start(nodes);
}

absl::Status Injector::RunAsSubcommand(const Fault& fault, const Writer& writer,
                                       FaultEntry& entry) {
  Fault typed = fault;
  const bool is_on_links = fault.action == "cut" || fault.action == "slow";
  for (std::string& list : typed.targets) {
    ProcessNames names = process::SplitList(list);
    std::ranges::replace(names, std::string(kWriter), is_on_links ? writer.endpoint : writer.name);
    list = absl::StrJoin(names, ",");
  }
  typed.options.emplace_back("--force");
  if (fault.action == "wipe" || fault.action == launcher::kDiskCorrupt)
    typed.options.emplace_back("--no-wait");
  const std::string journal = launcher_.dir().fault_journal();
  const uint64_t position = launcher::ReadFaults(journal).next;
  absl::Status done = run_(typed.Words());
  for (const FaultEntry& noted : launcher::ReadFaults(journal, position).entries) {
    if (noted.argv == typed.Words()) entry = noted;
  }
  // NOT_FOUND: an earlier fault of the episode has stopped the target.
  return absl::IsNotFound(done) && active_.size() > 1 ? absl::OkStatus() : done;
}

absl::Status Injector::Inject(const Fault& fault, const Writer& writer, FaultEntry& entry) {
  const std::string& target = fault.targets[0];
  if (fault.action == kSwapDisk || fault.action == kPowerCut) {
    ASSIGN_OR_RETURN(entry.processes, launcher::ResolveNodes(launcher_.dir(), target));
    return fault.action == kSwapDisk ? SwapDisks(entry.processes)
                                     : disks_->CutPower(launcher_, entry.processes);
  }
  // Nothing restarts a compute, so its kill needs the subcommand and its end.
  const bool is_signal = (fault.action == "kill" || fault.action == "pause") &&
                         (target == kServer || target == kSupervisor ||
                          (target == kWriter && !RunsInCompute(workload_)));
  if (!is_signal) return RunAsSubcommand(fault, writer, entry);
  entry.processes = {target};
  absl::Status sent = SendSignal(fault, writer);
  if (fault.action == "kill") entry.until_ms = UnixMillis();
  return sent;
}

absl::Status Injector::Begin(const Episode& episode) {
  const Writer writer = FindWriter();
  for (const Fault& fault : episode.faults) {
    FaultEntry& entry = active_.emplace_back(
        FaultEntry{.begun_ms = UnixMillis(), .what = fault.action, .target = fault.targets[0]});
    absl::Status injected = Inject(fault, writer, entry);
    entry.argv = fault.Words();
    entry.target = fault.targets[0];
    RETURN_IF_ERROR(injected);
  }
  return absl::OkStatus();
}

Expectation Injector::Expect() const {
  const launcher::ClusterRecord& record = launcher_.record();
  const launcher::FaultsInForce faults = launcher::FaultsOf(launcher_.dir());
  const auto is_node = [&](const std::string& name) { return record.FindNode(name) != nullptr; };
  ProcessNames writers = launcher::LinkEndpoints(record);
  std::erase_if(writers, is_node);
  std::set<std::string> lost;     // they cannot acknowledge to any writer
  std::set<std::string> touched;  // they may fail to
  bool is_writer_touched = false;
  bool has_late_acks = false;  // they may complete a quorum long after the other nodes were lost
  for (const FaultEntry& fault : active_) {
    if (IsHarmless(fault)) continue;
    has_late_acks = has_late_acks || fault.what == "slow";
    is_writer_touched = is_writer_touched || !std::ranges::all_of(fault.processes, is_node);
    if (fault.what != "cut") touched.insert(fault.processes.begin(), fault.processes.end());
    if (fault.what == kSwapDisk) lost.insert(fault.processes.begin(), fault.processes.end());
  }
  for (const launcher::NodeRecord& node : record.nodes) {
    const auto is_cut = [&](const std::string& writer) {
      return faults.links.Of(writer, node.id).cut || faults.links.Of(node.id, writer).cut;
    };
    if (std::ranges::any_of(writers, is_cut)) touched.insert(node.id);
    const bool is_cut_from_only_writer =
        workload_ == WorkloadKind::kPages && faults.links.Of(node.id, launcher::kBench).cut;
    if (is_cut_from_only_writer || std::ranges::all_of(writers, is_cut) ||
        launcher_.StateOf(node.id) != launcher::ProcessState::kUp) {
      lost.insert(node.id);
    }
  }
  for (const launcher::DiskFault& disk : faults.disks) {
    if (disk.full || disk.failing) lost.insert(disk.node);
  }
  return {.must_stop = lost.size() > kTolerated && !has_late_acks,
          .must_continue = !is_writer_touched && touched.size() <= kTolerated,
          .must_resume = active_.size() == 1 && FailsOver(active_[0], workload_),
          .lost_nodes = lost.size()};
}

absl::Status Injector::Undo(const FaultEntry& entry) {
  if (entry.id != 0) return run_({"heal", "--expire", absl::StrCat(entry.id)});
  if (entry.what == kSwapDisk) return SwapDisks(entry.processes);
  ProcessNames down = entry.what == kPowerCut ? entry.processes : ProcessNames();
  std::erase_if(down, [this](const std::string& node) {
    return launcher_.StateOf(node) != launcher::ProcessState::kDown;
  });
  return down.empty() ? absl::OkStatus() : launcher_.Start(down);
}

// A compute that starts waits for its volumes, so processes other than nodes return last.
absl::StatusOr<std::vector<FaultEntry>> Injector::End() {
  for (const launcher::ProcessIdentity& process : std::exchange(paused_, {})) {
    launcher::Signal(process, SIGCONT).IgnoreError();  // its supervisor may have killed it
  }
  std::vector<FaultEntry> ended = std::exchange(active_, {});
  std::ranges::stable_sort(ended, {}, [this](const FaultEntry& entry) {
    const auto nodes = std::ranges::count_if(entry.processes, [this](const std::string& name) {
      return launcher_.record().FindNode(name) != nullptr;
    });
    const bool starts = entry.what != "cut" && entry.what != "slow" && entry.what != "pause" &&
                        entry.what != launcher::kDiskFull;
    return std::tuple(starts, nodes == 0, nodes < std::ssize(entry.processes));
  });
  for (FaultEntry& entry : ended) {
    RETURN_IF_ERROR(Undo(entry));
    if (!entry.until_ms) entry.until_ms = UnixMillis();
  }
  return ended;
}

}  // namespace hexad::chaos
