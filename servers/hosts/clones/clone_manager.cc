#include "servers/hosts/clones/clone_manager.h"

#include <poll.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "process/sockets.h"
#include "process/status_macros.h"
#include "quorum/sets/membership.h"
#include "servers/hosts/candidate_metrics.h"
#include "servers/hosts/clones/candidate_starter.h"
#include "servers/hosts/clones/clone_link.h"
#include "servers/hosts/standby_mount.h"
#include "servers/reports/candidate_watch.h"
#include "servers/reports/manager_report.h"
#include "servers/supervisor_times.h"

namespace hexad::servers {
namespace {

class CloneManager {
 public:
  CloneManager(CandidateOptions options, const std::string& unit, control::Connections nodes,
               CandidateMetrics& metrics, control::Progress progress)
      : options_(std::move(options)),
        progress_(std::move(progress)),
        nodes_(std::move(nodes)),
        metrics_(metrics),
        starter_(unit) {}

  absl::Status Run() {
    ASSIGN_OR_RETURN(policy_, LoadClonePolicy(options_.topology));
    const std::string path = absl::StrCat(options_.state_dir, "/", kManagerSocket);
    const process::UniqueFd socket = process::BindUnix(path, {.type = SOCK_SEQPACKET});
    if (!socket.is_open() || chmod(path.c_str(), 0600) != 0 || listen(socket.get(), SOMAXCONN) != 0)
      return absl::ErrnoToStatus(errno, "cannot listen on " + path);
    while (!progress_.interrupted()) {
      starter_.ReapChildren();
      PollRegisters();
      ServeCandidates(socket.get());
      std::string report;
      std::vector<pollfd> sockets = {{socket.get(), POLLIN, 0}};
      for (auto& [volume, clone] : clones_) {
        const std::optional<CloneState> state = Step(volume, clone);
        if (state) report += EncodeCloneEntry(volume, *state, clone.spec.generation);
        if (clone.paused_generation == 0) continue;
        for (const int fd : clone.listeners.descriptors()) sockets.push_back({fd, POLLIN, 0});
      }
      if (has_listed_) Announce(report);
      for (const process::UniqueFd& one : connections_) sockets.push_back({one.get(), POLLIN, 0});
      poll(sockets.data(), sockets.size(), static_cast<int>(kSteadyTick.count()));
    }
    clones_.clear();  // clients try another host while the candidates stop
    return absl::OkStatus();
  }

 private:
  using Specs = std::map<std::string, control::ServerSpec>;

