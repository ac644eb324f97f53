#include "launcher/launcher.h"

#include <signal.h>

#include <algorithm>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "control/admin_client.h"
#include "launcher/faults.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/runner_name.h"
#include "launcher/mounts.h"
#include "launcher/record_json.h"
#include "launcher/replicas/sql_replicas.h"
#include "launcher/server_files.h"
#include "launcher/serving.h"
#include "launcher/starter.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/wait.h"

namespace hexad::launcher {
namespace {

using Clock = std::chrono::steady_clock;

constexpr process::Millis kServeTimeout{20'000};  // for all that are started together,
constexpr process::Millis kAtLeast{5'000};        // and for each of them
constexpr process::Millis kAskTimeout{200};
constexpr int kStopTimeoutMs = 10'000;
// A killed node exits once its lowest-priority thread has run, which is late on a busy machine.
constexpr int kKillTimeoutMs = 30'000;

std::string Pid(const ProcessIdentity& identity) { return absl::StrCat("pid ", identity.pid); }

std::string AddressOf(const Launcher& launcher, const std::string& name) {
  if (const auto compute = launcher.record().FindCompute(name)) return compute->address;
  if (const ComputeRecord* replica = launcher.record().FindReplica(name)) return replica->sql;
  const NodeRecord* node = launcher.record().FindNode(name);
  return node == nullptr ? "" : node->address;
}

// Of a process that is down, if somebody else listens there.
std::optional<int> TakenPort(const Launcher& launcher, const std::string& name) {
  const auto address = ParseAddress(AddressOf(launcher, name));
  if (launcher.StateOf(name) != ProcessState::kDown || !address || PortIsFree(address->port)) {
    return std::nullopt;
  }
  return address->port;
}

bool UpChoosesAnother(const Launcher& launcher, int port) {
  return IsInBlock(port, launcher.record().port_block) &&
         launcher.InState(ProcessState::kUp).empty() &&
         launcher.InState(ProcessState::kPaused).empty();
}

process::Problem TakenPortProblem(const Launcher& launcher, const std::string& name, int port) {
  const std::string what =
      absl::StrCat("port ", port, " of ", name, " is in use by ", WhoListensOn(port));
  const std::string up = process::Command({"up"});
  if (!IsInBlock(port, launcher.record().port_block)) {
    return {what, "that port was specified when the cluster was created",
            absl::StrCat("stop that process, then: ", up)};
  }
  const std::string choose = "let the cluster choose another one: ";
  if (UpChoosesAnother(launcher, port)) return {what, "", choose + up};
  return {what, "the port cannot change while the other processes are running",
          absl::StrCat(choose, process::Command({"down"}), " && ", up)};
}

}  // namespace

ProcessNames Launcher::InState(ProcessState state) const {
  ProcessNames names = AllProcesses(record());
  if (state != ProcessState::kDown) {
    for (const Mount& mount : MountsOf(dir())) names.push_back(mount.name);
    for (const std::string& name : SupervisorNames(dir())) names.push_back(name);
    names.insert(names.end(), {kRunner, kEndpoint});
  }
  std::erase_if(names, [&](const std::string& name) { return StateOf(name) != state; });
  return names;
}

std::optional<process::Problem> Launcher::TakenPortOf(const std::string& name) const {
  const auto port = TakenPort(*this, name);
  if (!port || UpChoosesAnother(*this, *port)) return std::nullopt;
  return TakenPortProblem(*this, name, *port);
}

absl::Status Launcher::CheckPortFree(const std::string& name) const {
  const auto port = TakenPort(*this, name);
  if (!port) return absl::OkStatus();
  return process::Failed(absl::StatusCode::kFailedPrecondition,
                         TakenPortProblem(*this, name, *port));
}

absl::Status Launcher::EnsureRelay() {
  if (!record().faults || StateOf(kRelay) != ProcessState::kDown) return absl::OkStatus();
  const std::string applied = dir().folder() + "/faults/rules.applied";
  std::error_code error;
  std::filesystem::remove(applied, error);
  RETURN_IF_ERROR(Starter(*this, started_).StartOne(kRelay));
  absl::Status serving = process::WaitUntil(
      {"the relay to listen", kServeTimeout, process::Command({"logs", "relay"}),
       options().interrupted},
      [&]() -> absl::StatusOr<bool> {
        if (StateOf(kRelay) == ProcessState::kDown) {
          return process::Failed(absl::StatusCode::kAborted,
                                 {"the relay of this test cluster exited during startup",
                                  LastLogLines(kRelay, 3), process::Command({"logs", "relay"})});
        }
        return std::filesystem::exists(applied);
      });
  if (serving.ok()) {
    options().say(absl::StrCat("relay started, ", Pid(*dir().Remembered(kRelay)), ": ",
                               LinksOf(record()).size(), " links"));
  }
  return serving;
}

absl::Status Launcher::Start(const ProcessNames& names) {
  for (const std::string& name : names) {
    if (name == kBench) {
      return process::WrongUsage(
          {"bench is started by its own command", "", process::Command({"bench", "write"})});
    }
    RETURN_IF_ERROR(CheckPortFree(name));
  }
  const size_t before = troubles_.size();
  RETURN_IF_ERROR(StartEach(names));
  if (troubles_.size() == before) return absl::OkStatus();
  absl::Status first = troubles_[before];
  troubles_.resize(before);
  return first;
}

absl::Status Launcher::StartEach(const ProcessNames& names) {
  RETURN_IF_ERROR(EnsureRelay());
  RETURN_IF_ERROR(dir().EnsureTopologyFile());
  RETURN_IF_ERROR(dir().WriteComputesFile());
  // What starts now may store what an older hexad cannot read.
  if (record().format != kRecordFormat) {
    RETURN_IF_ERROR(dir().Save(record()));
  }
  ProcessNames nodes;
  ProcessNames others;
  for (const std::string& name : names) {
    if (name == kRunner || name == kEndpoint) {
      absl::Status runs = name == kRunner ? StartRunner(*this) : StartEndpoint(*this);
      runs.ok() ? started_.push_back(name) : Add(std::move(runs));
    } else if (record().FindNode(name) == nullptr) {
      others.push_back(name);
    } else if (absl::Status free = CheckPortFree(name); free.ok()) {
      nodes.push_back(name);
    } else {
      Add(std::move(free));
    }
  }
  Starter starter(*this, started_);
  ProcessNames begun = starter.StartNodes(nodes, troubles_);
  for (const std::string& name : others) {
    absl::Status status = CheckPortFree(name);
    if (status.ok()) status = starter.StartOne(name);
    if (status.ok()) begun.push_back(name);
    if (!status.ok()) Add(std::move(status));
  }
  const auto until = Clock::now() + kServeTimeout;
  for (const std::string& name : begun) {
    absl::Status serving = WaitUntilServing(name, std::max(until, Clock::now() + kAtLeast));
    if (absl::IsCancelled(serving)) return serving;
    if (StateOf(name) == ProcessState::kDown) std::erase(started_, name);
    if (!serving.ok()) Add(std::move(serving));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> Launcher::Answers(const std::string& name) {
  if (StateOf(name) == ProcessState::kDown) {
    return process::Failed(
        absl::StatusCode::kAborted,
        {absl::StrCat(name, " exited during startup"),
         absl::StrCat("its log says: ", LastLogLines(name, 3)), process::Command({"logs", name})});
  }
  if (record().FindCompute(name)) return client().RoleOf(name, kAskTimeout).ok();
  if (const ComputeRecord* replica = record().FindReplica(name)) {
    return ProbeSqlReplica(dir(), *replica, kAskTimeout).has_value();
  }
  const NodeRecord* node = record().FindNode(name);
  return client().DescribeNode(node - record().nodes.data(), kAskTimeout).ok();
}

// A node serves when it says who it is; a compute when its volumes are open.
absl::Status Launcher::WaitUntilServing(const std::string& name, Clock::time_point until) {
  const auto left = std::chrono::duration_cast<process::Millis>(until - Clock::now());
  absl::Status answers =
      process::WaitUntil({absl::StrCat(name, " to respond at ", AddressOf(*this, name)), left,
                          process::Command({"logs", name}), options().interrupted},
                         [&] { return Answers(name); });
  if (!answers.ok()) return answers;
  const auto identity = dir().Remembered(name);
  options().say(absl::StrCat(name, " started", identity ? ", " + Pid(*identity) : ""));
  return record().FindCompute(name) ? AwaitVolumes(*this, VolumesToOpen(record()))
                                    : absl::OkStatus();
}

absl::StatusOr<ProcessIdentity> Launcher::Running(const std::string& name) const {
  const auto identity = dir().Remembered(name);
  if (identity && launcher::StateOf(*identity) != ProcessState::kDown) return *identity;
  return process::Failed(absl::StatusCode::kNotFound,
                         {absl::StrCat(name, " is not running"), "",
                          name == kBench ? process::Command({"bench", "write"})
                                         : process::Command({"restart", name})});
}

// Signals all of them at once, then waits for each.
absl::Status Launcher::EndAll(const ProcessNames& names, int signal, int timeout_ms) {
  std::vector<FolderProcess> ending;
  for (const std::string& name : names) {
    RETURN_IF_ERROR(DisableRestart(dir(), name));
    if (const auto identity = Running(name); identity.ok()) ending.push_back({name, *identity});
  }
  return End(ending, signal, timeout_ms);
}

absl::Status Launcher::End(const std::vector<FolderProcess>& processes, int signal,
                           int timeout_ms) {
  for (const auto& [name, identity] : processes) {
    // NOT_FOUND: it has just ended by itself, which is what was asked for.
    Signal(identity, signal).IgnoreError();
    Signal(identity, SIGCONT).IgnoreError();
  }
  for (const auto& [name, identity] : processes) {
    absl::Status ended =
        process::WaitUntil({absl::StrCat(name, " (", Pid(identity), ") to exit"),
                            process::Millis(timeout_ms), process::Command({"doctor"})},
                           [&identity = identity]() -> absl::StatusOr<bool> {
                             return launcher::StateOf(identity) == ProcessState::kDown;
                           });
    if (!ended.ok()) return ended;
  }
  return absl::OkStatus();
}

absl::Status Launcher::Stop(const ProcessNames& names) {
  ProcessNames running = names;
  std::erase_if(running,
                [&](const std::string& name) { return StateOf(name) == ProcessState::kDown; });
  const absl::Status polite = EndAll(names, SIGTERM, kStopTimeoutMs);
  if (absl::IsDeadlineExceeded(polite)) {
    options().say("killing the processes that did not stop in time");
    RETURN_IF_ERROR(EndAll(names, SIGKILL, kKillTimeoutMs));
  }
  for (const std::string& name : running) options().say(name + " stopped");
  for (const std::string& name : names) dir().Forget(name);
  return absl::OkStatus();
}

absl::Status Launcher::StopStrays() {
  const std::vector<FolderProcess> strays = dir().Strays();
  absl::Status ended = End(strays, SIGTERM, kStopTimeoutMs);
  if (absl::IsDeadlineExceeded(ended)) ended = End(strays, SIGKILL, kKillTimeoutMs);
  if (!ended.ok()) return ended;
  for (const FolderProcess& stray : strays) {
    options().say(
        absl::StrCat(Pid(stray.identity), " stopped; it ran in this directory as ", stray.name));
  }
  return absl::OkStatus();
}

absl::Status Launcher::Kill(const ProcessNames& names) {
  std::vector<std::string> lines;
  for (const std::string& name : names) {
    if (const auto identity = Running(name); identity.ok()) {
      lines.push_back(absl::StrCat(name, " killed (", Pid(*identity), ")"));
    } else if (names.size() == 1) {
      return identity.status();
    }
  }
  RETURN_IF_ERROR(EndAll(names, SIGKILL, kKillTimeoutMs));
  for (const std::string& name : names) {
    // A supervisor may already have recorded the next mount.
    if (!HasServer(dir(), name)) dir().Forget(name);
  }
  for (const std::string& line : lines) options().say(line);
  return absl::OkStatus();
}

absl::Status Launcher::Pause(const ProcessNames& names) {
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(const auto identity, Running(name));
    RETURN_IF_ERROR(Signal(identity, SIGSTOP));
    absl::Status stopped = process::WaitUntil(
        {name + " to stop", process::Millis(2'000), process::Command({"doctor"})},
        [&]() -> absl::StatusOr<bool> { return StateOf(name) != ProcessState::kUp; });
    if (!stopped.ok()) return stopped;
    options().say(absl::StrCat(name, " paused (", Pid(identity), ")"));
  }
  return absl::OkStatus();
}

absl::Status Launcher::Resume(const ProcessNames& names) {
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(const auto identity, Running(name));
    RETURN_IF_ERROR(Signal(identity, SIGCONT));
    options().say(absl::StrCat(name, " resumed (", Pid(identity), ")"));
  }
  return absl::OkStatus();
}

absl::Status Launcher::Restart(const ProcessNames& names) {
  ProcessNames running;
  for (const std::string& name : names) {
    if (StateOf(name) != ProcessState::kDown) running.push_back(name);
  }
  RETURN_IF_ERROR(Stop(running));
  return Start(names);
}

absl::Status Launcher::Wipe(const ProcessNames& nodes) {
  RETURN_IF_ERROR(EndAll(nodes, SIGKILL, kKillTimeoutMs));
  for (const std::string& node : nodes) {
    dir().Forget(node);
    RETURN_IF_ERROR(dir().WipeData(node));
    options().say(node + " killed, and its data deleted");
  }
  RETURN_IF_ERROR(Start(nodes));
  return EnsureFormed().status();
}

}  // namespace hexad::launcher
