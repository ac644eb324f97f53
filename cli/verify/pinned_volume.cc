#include "cli/verify/pinned_volume.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "control/admin_client.h"
#include "launcher/volumes.h"
#include "process/messages/explain.h"
#include "process/wait.h"

namespace hexad::cli {
namespace {

constexpr process::Millis kPinFor{10 * 60 * 1000};
constexpr process::Millis kAskTimeout{5'000};

absl::Status CannotOpen(const std::string& name, const absl::Status& why) {
  return process::Failed(why.code(),
                         {absl::StrCat("cannot read volume ", name), std::string(why.message()),
                          absl::IsNotFound(why) ? process::Command({"volume", "list"})
                                                : process::Command({"status"})});
}

}  // namespace

absl::StatusOr<PinnedVolume> PinVolume(launcher::Launcher& launcher, const std::string& name) {
  auto cluster = launcher::ConnectToNodes(launcher.dir());
  if (!cluster.ok()) return cluster.status();
  PinnedVolume pinned;
  pinned.cluster = *std::move(cluster);
  auto volume = pinned.cluster->Open(name, compute::OpenOptions::ForInspection());
  if (!volume.ok()) return CannotOpen(name, volume.status());
  pinned.volume = *std::move(volume);
  pinned.view = pinned.volume->PinReadPoint();
  const compute::VolumeStatus status = pinned.volume->Status();
  pinned.read_point = {.manifest = status.manifest,
                       .epoch = status.epoch,
                       .sealed = status.sealed,
                       .lsn = pinned.view->read_point()};
  if (status.sealed && status.history.has_value()) {
    pinned.read_point.written_in = status.history->path.EpochOf(pinned.read_point.lsn);
  }
  const auto written_by_compute = launcher.client().PinReadPoint(name, kPinFor, kAskTimeout);
  if (written_by_compute.ok() && !status.sealed) {
    pinned.read_point.lsn = std::max(pinned.read_point.lsn, *written_by_compute);
  }
  return pinned;
}

}  // namespace hexad::cli
