#include "cli/faults/fault_timer.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "cli/faults/end_fault.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "cli/status/fault_marks.h"
#include "cli/target.h"
#include "process/messages/paste.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

// False if the fault has ended meanwhile. It must not open the cluster's directory, because nobody
// can remove that while a process works in it.
bool AwaitExpiry(const std::string& journal, uint64_t id, absl::Duration length) {
  using Clock = std::chrono::steady_clock;
  constexpr std::chrono::milliseconds kLookEvery{200};
  const Clock::time_point end = Clock::now() + absl::ToChronoNanoseconds(length);
  uint64_t position = 0;
  bool lasts = false;
  while (true) {
    const launcher::FaultsRead read = launcher::ReadFaults(journal, position);
    position = read.next;
    for (const launcher::FaultEntry& entry : read.entries) {
      if (entry.id == id) lasts = !entry.until_ms.has_value();
    }
    std::error_code error;
    if (!lasts || !std::filesystem::exists(journal, error)) return false;
    if (Clock::now() >= end || Interrupted()) return true;
    std::this_thread::sleep_until(std::min(end, Clock::now() + kLookEvery));
  }
}

}  // namespace

void AddForOption(CLI::App& verb, std::string& length) {
  verb.add_option("--for", length,
                  "End the fault after this time, such as 20s; the command returns at once");
}

absl::StatusOr<std::optional<absl::Duration>> ParseFaultLength(const std::string& length) {
  if (length.empty()) return std::nullopt;
  ASSIGN_OR_RETURN(auto parsed,
                   ParseDurationOption("--for", length, absl::Milliseconds(1), absl::Hours(720)));
  return parsed;
}

absl::Status StartFaultTimer(const launcher::Launcher& launcher, launcher::FaultEntry& fault,
                             absl::Duration length) {
  const launcher::ClusterDir& dir = launcher.dir();
  fault.due_ms = fault.begun_ms + absl::ToInt64Milliseconds(length);
  RETURN_IF_ERROR(launcher::AppendFault(dir.fault_journal(), fault));
  return launcher::SpawnTogether({{.argv = {launcher.options().bin_dir + "/hexad", "heal",
                                            "--expire", absl::StrCat(fault.id), "--after",
                                            absl::FormatDuration(length), "--dir", dir.folder()},
                                   .log_file = dir.log_file("fault-timer"),
                                   .directory = "/"}})
      .front()
      .status();
}

std::vector<std::string> TimedFaultsText(const std::string& cluster_dir) {
  constexpr double kOverdueSeconds = 5;
  std::vector<std::string> lines;
  for (const launcher::FaultEntry& fault :
       launcher::NewestOfEach(launcher::ReadFaults(cluster_dir + "/faults.jsonl").entries)) {
    if (fault.until_ms || fault.due_ms == 0) continue;
    const double left_s =
        static_cast<double>(fault.due_ms - absl::ToUnixMillis(absl::Now())) / 1'000;
    const bool needs_up = fault.what == "kill" || fault.what == "pause";
    lines.push_back(absl::StrCat(fault.what, " ", fault.target,
                                 left_s > -kOverdueSeconds
                                     ? " ends in " + Seconds(std::max(left_s, 0.0))
                                     : " is overdue by " + Seconds(-left_s) + ".  Next: " +
                                           process::Command({needs_up ? "up" : "heal"})));
  }
  return lines;
}

absl::Status RunFaultTimer(const Session& session, uint64_t id, absl::Duration length) {
  constexpr int kLockAttempts = 20;  // each waits for another command
  if (!AwaitExpiry(session.dir + "/faults.jsonl", id, length)) return absl::OkStatus();
  ASSIGN_OR_RETURN(auto launcher, session.OpenCluster());
  auto lock = launcher.Lock();
  for (int i = 1; i < kLockAttempts && !lock.ok() && !absl::IsNotFound(lock.status()); ++i) {
    lock = launcher.Lock();
  }
  if (!lock.ok()) return lock.status();
  absl::Status ended = EndFault(launcher, id);
  if (ended.ok()) NoteEnded(session, launcher, id);
  NoteFaults(session, launcher);
  return ended;
}

}  // namespace hexad::cli
