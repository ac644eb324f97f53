#include "replication/follow/site.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"

namespace hexad::follow {
namespace {

constexpr size_t kCacheBytes = size_t{16} << 20;

absl::Status NameReused(const std::string& name) {
  return absl::NotFoundError(
      absl::StrCat("volume ", name, " was dropped or recovered, and another volume has its name"));
}

}  // namespace

absl::Status CheckRunning(const Site& site) {
  return site.stop_token().stop_requested() ? absl::CancelledError("stopped") : absl::OkStatus();
}

absl::Status Sleep(Site& site, Duration pause) {
  const auto stopped = site.port().NewEvent();
  const std::stop_callback wake(site.stop_token(), [stopped] { stopped->Set(); });
  stopped->WaitUntil(site.port().Now() + pause);
  return CheckRunning(site);
}

absl::StatusOr<std::shared_ptr<compute::Volume>> OpenVolume(Site& site, const std::string& name,
                                                            TimelineId timeline,
                                                            compute::OpenOptions options) {
  // Before the opening, so that it does not fence the writer of another volume.
  if (timeline != TimelineId() && !options.read_only) {
    if (const auto entry = FindTimeline(site, name, timeline); !entry.ok()) return entry.status();
  }
  options.stop = site.stop_token();
  options.cache_bytes = kCacheBytes;
  auto volume = site.cluster().Open(name, options);
  RETURN_IF_ERROR(CheckRunning(site));
  if (!volume.ok() || timeline == TimelineId()) return volume;
  if ((*volume)->Status().manifest.timeline != timeline) return NameReused(name);
  return volume;
}

absl::StatusOr<quorum::Manifest> Inspect(Site& site, const std::string& name) {
  auto options = compute::OpenOptions::ForInspection();
  options.claim.term = 0;
  ASSIGN_OR_RETURN(const auto volume, OpenVolume(site, name, TimelineId(), std::move(options)));
  return volume->Status().manifest;
}

absl::StatusOr<compute::VolumeEntry> FindTimeline(Site& site, const std::string& name,
                                                  TimelineId timeline) {
  auto entry = site.cluster().Find(name);
  if (entry.ok() && entry->timeline != timeline) return NameReused(name);
  return entry;
}

}  // namespace hexad::follow
