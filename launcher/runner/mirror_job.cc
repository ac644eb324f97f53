// A mirror job (docs/guides/mirrors.md). One thread watches the volume's role, and follows the primary while
// that is `mirror`. Another compares terms with the peers while it is `primary`: a peer that is down
// must not delay the first.
#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"
#include "control/server_register.h"
#include "control/volume_policy.h"
#include "launcher/runner/running_job.h"
#include "launcher/server_files.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "replication/mirror/mirror.h"
#include "replication/mirror/role_changes.h"

namespace hexad::launcher {
namespace {

using compute::MonotonicNow;
using control::JobReport;
using quorum::VolumeRole;

constexpr Duration kRoleEvery = Duration::Seconds(1);
constexpr Duration kChangingRoleEvery = Duration::Millis(200);
constexpr Duration kRoleChangeTakes = Duration::Seconds(5);
constexpr Duration kTermsEvery = Duration::Seconds(2);
constexpr Duration kFirstMirrorRetry = Duration::Millis(100);
constexpr Duration kLongestMirrorRetry = Duration::Seconds(30);
constexpr Duration kShowFailureAfter = Duration::Seconds(2);  // a switch causes short ones
constexpr Duration kReconnectAfter = Duration::Seconds(30);

// One thread's connections. After an error they are opened anew, since a peer's ports may have changed.
class MirrorSites {
 public:
  MirrorSites(const JobCluster& own, const std::stop_token& job)
      : own_(own), link_(job, [this] { stop_.request_stop(); }) {}

  // Ends what runs on the sites. They cannot be used again.
  void Cancel() { stop_.request_stop(); }
  bool is_cancelled() const { return stop_.stop_requested(); }

  absl::StatusOr<follow::Site*> Local() {
    return Connect("", [this] { return own_; });
  }
  absl::StatusOr<follow::Site*> Of(const control::Peer& peer) {
    return Connect(peer.label, [&peer] { return JobCluster::Open(peer, {}); });
  }
  void Forget(const control::Peer& peer) { sites_.erase(peer.label); }

 private:
  absl::StatusOr<follow::Site*> Connect(const std::string& label,
                                        absl::FunctionRef<absl::StatusOr<JobCluster>()> open) {
    if (const auto known = sites_.find(label); known != sites_.end()) return known->second.get();
    const absl::StatusOr<JobCluster> cluster = open();
    ASSIGN_OR_RETURN(auto site,
                     cluster.ok() ? cluster->ConnectSite(stop_.get_token()) : cluster.status());
    return (sites_[label] = std::move(site)).get();
  }

  const JobCluster& own_;
  std::stop_source stop_;
  const std::stop_callback<std::function<void()>> link_;
  std::map<std::string, std::unique_ptr<follow::Site>> sites_;  // "" is this cluster
};

absl::Status AboutPeer(const control::Peer& peer, const absl::Status& status) {
  const process::Problem story = process::ProblemOf(status);
  return {status.code(),
          absl::StrCat(peer.label, ": ", story.what, story.why.empty() ? "" : ": ", story.why)};
}

class MirrorJob final : public RunningJob {
 public:
  MirrorJob(const JobCluster& cluster, const control::JobSpec& spec, const JobReport& first)
      : RunningJob(cluster, spec, first) {
    Spawn([this] { WatchRole(); });
    Spawn([this] { CompareTerms(); });
  }
  ~MirrorJob() override { Join(); }

 private:
  // --- the role's thread

  void WatchRole() {
    std::optional<MirrorSites> sites;
    do {
      if (!sites.has_value() || sites->is_cancelled()) sites.emplace(cluster_, stop_token());
      const absl::Status status = Step(*sites);
      if (status.ok()) continue;
      const Instant now = MonotonicNow();
      failing_since_ = std::min(failing_since_, now);
      if (now - failing_since_ >= kShowFailureAfter) SetFailing(status);
      retry_at_ = now + pause_;
      pause_ = std::min(pause_ * 2, kLongestMirrorRetry);
      // A switch or a promotion has opened the mirror. Opening it again would fence them.
      if (absl::IsAborted(status)) {
        changing_until_ = now + kRoleChangeTakes;
        retry_at_ = std::max(retry_at_, changing_until_);
      }
    } while (Pause(MonotonicNow() < changing_until_ ? kChangingRoleEvery : kRoleEvery));
  }

