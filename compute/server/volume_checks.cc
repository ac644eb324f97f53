#include "compute/server/volume_checks.h"

#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"
#include "process/baton.h"

namespace hexad::compute {
namespace {

constexpr Duration kLookTimeout = Duration::Seconds(1);

// How the first page of a file system begins (files).
constexpr std::string_view kFiles = "HEXADFS";

}  // namespace

absl::Status AwaitLease(Volume& volume, Duration timeout) {
  const std::shared_ptr<WriterLease> lease = volume.lease();
  if (lease == nullptr || lease->IsValid()) return absl::OkStatus();
  process::PassBaton();
  return lease->Await(timeout);
}

bool IsRoleError(const absl::Status& status) {
  return status.GetPayload(quorum::kVolumeRolePayload).has_value();
}

absl::Status CheckHoldsNoFiles(const std::string& name, Volume& volume) {
  const auto first = volume.ReadPage(PageNo(0), volume.vdl());
  if (!first.ok() || !first->page.starts_with(kFiles)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("volume ", name, " holds files, and no SQL database: hexad mount ", name,
                   " FOLDER, or use the server that works on them"));
}

absl::StatusOr<std::shared_ptr<Volume>> VolumeChecks::Look(const std::string& name) {
  return cluster_.Open(name, OpenOptions::ForInspection(kLookTimeout));
}

absl::Status VolumeChecks::CheckHoldsNoFiles(const std::string& name) {
  const auto seen = Look(name);
  return seen.ok() ? compute::CheckHoldsNoFiles(name, **seen) : absl::OkStatus();
}

absl::Status VolumeChecks::CheckExists(const std::string& name, TimelineId timeline) {
  const auto entry = cluster_.Find(name);
  if (!entry.ok()) return entry.status();
  if (timeline == TimelineId()) return CheckHoldsNoFiles(name);
  if (entry->timeline == timeline) return absl::OkStatus();
  return absl::NotFoundError(absl::StrCat("volume ", name, " was dropped and made anew"));
}

absl::Status VolumeChecks::CheckPrimary(const std::string& name) {
  const auto seen = Look(name);
  if (!seen.ok()) return IsRoleError(seen.status()) ? seen.status() : absl::OkStatus();
  return quorum::CheckWriter((*seen)->Status().manifest.replication, {}, name);
}

void VolumeChecks::NoteLeft(const std::string& name, EpochId epoch) {
  const Instant now = MonotonicNow();
  const absl::MutexLock lock(&mutex_);
  std::erase_if(left_, [now](const auto& left) { return now - left.second.at > kLastWord; });
  left_[name] = {epoch, now};
}

// Of a volume that this process has just closed, segments say that its writer lives: unless somebody
// else has begun an epoch since, that was this process.
OpenOptions VolumeChecks::ForClient(const std::string& name) {
  OpenOptions options;
  options.automatic = true;
  options.read_only = IsSnapshotVolumeName(name);
  EpochId own;
  {
    const absl::MutexLock lock(&mutex_);
    const auto left = left_.find(name);
    if (left == left_.end() || MonotonicNow() - left->second.at > kLastWord) return options;
    own = left->second.epoch;
  }
  process::PassBaton();
  const auto seen = Look(name);
  options.automatic = !seen.ok() || (*seen)->Status().epoch != own;
  return options;
}

}  // namespace hexad::compute
