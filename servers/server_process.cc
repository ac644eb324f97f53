#include "servers/server_process.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "process/messages/explain.h"
#include "process/mount_table.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "servers/server_filter.h"

namespace hexad::servers {
namespace {

namespace fs = std::filesystem;

constexpr std::chrono::seconds kProbeInterval{1};
constexpr std::chrono::seconds kLoggedProbeInterval{5};
constexpr std::chrono::seconds kResumeInterval{2};

size_t FileBytes(const std::string& path) {
  std::error_code absent;
  const auto size = fs::file_size(path, absent);
  return absent ? 0 : size;
}

std::ifstream ChildrenOfMainThread(pid_t pid) {
  return std::ifstream(absl::StrCat("/proc/", pid, "/task/", pid, "/children"));
}

// Mount and keeper each fork their first child from the main thread.
std::optional<process::ProcessIdentity> FirstChild(
    const std::optional<process::ProcessIdentity>& parent) {
  if (!parent) return std::nullopt;
  pid_t pid = 0;
  ChildrenOfMainThread(parent->pid) >> pid;
  const auto child = process::Inspect(pid);
  if (!child || process::StateOf(*parent) == process::ProcessState::kDown) return std::nullopt;
  return child->identity;
}

// Empty if the process has exited.
std::string MountNamespaceOf(const fs::path& proc) {
  std::error_code gone;
  return fs::read_symlink(proc / "ns/mnt", gone).string();
}

// If a process survives, the core escalates, and status reports the overdue stop.
void SignalIfRunning(const std::optional<process::ProcessIdentity>& target, int number) {
  if (target) process::Signal(*target, number).IgnoreError();
}

}  // namespace

absl::Status CheckInstalled(const Engine& engine, const std::vector<std::string>& program_dirs) {
  if (engine.IsInstalled(program_dirs)) return absl::OkStatus();
  return process::Failed(absl::StatusCode::kNotFound,
                         {engine.title + " is not installed", "it is not at " + engine.program,
                          engine.install + ", or name its directory with --bin"});
}

absl::Status PrepareServerDirectories(const Serving& serving) {
  std::error_code error;
  fs::remove_all(serving.temporary, error);
  if (!error) fs::create_directories(serving.temporary, error);
  if (error) return absl::ErrnoToStatus(error.value(), "cannot create " + serving.temporary);
  if (serving.user.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(EnsureServerAccount(serving.user));
  for (const char* folder : {kServerFolder, kServerTemporary}) {
    fs::create_directories(folder, error);
    for (const fs::path& made : {fs::path(folder).parent_path(), fs::path(folder)}) {
      if (!error) fs::permissions(made, fs::perms(0755), error);
    }
    if (error) return absl::ErrnoToStatus(error.value(), absl::StrCat("cannot create ", folder));
  }
  return absl::OkStatus();
}

bool RunsUnderLease(pid_t mount) {
  return std::ranges::count(process::ArgumentsOf(mount), "--lease") > 0;
}

ServerProcess::ServerProcess(const Engine& engine, Serving serving, MountFiles files,
                             process::ProcessIdentity mount)
    : engine_(engine),
      serving_(std::move(serving)),
      mount_(std::move(mount)),
      log_(std::move(files.log)),
      epoch_file_(std::move(files.epoch)) {}

// Everything in it will be killed, so it must be the mount's own. That is certain once a private mount
// has mounted its volume.
void ServerProcess::PinNamespace() {
  const auto words = process::ArgumentsOf(mount_.pid);
  const auto flag = std::ranges::find(words, "--dir");
  if (words.end() - flag < 2 || std::ranges::count(words, "--private") == 0) return;
  const auto mounted = hexad::process::MountTable::Of(mount_.pid).At(flag[1]);
  if (!mounted || !mounted->is_hexad()) return;
  const std::string proc = absl::StrCat("/proc/", mount_.pid);
  const std::string name = MountNamespaceOf(proc);
  if (name == MountNamespaceOf("/proc/self")) return;
  namespace_pin_ = std::ifstream(proc + "/ns/mnt");
  if (namespace_pin_.is_open() && process::StateOf(mount_) != process::ProcessState::kDown)
    namespace_ = name;
}

// Once the server has served, the file holds this mount's latest epoch until the mount exits.
void ServerProcess::NoteEpoch() {
  if (namespace_.empty()) PinNamespace();
  if (!epoch_ && !RunsUnderLease(mount_.pid)) return;
  std::ifstream in(epoch_file_);
  EpochId epoch;
  char dot = 0;
  in >> epoch.number >> dot >> std::hex >> epoch.claimant;
  if (in && !namespace_.empty() && process::StateOf(mount_) != process::ProcessState::kDown)
    epoch_ = epoch;
}

// Processes survive if mount and keeper are killed together, but stay in the mount's namespace.
// A PostgreSQL backend among them could serve stale rows from its buffers.
bool ServerProcess::KillSurvivors() const {
  if (namespace_.empty()) return false;
  bool found = false;
  std::error_code error;
  for (fs::directory_iterator all("/proc", error), end; !error && all != end;
       all.increment(error)) {
    pid_t pid = 0;
    if (!absl::SimpleAtoi(all->path().filename().string(), &pid)) continue;
    if (MountNamespaceOf(all->path()) != namespace_) continue;
    found = true;
    if (const auto survivor = process::Inspect(pid)) SignalIfRunning(survivor->identity, SIGKILL);
  }
  return found || static_cast<bool>(error);
}

bool ServerProcess::HasExited() {
  if (!keeper_) keeper_ = FirstChild(mount_);
  if (process::StateOf(mount_) != process::ProcessState::kDown) return false;
  SignalIfRunning(keeper_, SIGCONT);
  return (!keeper_ || process::StateOf(*keeper_) == process::ProcessState::kDown) &&
         !KillSurvivors();
}

std::vector<int> ServerProcess::Pids() {
  if (!server_) server_ = FirstChild(FirstChild(mount_));
  if (!server_) return {mount_.pid};
  return {mount_.pid, server_->pid};
}

std::string ServerProcess::IdleMark() const {
  const auto server = FirstChild(keeper_);
  if (!server) return "";
  const std::string proc = absl::StrCat("/proc/", server->pid);
  const std::string status = hexad::process::ReadFile(proc + "/status").value_or("");
  const size_t switches = status.find("voluntary_ctxt_switches");
  const bool is_busy =
      absl::StrContains(status, "State:\tR") || absl::StrContains(status, "State:\tD") ||
      hexad::process::ReadFile(proc + "/wchan").value_or("") == "request_wait_answer";
  return is_busy || switches == std::string::npos ? "" : status.substr(switches);
}

// The keeper resumes a stopped server, but not PostgreSQL's children, which have their own process
// groups. One that holds a lock would block commits while the probe still succeeds.
void ServerProcess::ResumeChildren() {
  if (Clock::now() - children_resumed_ < kResumeInterval) return;
  children_resumed_ = Clock::now();
  const auto server = FirstChild(keeper_);
  if (!server) return;
  std::ifstream children = ChildrenOfMainThread(server->pid);
  for (pid_t pid = 0; children >> pid;) {
    const auto child = process::Inspect(pid);
    if (child && child->stopped) SignalIfRunning(child->identity, SIGCONT);
  }
}

void ServerProcess::PollProbe(bool has_served, size_t log_bytes) {
  const Clock::time_point now = Clock::now();
  if (!probe_) {
    // A server that speaks first logs every client that does not log in.
    const auto interval = engine_.hello.empty() ? kLoggedProbeInterval : kProbeInterval;
    const bool is_due = has_served ? now - probe_sent_ >= interval
                                   : startup_probes_.IsDue(now, log_bytes) || eager_probes_ > 0;
    if (!is_due) return;
    idle_mark_ = IdleMark();
    probe_sent_ = now;
    probe_.emplace(engine_, serving_);
  }
  if (const auto greeting = probe_->Poll()) {
    probe_.reset();
    startup_probes_.Knocked(now, log_bytes);
    health_ = ServerHealth::kSilent;
    if (greeting == Greeting::kServes) health_ = ServerHealth::kServing;
    if (greeting == Greeting::kNotYet) health_ = ServerHealth::kRecovering;
    if (greeting == Greeting::kNotYet && eager_probes_ > 0) --eager_probes_;
  } else if (now - probe_sent_ >= kProbeInterval) {
    const bool is_idle = !idle_mark_.empty() && idle_mark_ == IdleMark();
    health_ = is_idle ? ServerHealth::kStalled : ServerHealth::kSilent;
  }
}

ServerHealth ServerProcess::CheckHealth(bool has_served) {
  if (has_served) NoteEpoch();
  const process::ProcessState state = process::StateOf(mount_);
  if (state == process::ProcessState::kPaused) return ServerHealth::kFrozen;
  if (state == process::ProcessState::kDown) return ServerHealth::kSilent;
  ResumeChildren();
  const size_t log_bytes = FileBytes(log_);
  const bool has_logged = std::exchange(log_bytes_, log_bytes) != log_bytes;
  PollProbe(has_served, log_bytes);
  if (health_ == ServerHealth::kServing) NoteEpoch();
  if (health_ == ServerHealth::kServing) wal_watch_.Step();
  const bool progresses = !has_served && has_logged && health_ != ServerHealth::kServing;
  return progresses ? ServerHealth::kRecovering : health_;
}

void ServerProcess::Resume() const {
  SignalIfRunning(keeper_, SIGCONT);
  SignalIfRunning(mount_, SIGCONT);
}

// The keeper passes the signal to the server alone. The mount would signal the process group.
void ServerProcess::Stop() {
  if (!keeper_) keeper_ = FirstChild(mount_);
  if (!keeper_) return KillMount();
  SignalIfRunning(keeper_, engine_.stop_signal);
  Resume();
}

void ServerProcess::StopMount() {
  SignalIfRunning(mount_, SIGTERM);
  Resume();
}

void ServerProcess::KillServer() {
  SignalIfRunning(FirstChild(keeper_), SIGKILL);
  Resume();
}

void ServerProcess::KillMount() {
  SignalIfRunning(mount_, SIGKILL);
  Resume();
}

}  // namespace hexad::servers