  absl::Status Step(MirrorSites& sites) {
    ASSIGN_OR_RETURN(const auto local, sites.Local());
    const auto volume = follow::Inspect(*local, spec_.volume);
    if (absl::IsNotFound(volume.status()) || (volume.ok() && volume->timeline != spec_.timeline)) {
      SetEnded(
          absl::NotFoundError(absl::StrCat("volume ", spec_.volume, " was dropped or recovered")));
      return absl::OkStatus();
    }
    if (!volume.ok()) return volume.status();
    NoteRole(volume->replication);
    if (volume->replication.role != VolumeRole::kMirror) {
      Succeeded();
      return absl::OkStatus();
    }
    return MonotonicNow() >= retry_at_ ? FollowSomePeer(sites, *local) : absl::OkStatus();
  }

  void NoteRole(const quorum::ReplicationState& state) {
    const control::MirrorReport known = Report().mirror;
    if (known.role == state.role && known.term == state.term) return;
    Log(absl::StrCat("the volume is ", NameOf(state.role), " at term ", state.term));
    Change([&](JobReport& report) {
      report.mirror = {.role = state.role, .term = state.term};
      if (!known.role.has_value() && state.role == VolumeRole::kMirror) return;
      report.position.reset();
      report.current_at = CommitTime();
      report.copy.reset();
      report.waiting_for.clear();
    });
    changing_until_ = MonotonicNow() + kRoleChangeTakes;
    retry_at_ = Instant();
    pause_ = kFirstMirrorRetry;
  }

  void Succeeded() {
    SetRunning();
    failing_since_ = Instant::Never();
  }

  // Returns the error of the peer that it has followed, or else of the first.
  absl::Status FollowSomePeer(MirrorSites& sites, follow::Site& local) {
    absl::Status first;
    for (const control::Peer& peer : spec_.mirror()->peers) {
      const Instant began = MonotonicNow();
      bool has_followed = false;
      const auto source = sites.Of(peer);
      absl::Status status = source.status();
      if (status.ok()) {
        status =
            mirror::RunMirror(local, **source, spec_.volume, Options(sites, peer, has_followed));
      }
      if (sites.is_cancelled()) status = absl::UnavailableError(Report().waiting_for);
      if (!absl::IsFailedPrecondition(status) && !absl::IsAborted(status)) sites.Forget(peer);
      status = AboutPeer(peer, status);
      if (has_followed) {
        Change([](JobReport& report) { report.copy.reset(); });
        if (!is_stopping()) Log(absl::StrCat("stopped following ", status.message()));
        if (MonotonicNow() - began > kShowFailureAfter) pause_ = kFirstMirrorRetry;
      }
      if (has_followed || absl::IsAborted(status) || sites.is_cancelled()) return status;
      first.Update(status);
    }
    return first;
  }

  mirror::MirrorOptions Options(MirrorSites& sites, const control::Peer& peer, bool& has_followed) {
    mirror::MirrorOptions options;
    options.note = [this](const std::string& line) { Log(line); };
    options.report = [this, &sites, &peer, &has_followed,
                      read_at = MonotonicNow()](const follow::Progress& progress) mutable {
      if (!std::exchange(has_followed, true)) Log("following " + peer.label);
      SetProgress(progress);
      Change([&](JobReport& report) {
        report.mirror.source = peer.label;
        if (progress.copy.has_value()) report.mirror.copied_pages = progress.copy->copied_pages;
      });
      const Instant now = MonotonicNow();
      if (progress.waiting_for.empty() || progress.copy.has_value()) read_at = now;
      Succeeded();
      // The source may have other ports by now, or another peer may be the primary.
      if (now - read_at >= kReconnectAfter) sites.Cancel();
    };
    return options;
  }

  // --- the terms' thread

