// A server's supervisors, mounts and spec in memory, behind ServerControl. The supervisors and the
// commands are the real ones. Time passes only in Run, which is also how a command sleeps.
//
// The lease, the engine and a host's disk check are models, with the times that the guides state.
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "servers/commands/commands.h"
#include "servers/supervisor.h"

namespace hexad::servers {

class MemoryServers final : public ServerControl {
 public:
  using SavedServer = SavedServer;
  // On one machine, a supervisor mounts the volume when it is free. On hosts, mounts stand by.
  enum class Layout : uint8_t { kOneMachine, kHosts };

  static constexpr Duration kTick = Duration::Millis(50);
  static constexpr Duration kStartTakes = Duration::Millis(200);
  static constexpr Duration kLeaseKillsAfter = Duration::Millis(4'500);
  static constexpr Duration kLeaseEndsAfter = Duration::Seconds(5);
  static constexpr Duration kDiskTimeout = Duration::Seconds(15);
  // What the engine does with these options.
  static constexpr char kReloadable[] = "reloadable";
  static constexpr char kInvalid[] = "invalid";  // a running server notices that
  static constexpr char kFailsAtStart[] = "fails-at-start";

  struct Mount {
    int pid = 0;
    uint64_t run_generation = 0;
    std::vector<std::string> options = {};
    uint32_t epoch = 0;  // 0: it stands by
    Duration opened = {};
    bool has_served = false;
    bool ignores_stop = false;
    std::optional<ServerHealth> fault = {};
    std::optional<RunExit> exit = {};
  };

  // A host, or a zone of one machine.
  struct Host final : ServerSite {
    Host(MemoryServers& servers, std::string name) : world(servers), report{std::move(name)} {
      StartSupervisor();
    }
    void StartSupervisor() {
      supervisor.emplace(*this, nullptr, [this] { return Supervisor::Time(world.now.millis()); });
    }
    bool has_volume() const { return mount && mount->epoch != 0 && !mount->exit; }
    bool has_storage() const { return world.has_quorum && !is_cut_off; }
    void End(bool was_fenced = false) {
      if (mount && !mount->exit) mount->exit = {"it on " + report.name, was_fenced};
    }

    absl::Status Follow() override { return absl::OkStatus(); }
    std::optional<RunExit> PollExit() override { return mount ? mount->exit : std::nullopt; }
    void ForgetRun(bool /*return_lease*/) override {
      if (mount && mount->epoch == world.epoch && has_storage()) world.leased_until = {};
      mount.reset();
    }
    ServerObservation Observe(ServerPhase /*phase*/, bool /*failed*/, bool /*exiting*/) override {
      if (has_storage()) spec = world.saved.spec;
      const bool gives_up = disk_failed_at && world.now - *disk_failed_at >= kDiskTimeout &&
                            HasSuccessor(world.Reports(this), spec);
      if (gives_up) End();
      ServerObservation seen{
          .generation = control::ServingGeneration(spec),
          .should_run = !spec.stopped && !HoldsDown(spec, report.name) && !gives_up,
          .has_storage = has_storage(),
          .peer_has_storage = world.has_quorum,
          .is_preferred = world.on_hosts() || this == &world.hosts.front()};
      if (!mount) {
        if (!world.on_hosts() && !world.IsFree()) seen.holder = ServerObservation::Holder::kOther;
        return seen;
      }
      seen.holder = ServerObservation::Holder::kUs;
      seen.run_generation = mount->run_generation;
      seen.has_lease = world.uses_lease();
      const bool is_ready = world.now - mount->opened >= kStartTakes;
      seen.health = mount->epoch == 0 ? ServerHealth::kStandby
                                      : mount->fault.value_or(is_ready ? ServerHealth::kServing
                                                                       : ServerHealth::kRecovering);
      if (seen.health == ServerHealth::kServing) mount->has_served = true;
      seen.has_served = mount->has_served;
      return seen;
    }
    absl::Status Start(StartPermit /*permit*/) override {
      mount = {++world.last_pid, spec.run_generation(), spec.options};
      if (!world.on_hosts()) world.Open(*this);
      return absl::OkStatus();
    }
    void Signal(SupervisorCore::Action action) override {
      if (action != SupervisorCore::Action::kStop || !mount->ignores_stop) End();
    }
    void Announce(process::Problem& /*problem*/, Severity /*severity*/) override {}
    bool Publish(const SupervisorState& state) override {
      report.generation = spec.generation;
      report.phase = state.phase;
      if (mount) {
        report.phase = mount->epoch == 0 ? ServerPhase::kStandby
                                         : std::max(state.phase, ServerPhase::kStarting);
      }
      report.failure = state.failure;
      report.incident = state.incident;
      if (world.on_hosts()) {
        report.epoch = mount ? mount->epoch : 0;
        report.fitness = HostFitness();
        if (disk_failed_at) report.fitness->obstacle = {"", "its disk hangs", ""};
      } else {
        report.pid = 1;
        report.mount = mount ? mount->pid : 0;
        report.quorum = has_storage() ? WriteQuorum::kReached : WriteQuorum::kLost;
      }
      return false;
    }

    MemoryServers& world;
    ServerReport report;
    control::ServerSpec spec;
    std::optional<Supervisor> supervisor;  // nothing: it is dead or paused
    std::optional<Mount> mount;
    bool is_cut_off = false;
    bool fails_to_start = false;
    std::optional<ServerHealth> starts_with;  // a fault
    std::optional<Duration> disk_failed_at;
  };

  MemoryServers(Layout layout, int supervisors) : layout_(layout) {
    for (int i = 1; i <= supervisors; ++i) hosts.emplace_back(*this, "h" + std::to_string(i));
  }

  bool on_hosts() const { return layout_ == Layout::kHosts; }
  bool uses_lease() const { return hosts.size() > 1; }
  Host& host(int number) { return *std::next(hosts.begin(), number - 1); }
  // The one whose mount has opened the volume last, if that still runs.
  Host* writer() {
    const auto found = std::ranges::find_if(
        hosts, [this](const Host& one) { return one.has_volume() && one.mount->epoch == epoch; });
    return found == hosts.end() ? nullptr : &*found;
  }

  void Run(Duration length) {
    for (const Duration end = now + length; now < end;) {
      now = now + kTick;
      for (Host& one : hosts) StepMount(one);
      for (Host& one : hosts) {
        if (one.supervisor) one.supervisor->Step(/*is_exiting=*/false).value();
      }
    }
  }

  CommandContext context() {
    return {*this, [this](const std::string& line) { said.push_back(line); },
            [this] { return is_interrupted; }, [this] { return now; },
            [this](Duration length) { Run(length); }};
  }

  ServerView View() {
    ServerView view{.volume = saved.volume, .spec = saved.spec, .reports = Reports()};
    view.advice = {process::Command, [](const std::string& name) { return "logs of " + name; }};
    std::ranges::stable_partition(view.reports, [this](const ServerReport& one) {
      return one.is_active() && (one.epoch == epoch || !on_hosts());
    });
    if (on_hosts()) {
      view.min_epoch = epoch;
      view.needs_standby = true;
      return view;
    }
    view.last_error = saved.error;
    view.is_pausing = false;
    view.limits = {.without_supervisor = std::nullopt, .may_start_elsewhere = false};
    view.access = ClientAccess::kOpen;
    if (is_mounted_by_user) view.mount = {.kind = VolumeMount::Kind::kOfUser, .directory = "/mnt"};
    if (const Host* own = writer()) {
      view.mount = {VolumeMount::Kind::kOfServer, own->mount->pid,
                    own->mount->fault == ServerHealth::kFrozen};
    }
    return view;
  }

  absl::StatusOr<SavedServer> Read() override {
    if (saved.spec.generation == 0) return absl::NotFoundError("it has no server");
    return saved;
  }
  absl::StatusOr<ServerPlan> Plan(const ServerRequest& request) override {
    ASSIGN_OR_RETURN(control::ServerSpec spec, SpecToStart(saved.spec, request));
    spec.port = request.port.value_or(7432);
    if (!request.options.set.empty()) spec.options = request.options.set;
    return ServerPlan{saved, {saved.volume, spec}, IsBackingOff(View())};
  }
  absl::StatusOr<bool> TryOptions(const ServerRequest& /*request*/, bool restarts,
                                  ServerPlan& plan) override {
    control::ServerSpec& next = plan.next.spec;
    if (next.options == plan.current.spec.options) return true;
    if (!ServesSpec(View())) return false;
    if (next.options.front() == kInvalid) return absl::FailedPreconditionError("invalid option");
    if (restarts || next.options.front() != kReloadable) return false;
    SkipRestartIfPossible(control::ServerSpec(next), next);
    RETURN_IF_ERROR(Apply(plan.next, /*is_changed=*/true));
    writer()->mount->options = next.options;
    plan.current = plan.next;
    return true;
  }
  absl::Status Apply(SavedServer& server, bool is_changed) override {
    if (server.spec.generation != saved.spec.generation) return absl::AbortedError("changed");
    if (is_changed) ++server.spec.generation;
    saved = server;
    while (saved.spec.stopped && writer() != nullptr) Run(kTick);
    return absl::OkStatus();
  }
  absl::StatusOr<ObservedServer> Observe(const SavedServer& /*server*/) override {
    return ObservedServer{View(), writer() == nullptr ? "" : writer()->report.name};
  }
  absl::Status Hold(SavedServer& server, absl::FunctionRef<bool(bool)> rewrite) override {
    server = saved;
    const bool stops = !on_hosts() && !saved.spec.stopped;
    if (stops) {
      server.spec.adjusted_in = server.spec.generation + 1;
      server.spec.adjusted_from = 0;
      RETURN_IF_ERROR(Apply(server, /*is_changed=*/true));
      while (writer() != nullptr) Run(kTick);
    }
    rewrite(stops);
    return Apply(server, /*is_changed=*/stops);
  }
  absl::StatusOr<int> AwaitReplicas(const SavedServer& /*server*/) override { return replicas; }
  absl::Status Remove(const SavedServer& /*leftover*/) override {
    saved.spec = {};
    for (Host& one : hosts) one.End();
    return absl::OkStatus();
  }

  Duration now = Duration::Seconds(1);
  std::list<Host> hosts;
  SavedServer saved{.volume = "db"};
  uint32_t epoch = 0;  // raising it fences the writer
  Duration leased_until;
  int last_pid = 1;
  bool has_quorum = true;
  bool is_mounted_by_user = false;
  bool refuses_data = false;
  bool is_interrupted = false;
  absl::StatusOr<int> replicas = 0;
  std::vector<Duration> starts;  // of the engine
  std::vector<std::string> said;

 private:
  std::vector<ServerReport> Reports(const Host* except = nullptr) const {
    std::vector<ServerReport> reports;
    for (const Host& one : hosts) {
      const bool is_heard = one.supervisor && (!on_hosts() || !one.is_cut_off);
      if (is_heard && &one != except) reports.push_back(one.report);
    }
    return reports;
  }

  bool IsFree() { return !is_mounted_by_user && writer() == nullptr && now >= leased_until; }

  void Open(Host& host) {
    starts.push_back(now);
    host.mount->epoch = ++epoch;
    host.mount->opened = now;
    host.mount->fault = host.starts_with;
    if (uses_lease()) leased_until = now + kLeaseEndsAfter;
  }

  void StepMount(Host& host) {
    if (!host.mount || host.mount->exit) return;
    Mount& mount = *host.mount;
    if (mount.epoch == 0) {
      if (host.has_storage() && IsFree()) Open(host);
    } else if (mount.epoch != epoch) {
      host.End(/*was_fenced=*/true);
    } else if (uses_lease() && !host.has_storage()) {
      if (now >= leased_until - kLeaseEndsAfter + kLeaseKillsAfter) host.End(/*was_fenced=*/true);
    } else if (!mount.has_served && (host.fails_to_start || refuses_data ||
                                     std::ranges::count(mount.options, kFailsAtStart) > 0)) {
      host.End();
      if (refuses_data) mount.exit->refusal = absl::FailedPreconditionError("another version");
    } else if (uses_lease()) {
      leased_until = now + kLeaseEndsAfter;
    }
  }

  const Layout layout_;
};

}  // namespace hexad::servers
