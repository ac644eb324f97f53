#include "launcher/serving.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/admin_client.h"
#include "control/status/picture.h"
#include "control/status/slack.h"
#include "launcher/look.h"
#include "process/messages/explain.h"
#include "process/wait.h"

namespace hexad::launcher {
namespace {

using Clock = std::chrono::steady_clock;

constexpr process::Millis kOpenTimeout{60'000};
constexpr process::Millis kComputeAskTimeout{1'000};
constexpr process::Millis kTellEvery{3'000};
constexpr process::Millis kCountEvery{1'000};
constexpr process::Millis kListedWithin{2'000};

class Opening {
 public:
  Opening(LocalCluster& launcher, std::vector<std::string> volumes)
      : launcher_(launcher), volumes_(std::move(volumes)) {}

  // True: nothing is left that is worth waiting for.
  absl::StatusOr<bool> IsOver() {
    if (launcher_.WriterState() == ProcessState::kDown) {
      return process::Failed(absl::StatusCode::kAborted,
                             {"compute exited while opening its volumes",
                              absl::StrCat("its log says: ", launcher_.LastLogLines(kCompute, 3)),
                              process::Command({"logs", kCompute})});
    }
    const auto compute = launcher_.client().DescribeCompute(kComputeAskTimeout);
    if (!compute.ok()) return false;
    Look(*compute);
    if (why_.empty()) return true;
    if (Clock::now() - told_ >= kTellEvery) {
      told_ = Clock::now();
      launcher_.options().say(absl::StrCat("waiting for ", Names(), " to open: ", Reasons()));
    }
    return HaveTooFewCopies();
  }

  // A volume that is only read is told by whoever shows the cluster.
  absl::Status Trouble() {
    std::erase_if(why_, [this](const auto& waiting) { return only_read_.contains(waiting.first); });
    if (why_.empty()) return absl::OkStatus();
    return process::Failed(
        absl::StatusCode::kUnavailable,
        {absl::StrCat(Names(), why_.size() == 1 ? " is" : " are", " not open"),
         absl::StrCat(Reasons(), "; the compute keeps trying"), process::Command({"doctor"})});
  }

 private:
  void Look(const v1::ComputeDescription& compute) {
    why_.clear();
    only_read_.clear();
    // Where a compute has no room for all, the rest is opened when somebody asks for it.
    if (Clock::now() - begun_ < kListedWithin) {
      for (const std::string& volume : volumes_) why_[volume] = "the compute has just started";
    }
    if (compute.standby()) why_[launcher_.record().volume] = "no standby has taken over yet";
    for (const v1::VolumeState& volume : compute.volumes()) {
      // A writer that lost its quorum goes on as soon as enough nodes answer it again.
      const bool only_read = control::ReportedMode(volume) == compute::VolumeMode::kReadOnly;
      if (only_read) only_read_.insert(volume.name());
      if (only_read || control::ReportedMode(volume) == compute::VolumeMode::kOpening) {
        why_[volume.name()] = volume.mode_reason();
      } else {
        why_.erase(volume.name());
      }
    }
  }

  bool HaveTooFewCopies() {
    if (Clock::now() - counted_ < kCountEvery) return false;
    counted_ = Clock::now();
    const control::ClusterStatus cluster = launcher::CollectStatus(launcher_);
    if (std::ranges::find(cluster.nodes, control::NodeState::kSilent,
                          &control::NodePicture::state) != cluster.nodes.end()) {
      return false;  // it may still begin to answer
    }
    return std::ranges::all_of(why_, [&](const auto& waiting) {
      const auto volume =
          std::ranges::find(cluster.volumes, waiting.first, &control::VolumePicture::name);
      if (volume == cluster.volumes.end()) return !control::CheckVolumesKnown(cluster).ok();
      const control::VolumeSlack slack = control::SlackOf(*volume, cluster);
      return only_read_.contains(waiting.first) ? !slack.quorum_responds : !slack.can_read;
    });
  }

  std::string Names() const {
    return absl::StrCat(why_.size() == 1 ? "volume " : "volumes ",
                        absl::StrJoin(why_, ", ", [](std::string* out, const auto& waiting) {
                          absl::StrAppend(out, waiting.first);
                        }));
  }
  std::string Reasons() const { return why_.begin()->second; }

  LocalCluster& launcher_;
  const std::vector<std::string> volumes_;
  std::map<std::string, std::string> why_;  // of those that are not open for writing
  std::set<std::string> only_read_;         // of these, those that are open for reading
  const Clock::time_point begun_ = Clock::now();
  Clock::time_point told_ = begun_;
  Clock::time_point counted_ = Clock::now();
};

}  // namespace

absl::Status AwaitVolumes(LocalCluster& launcher, std::vector<std::string> volumes) {
  Opening opening(launcher, std::move(volumes));
  const absl::Status waited = process::WaitUntil(
      {"the compute to open its volumes", kOpenTimeout, "", launcher.options().interrupted},
      [&] { return opening.IsOver(); });
  return waited.ok() || absl::IsDeadlineExceeded(waited) ? opening.Trouble() : waited;
}

}  // namespace hexad::launcher