  void CompareTerms() {
    MirrorSites sites(cluster_, stop_token());
    bool has_stopped_server = false;
    for (bool is_primary = false; Pause(is_primary ? kTermsEvery : kChangingRoleEvery);) {
      const std::optional<VolumeRole> role = Report().mirror.role;
      is_primary = role == VolumeRole::kPrimary;
      has_stopped_server =
          role == VolumeRole::kDemoted && (has_stopped_server || StopServer(sites));
      if (role == VolumeRole::kMirror) FollowProtection(sites);
      if (!is_primary) continue;
      absl::Status first;
      for (const control::Peer& peer : spec_.mirror()->peers) {
        const absl::Status status = CompareWith(sites, peer);
        if (status.ok()) continue;
        sites.Forget(peer);
        first.Update(AboutPeer(peer, status));
      }
      if (is_stopping()) return;
      Change([&](JobReport& report) {
        if (report.mirror.role != VolumeRole::kPrimary) return;
        if (report.mirror.peer_error.empty() && !first.ok()) {
          Log(absl::StrCat("cannot compare terms with ", first.message()));
        }
        report.mirror.peer_error = std::string(first.message());
      });
    }
  }

  // A promotion cannot ask the primary. A failure is retried, and the role's thread reports an outage.
  void FollowProtection(MirrorSites& sites) {
    const std::vector<control::Peer>& peers = spec_.mirror()->peers;
    const auto source = std::ranges::find(peers, Report().mirror.source, &control::Peer::label);
    if (source == peers.end() || MonotonicNow() < read_protection_at_) return;
    read_protection_at_ = MonotonicNow() + kTermsEvery;
    if (!CopyNewProtection(sites, *source).ok()) sites.Forget(*source);
  }

  // Only when it appears or the runner restarts, so that the mirror's owner can lift it for a drop.
  absl::Status CopyNewProtection(MirrorSites& sites, const control::Peer& source) {
    ASSIGN_OR_RETURN(follow::Site* const site, sites.Of(source));
    ASSIGN_OR_RETURN(const compute::VolumeEntry primary, site->cluster().Find(spec_.volume));
    if (primary.policy.is_protected && !is_source_protected_)
      RETURN_IF_ERROR(control::ProtectVolume(cluster_.cluster(), spec_.volume));
    is_source_protected_ = primary.policy.is_protected;
    return absl::OkStatus();
  }

  // As a switch does. Otherwise its endpoint would hold the clients that should try the new primary.
  // False if it must be tried again. The role's thread reports an outage.
  bool StopServer(MirrorSites& sites) const {
    control::ServerRegister server(cluster_.cluster(), spec_.volume);
    auto spec = server.Read();
    if (!spec.ok()) return !absl::IsUnavailable(spec.status());
    if (std::exchange(spec->stopped, true)) return true;
    const auto local = sites.Local();
    const auto volume = local.ok() ? follow::Inspect(**local, spec_.volume) : local.status();
    if (!volume.ok() || volume->replication.role != VolumeRole::kDemoted) return false;
    spec = server.Advance(*spec);
    if (!spec.ok()) return false;
    Log("stopped the server of the demoted volume");
    if (!cluster_.is_local()) return true;
    // A paused server has no supervisor that would copy the register.
    const absl::Status saved = SaveServer(*cluster_.dir(), {.volume = spec_.volume, .spec = *spec});
    if (!saved.ok()) Log(std::string(saved.message()));
    return true;
  }

  absl::Status CompareWith(MirrorSites& sites, const control::Peer& peer) const {
    const auto local = sites.Local();
    ASSIGN_OR_RETURN(const auto remote, local.ok() ? sites.Of(peer) : local);
    const auto demotion = mirror::DemoteSuperseded(**local, *remote, spec_.volume);
    if (!demotion.ok() || *demotion == mirror::Demotion::kNone) return demotion.status();
    if (*demotion == mirror::Demotion::kImpossible) {
      return absl::FailedPreconditionError("its volume is a primary too, of an unrelated history");
    }
    Log(*demotion == mirror::Demotion::kLocal
            ? "demoted the volume, because " + peer.label + " has a higher term"
            : "demoted the outdated primary in " + peer.label);
    return absl::OkStatus();
  }

  // Of the role's thread.
  Instant retry_at_;
  Duration pause_ = kFirstMirrorRetry;
  Instant changing_until_;
  Instant failing_since_ = Instant::Never();
  // Of the terms' thread.
  Instant read_protection_at_;
  bool is_source_protected_ = false;
};

}  // namespace

std::unique_ptr<RunningJob> StartMirrorJob(const JobCluster& cluster, const control::JobSpec& spec,
                                           const JobReport& first) {
  return std::make_unique<MirrorJob>(cluster, spec, first);
}

}  // namespace hexad::launcher