  static constexpr process::Millis kListInterval{1'000};
  static constexpr process::Millis kRestartDelay{1'000};
  static constexpr int kStartsBeforeFailure = 5;

  struct Clone {
    control::ServerSpec spec;
    absl::Status refusal;
    uint64_t paused_generation = 0;  // 0: it needs a candidate
    Listeners listeners;
    bool has_run = false;
    int starts = 0;  // since a candidate last called
    process::Millis start_at{};
  };

  void Log(const absl::Status& status) const {
    if (status.ok()) return;
    const process::Problem story = process::ProblemOf(status);
    progress_.say(
        absl::StrCat("hexad serve: ", story.what, story.why.empty() ? "" : ": ", story.why));
  }

  void LogChange(absl::Status& last, const absl::Status& status) const {
    if (std::exchange(last, status) != status) Log(status);
  }

  // On another thread. It reconnects after an error, because `recover` changes the cluster's id.
  absl::StatusOr<Specs> ListSpecs() {
    if (calls_ == nullptr) {
      ASSIGN_OR_RETURN(calls_, nodes_.ConnectNodes());
    }
    auto specs = control::ListServerSpecs(calls_, Duration::Seconds(3));
    if (!specs.ok()) calls_.reset();
    return specs;
  }

  void PollRegisters() {
    if (listing_.valid() && listing_.wait_for(process::Millis(0)) == std::future_status::ready) {
      const auto specs = listing_.get();
      const auto policy = LoadClonePolicy(options_.topology);
      if (policy.ok()) policy_ = *policy;
      LogChange(list_error_, specs.ok() ? policy.status() : specs.status());
      // That listing has carried our first report.
      if (specs.ok() && has_listed_) NoteReady();
      if (specs.ok()) FollowSpecs(*specs);
      FollowCandidates();
    }
    if (has_listed_ && !announced_) return;
    if (listing_.valid() || MonotonicMillis() < list_at_) return;
    list_at_ = MonotonicMillis() + kListInterval;
    listing_ = std::async(std::launch::async, &CloneManager::ListSpecs, this);
  }

  void NoteReady() {
    if (listed_ == nullptr) {
      listed_ = &metrics_.server().Gauge("hexad_clones_listed", "Clones that are served or paused");
      progress_.say("hexad serve: the clone manager on " + options_.advertise + " is ready");
    }
    listed_->Set(static_cast<double>(clones_.size()));
  }

  void FollowSpecs(Specs specs) {
    std::erase_if(specs, [this](const auto& entry) {
      const auto& [volume, spec] = entry;
      return spec.clone_id == 0 || spec.stopped || policy_.IsOrigin(volume) ||
             !quorum::CheckVolumeName(volume).ok();
    });
    std::erase_if(clones_, [&](const auto& entry) {
      const auto found = specs.find(entry.first);
      const bool is_gone =
          found == specs.end() || found->second.clone_id != entry.second.spec.clone_id;
      if (is_gone) metrics_.Retire(entry.first);
      return is_gone;
    });
    for (const auto& [volume, spec] : specs) {
      if (clones_.size() == kMaxServedClones && !clones_.contains(volume)) continue;
      Clone& clone = clones_[volume];
      clone.spec = spec;
      LogChange(clone.refusal, CheckPermitted(policy_, volume, spec));
      // A reboot must not wake them all.
      if (!has_listed_ && clone.refusal.ok() && spec.endpoint.pause_after_ms > 0 &&
          !HasCandidate(volume)) {
        clone.paused_generation = spec.generation;
      }
    }
    has_listed_ = true;
    LogChange(sweep_error_, RemoveUnusedDirectories());
  }

  // If a port is taken, a candidate reports that.
  bool Listen(Clone& clone) const {
    return std::ranges::all_of(clone.spec.PublicPorts(), [&](int port) {
      return clone.listeners.Open(absl::StrCat(PublicListenHost(options_), ":", port)).ok();
    });
  }

  // While any host runs or wants the server, all have candidates, so that they are checked.
  void FollowCandidates() {
    const std::vector<proto::Caller> callers = watch_.callers();
    for (auto& [volume, clone] : clones_) {
      ServerReport own{.endpoint = CandidateEndpoint{.wants_server = clone.paused_generation == 0}};
      for (const ServerReport& host : CandidatesOf(callers, volume)) {
        if (host.name == options_.advertise) {
          own = host;
        } else if (host.is_active() || (host.endpoint && host.endpoint->wants_server)) {
          clone.paused_generation = 0;
        }
      }
      metrics_.Set(volume, own, clone.spec);
    }
  }

  static bool IsLocked(process::FileLock lock) { return !lock.TryAcquire().value_or(true); }

  bool HasCandidate(const std::string& volume) const {
    return IsLocked(ServeLock(CloneDirectory(options_.state_dir, volume)));
  }

  // They hold only caches and temporary files.
  absl::Status RemoveUnusedDirectories() const {
    const std::string all = CloneDirectory(options_.state_dir, "");
    std::error_code error;
    std::filesystem::directory_iterator at(all, error);
    if (error == std::errc::no_such_file_or_directory) return absl::OkStatus();
    while (!error && at != std::filesystem::directory_iterator()) {
      const std::string volume = at->path().filename();
      if (!clones_.contains(volume) && !HasCandidate(volume) &&
          !IsLocked(process::FileLock(MountFilesOf({.state_dir = at->path()}).epoch))) {
        std::filesystem::remove_all(at->path(), error);
      }
      if (!error) at.increment(error);
    }
    return absl::ErrnoToStatus(error.value(), "cannot clean up " + all);
  }

  // Returns what to report, unless a candidate does that.
  std::optional<CloneState> Step(const std::string& volume, Clone& clone) {
    if (clone.refusal.ok() && clone.paused_generation == clone.spec.generation &&
        !clone.listeners.HasWaitingClient() &&
        (clone.listeners.descriptors().size() == clone.spec.PublicPorts().size() ||
         Listen(clone))) {
      return clone.has_run ? CloneState::kPaused : CloneState::kUntried;
    }
    clone.paused_generation = 0;
    if (HasCandidate(volume)) return std::nullopt;
    if (clone.refusal.ok() && MonotonicMillis() >= clone.start_at) {
      clone.starts = std::min(clone.starts + 1, kStartsBeforeFailure);
      clone.start_at = MonotonicMillis() + clone.starts * kRestartDelay;
      Log(starter_.Start(volume));
    }
    if (clone.refusal.ok() && clone.starts < kStartsBeforeFailure) return std::nullopt;
    clone.listeners = {};
    return clone.refusal.ok() ? CloneState::kCannotStart : CloneState::kNotPermitted;
  }

  void ServeCandidates(int socket) {
    process::UniqueFd accepted(accept4(socket, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (accepted.is_open()) connections_.push_back(std::move(accepted));
    std::erase_if(connections_, [this](const process::UniqueFd& connection) {
      if (pollfd ready{connection.get(), POLLIN, 0}; poll(&ready, 1, 0) <= 0) return false;
      Log(SwapListeners(connection.get()));
      return true;
    });
  }

  // See CloneLink.
  absl::Status SwapListeners(int connection) {
    Listeners passed;
    ASSIGN_OR_RETURN(const std::string text, passed.Receive(connection));
    const size_t space = text.find(' ');
    const auto found = clones_.find(text.substr(0, space));
    uint64_t generation = 0;
    if (found == clones_.end() || !absl::SimpleAtoi(text.substr(space + 1), &generation))
      return absl::NotFoundError("a candidate called for a clone that is not listed: " + text);
    Clone& clone = found->second;
    // A candidate that has given up waiting keeps its own sockets.
    RETURN_IF_ERROR(std::exchange(clone.listeners, {}).Send(connection, text));
    clone.listeners = std::move(passed);
    clone.paused_generation = generation;
    clone.has_run = true;
    clone.starts = 0;
    return absl::OkStatus();
  }

  // The next listing carries it.
  void Announce(const std::string& report) {
    if (std::exchange(announced_, report) == report) return;
    proto::AnnounceCaller({.kind = kManagerCaller, .name = options_.advertise, .state = report});
    list_at_ = {};
  }

  const CandidateOptions options_;
  const control::Progress progress_;
  const control::Connections nodes_;
  CandidateMetrics& metrics_;
  CandidateStarter starter_;
  CandidateWatch watch_{nodes_, ""};
  ClonePolicy policy_;
  std::map<std::string, Clone> clones_;         // by volume
  std::vector<process::UniqueFd> connections_;  // of candidates
  std::optional<std::string> announced_;
  prometheus::Gauge* listed_ = nullptr;
  bool has_listed_ = false;
  absl::Status list_error_;
  absl::Status sweep_error_;
  process::Millis list_at_{};
  std::shared_ptr<compute::NodeCalls> calls_;   // only for ListSpecs
  std::future<absl::StatusOr<Specs>> listing_;  // last, so that it ends first
};

}  // namespace

absl::Status RunCloneManager(CandidateOptions options, const std::string& unit,
                             const control::Progress& progress) {
  RETURN_IF_ERROR(CheckCandidateOptions(options));
  ASSIGN_OR_RETURN(const HostProcess host, StartHostProcess(options));
  ASSIGN_OR_RETURN(const auto metrics, CandidateMetrics::Start(options.metrics));
  return CloneManager(std::move(options), unit, host.nodes, *metrics, progress).Run();
}

}  // namespace hexad::servers
