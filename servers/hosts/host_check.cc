#include "servers/hosts/host_check.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <future>
#include <utility>

#include "absl/strings/str_cat.h"
#include "process/json/fields.h"
#include "process/machine/run_program.h"
#include "process/read_file.h"
#include "process/unique_fd.h"
#include "servers/engines/serve_script.h"
#include "servers/hosts/server_needs.h"
#include "servers/hosts/standby_mount.h"

namespace hexad::servers {
namespace {

// In checks, so that a pause of this process does not count.
constexpr int kHungAfter = 10;
constexpr int kGiveUpServerAfter = 15;

// Like the server's log it is not synced, so a disk that is only busy passes. So does a full one: the
// hosts store the same data, and fill up together.
absl::Status WriteHeartbeat(const std::string& state_dir) {
  const process::UniqueFd file(
      open((state_dir + "/heartbeat").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if ((file.is_open() && write(file.get(), "\n", 1) == 1) || errno == ENOSPC)
    return absl::OkStatus();
  return absl::ErrnoToStatus(errno, "it cannot write to " + state_dir);
}

// 0 without a bundle, as on Kubernetes.
int InstalledBundleSerial(const std::string& cluster_file) {
  const auto manifest = std::filesystem::path(cluster_file).replace_filename("bundle.json");
  const auto fields = [](process::JsonValue json, int& serial) { json.Field("serial", serial); };
  return process::ReadJson(process::ReadFile(manifest).value_or(""), 0, fields).value_or(0);
}

}  // namespace

HostCheck::HostCheck(CandidateOptions options, const control::Connections& nodes)
    : options_(std::move(options)),
      peers_(nodes, options_.volume),
      shard_peers_(nodes),
      thread_([this] { Run(); }) {
  peers_.SetInterval(process::Millis(3'000));
}

HostCheck::~HostCheck() {
  {
    const absl::MutexLock lock(&mutex_);
    stopping_ = true;
  }
  wake_.Signal();
  thread_.join();
}

HostCheck::Result HostCheck::Exchange(Subject subject) {
  const absl::MutexLock lock(&mutex_);
  subject_ = std::move(subject);
  has_stepped_ = true;
  return result_;
}

HostCheck::Peers HostCheck::HeardPeers() const {
  Peers peers = peers_.latest().value_or(Peers());
  std::erase_if(peers, [this](const auto& one) { return one.name == options_.advertise; });
  return peers;
}

void HostCheck::Run() {
  std::future<absl::Status> heartbeat;
  std::future<Result> check;
  for (int disk_failed = 0, check_late = 0;;) {
    const auto next = std::chrono::steady_clock::now() + std::chrono::seconds(1);
    if (!heartbeat.valid())
      heartbeat = std::async(std::launch::async, WriteHeartbeat, options_.state_dir);
    if (!check.valid()) {
      const absl::MutexLock lock(&mutex_);
      check = std::async(std::launch::async, &HostCheck::Examine, this, subject_);
    }
    absl::Status disk = absl::UnavailableError("its disk at " + options_.state_dir + " hangs");
    if (heartbeat.wait_until(next) == std::future_status::ready) disk = heartbeat.get();
    disk_failed = disk.ok() ? 0 : disk_failed + 1;
    check_late = check.wait_until(next) == std::future_status::ready ? 0 : check_late + 1;
    const absl::MutexLock lock(&mutex_);
    if (check_late == 0) result_ = check.get();
    result_.disk_failed = disk_failed >= kHungAfter;
    if (result_.disk_failed) {
      HandleFailedDisk(std::string(disk.message()), disk_failed);
    } else if (check_late >= kHungAfter) {
      result_.fitness.obstacle = {"", "reading the server's programs or files hangs",
                                  "check its disks and network mounts"};
    }
    while (!stopping_ && wake_.WaitUntil(&mutex_, next)) {
    }
    if (stopping_) return;
  }
}

void HostCheck::HandleFailedDisk(const std::string& why, int seconds) {
  result_.fitness.obstacle = {"", why, "repair that disk; the host then stands by again"};
  // A clean stop would wait for the disk. The keeper kills the server. It may have exited already.
  if (seconds >= kGiveUpServerAfter && subject_.mount &&
      HasSuccessor(HeardPeers(), subject_.spec)) {
    process::Signal(*subject_.mount, SIGKILL).IgnoreError();
  }
  if (std::exchange(has_stepped_, false)) return;
  subject_.report.fitness = result_.fitness;  // the supervisor is blocked, and cannot report it
  AnnounceCandidate(options_.volume, subject_.report);
}

HostCheck::Result HostCheck::Examine(const Subject& subject) {
  Result result{.fitness = {.bundle = InstalledBundleSerial(options_.topology)}};
  const uint64_t generation = subject.spec.run_generation();
  if (std::exchange(needs_generation_, generation) != generation) needs_ = {};
  const Engine* engine = FindEngine(subject.spec.engine);
  if (engine == nullptr || subject.spec.stopped) return result;
  program_dirs_ = ProgramDirsOnHost(options_, engine->name);
  const Peers peers = HeardPeers();
  const ServerReport* active = ActiveCandidateOf(peers);
  if (subject.server != 0) {
    ExamineServer(*engine, subject, result);
    const absl::Status told = shard_peers_.Step(subject.spec.shard, subject.report.epoch,
                                                ServingOnHost(options_), peers_.callers());
    if (!told.ok()) result.notice = "it may not reach all shards: " + process::ProblemOf(told).what;
  } else if (active != nullptr && active->generation == subject.spec.generation &&
             active->fitness && active->fitness->needs) {
    needs_ = *active->fitness->needs;
  }
  result.fitness.obstacle = FindObstacle(*engine, result.fitness.bundle, peers);
  return result;
}

void HostCheck::ExamineServer(const Engine& engine, const Subject& subject, Result& result) {
  if (std::exchange(server_, subject.server) != subject.server)
    needs_.version = InstalledVersion(engine);
  const auto maps = process::ReadFile(absl::StrCat("/proc/", subject.server, "/maps"));
  if (absl::IsPermissionDenied(maps.status())) {
    result.notice =
        absl::StrCat("standbys are not checked for its libraries: ", maps.status().message());
  }
  const MappedCode code = ParseMappedCode(maps.value_or(""));
  needs_.files = code.files;
  for (const std::string& file : FilesInOptions(engine, subject.spec.options)) {
    if (access(file.c_str(), F_OK) == 0) needs_.files.push_back(file);  // it may be a pattern
  }
  std::erase_if(needs_.files, [this](const std::string& file) {  // in the server's own mounts
    return file.starts_with(kServerFolder) || file.starts_with(kServerTemporary) ||
           file.starts_with(options_.state_dir);
  });
  result.fitness.needs = needs_;
  if (code.replaced.empty()) return;
  result.notice =
      absl::StrCat("it still runs the old ", code.replaced, ", until a restart or hexad ",
                   engine.name, " ", options_.volume, " --switch-to HOST");
}

std::optional<process::Problem> HostCheck::FindObstacle(const Engine& engine, int bundle,
                                                        const Peers& peers) {
  if (!program_dirs_.ok())
    return process::Problem{"", process::ProblemOf(program_dirs_.status()).what,
                            "install its bundle again"};
  if (!engine.IsInstalled(*program_dirs_))
    return process::Problem{"", engine.title + " is not installed", engine.install};
  for (const ServerReport& peer : peers) {
    if (bundle == 0 || !peer.fitness || peer.fitness->bundle <= bundle) continue;
    return process::Problem{
        "",
        absl::StrCat("it has bundle ", bundle, " and ", peer.name, " has ", peer.fitness->bundle,
                     ", so its password or certificate may be outdated"),
        "copy its newest bundle there, and run hexad join"};
  }
  return FindUnmetNeed(engine, program_dirs_->empty() ? InstalledVersion(engine) : needs_.version,
                       needs_);
}

// Empty if several versions may be installed. The program's path is among the needs in any case.
std::string HostCheck::InstalledVersion(const Engine& engine) {
  if (engine.name == "postgres" || !program_dirs_.ok() || !program_dirs_->empty()) return "";
  const std::string program = LastOf(engine.program);
  std::error_code absent;
  const auto written = std::filesystem::last_write_time(program, absent);
  if (absent) return "";
  if (std::exchange(program_written_, written) != written || version_.empty()) {
    std::vector<std::string> command = {program, "--version"};
    if (engine.name != "redis") command.insert(command.begin() + 1, "--no-defaults");
    version_ = ParseEngineVersion(process::RunProgram(command).text);
  }
  return version_;
}

}  // namespace hexad::servers
