#include "launcher/recovery/lost_pages.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <future>
#include <memory>
#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "compute/engine.h"
#include "control/recovery/disks.h"
#include "control/volume_role.h"
#include "files/core/page_owners.h"
#include "launcher/look.h"
#include "launcher/recovery/local_recovery.h"
#include "launcher/serving.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/write_file.h"

namespace hexad::launcher {
namespace {

constexpr uint64_t kPagesPerRead = 256;
constexpr Duration kZeroingTimeout = Duration::Seconds(30);

absl::StatusOr<std::shared_ptr<compute::Volume>> OpenVolume(Launcher& launcher,
                                                            const std::string& name,
                                                            const compute::OpenOptions& options) {
  ASSIGN_OR_RETURN(const auto cluster, ConnectionsOf(launcher.dir(), launcher.record().Topology())
                                           .ConnectEngineUnchecked(control::kNodeTimeout));
  return cluster->Open(name, options);
}

// DATA_LOSS means that every member has refused the page as damaged.
absl::Status AddUnreadable(compute::Volume& volume, const std::vector<PageNo>& pages, Lsn at,
                           std::set<PageNo>& unreadable) {
  using Pages = std::vector<absl::StatusOr<compute::PageSnapshot>>;
  const auto done = std::make_shared<std::promise<Pages>>();
  volume.ReadPages(pages, at, [done](Pages read) { done->set_value(std::move(read)); });
  const Pages read = done->get_future().get();
  for (size_t i = 0; i < pages.size(); ++i) {
    if (absl::IsDataLoss(read[i].status())) {
      unreadable.insert(pages[i]);
    } else if (!read[i].ok()) {
      return read[i].status();
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<LostPage>> WithFiles(compute::Volume& volume, Lsn at,
                                                const std::set<PageNo>& pages) {
  absl::Status failure;
  const auto read = [&](PageNo page) -> std::optional<std::string> {
    const auto snapshot = volume.ReadPage(page, at);
    if (snapshot.ok()) return snapshot->page;
    if (!absl::IsDataLoss(snapshot.status())) failure = snapshot.status();
    return std::nullopt;
  };
  const auto owners =
      compute::files::FindPageOwners(pages, read).value_or(compute::files::PageOwners());
  if (!failure.ok()) return failure;
  std::vector<LostPage> lost;
  for (const PageNo page : pages) {
    lost.push_back({page});
    if (owners.unreadable_node.has_value()) {
      lost.back().remark = page == owners.unreadable_node ? "file system metadata"
                                                          : "in an unknown file or in metadata";
    }
    const auto owner = owners.files.find(page);
    if (owner == owners.files.end()) continue;
    lost.back().file = owner->second.path;
    lost.back().offset = owner->second.offset;
  }
  return lost;
}

absl::StatusOr<std::vector<LostPage>> ScanVolume(Launcher& launcher,
                                                 const control::VolumePicture& scanned,
                                                 const ShowProgress& progress) {
  compute::OpenOptions options;
  options.read_only = true;
  ASSIGN_OR_RETURN(const auto volume, OpenVolume(launcher, scanned.name, options));
  const auto view = volume->PinReadPoint();
  const uint64_t end = std::min(scanned.pages_seen, volume->pages_with_pg());
  std::set<PageNo> unreadable;
  for (uint64_t next = 0; next < end;) {
    if (launcher.options().interrupted()) return absl::CancelledError("interrupted");
    std::vector<PageNo> pages;
    while (next < end && pages.size() < kPagesPerRead) {
      pages.emplace_back(static_cast<uint32_t>(next++));
    }
    RETURN_IF_ERROR(AddUnreadable(*volume, pages, view->read_point(), unreadable));
    if (progress) progress(next, end);
  }
  if (unreadable.empty()) return std::vector<LostPage>();
  return WithFiles(*volume, view->read_point(), unreadable);
}

absl::Status RecordZeroing(const ClusterDir& dir, const std::string& volume,
                           const std::vector<LostPage>& pages) {
  std::error_code error;  // the write reports it
  std::filesystem::create_directory(dir.recovery_folder(), error);
  const std::string path = ZeroedPagesFile(dir);
  ASSIGN_OR_RETURN(auto text,
                   std::filesystem::exists(path, error) ? process::ReadFile(path) : std::string());
  const std::string now = absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::Now(), absl::UTCTimeZone());
  for (const LostPage& lost : pages)
    absl::StrAppend(&text, now, " ", volume, " ", Describe(lost), "\n");
  RETURN_IF_ERROR(process::WriteFileAtomically(path, text));
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  const int failure = file >= 0 && syncfs(file) == 0 ? 0 : errno;  // the new names too
  if (file >= 0) close(file);
  return absl::ErrnoToStatus(failure, "cannot sync " + path);
}

absl::Status ZeroIfUnreadable(compute::Volume& volume, const std::vector<PageNo>& pages) {
  std::set<PageNo> unreadable;
  absl::Status read = AddUnreadable(volume, pages, compute::Volume::kNewest, unreadable);
  if (!read.ok() || unreadable.empty()) return read;
  compute::Mtr mtr = volume.BeginMtr();
  for (const PageNo page : unreadable) mtr.Clear(page);
  const auto lsn = volume.Commit(std::move(mtr));
  return lsn.ok() ? volume.WaitDurable(*lsn, kZeroingTimeout) : lsn.status();
}

}  // namespace

absl::StatusOr<std::vector<LostPages>> FindLostPages(Launcher& launcher, ScanScope scope,
                                                     const ShowProgress& progress) {
  const control::ClusterStatus cluster = CollectStatus(launcher.cluster());
  std::set<std::string> damaged;
  for (const control::UnhealthyCopy& copy : cluster.unhealthy) {
    if (copy.state == control::CopyState::kDamaged) damaged.insert(copy.volume);
  }
  std::vector<LostPages> lost;
  for (const control::VolumePicture& volume : cluster.volumes) {
    if (scope == ScanScope::kDamagedVolumes && !damaged.contains(volume.name)) continue;
    auto pages = ScanVolume(launcher, volume, progress);
    if (absl::IsCancelled(pages.status())) return pages.status();
    if (control::IsRoleRefusal(pages.status()) && !damaged.contains(volume.name)) {
      launcher.options().say(
          absl::StrCat("not checked for lost pages: ", pages.status().message()));
      continue;
    }
    if (!pages.ok() || !pages->empty()) lost.push_back({volume.name, std::move(pages)});
  }
  return lost;
}

absl::Status ZeroLostPages(Launcher& launcher, const std::string& name,
                           const std::vector<LostPage>& pages) {
  if (std::ranges::count(pages, PageNo(0), &LostPage::page) > 0) {
    return absl::DataLossError(
        "page 0 is lost, and with zeros there the next writer would format the volume");
  }
  ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
  const control::ClusterStatus cluster = CollectStatus(launcher.cluster());
  const auto seen = std::ranges::find(cluster.volumes, name, &control::VolumePicture::name);
  if (seen != cluster.volumes.end() && !seen->writer.empty()) {
    RETURN_IF_ERROR(StopWriters(launcher));
  }
  ASSIGN_OR_RETURN(const auto volume, OpenVolume(launcher, name, {}));
  absl::Status status = RecordZeroing(launcher.dir(), name, pages);
  for (size_t next = 0; status.ok() && next < pages.size();) {
    std::vector<PageNo> batch;
    while (next < pages.size() && batch.size() < kPagesPerRead) batch.push_back(pages[next++].page);
    status = ZeroIfUnreadable(*volume, batch);
  }
  return status;
}

std::string Describe(const LostPage& lost) {
  std::string text = absl::StrCat("page ", lost.page.value());
  if (lost.file.empty()) return lost.remark.empty() ? text : absl::StrCat(text, ", ", lost.remark);
  return absl::StrCat(text, ", at byte ", lost.offset, " of ", absl::Utf8SafeCHexEscape(lost.file));
}

std::string ZeroedPagesFile(const ClusterDir& dir) {
  return dir.recovery_folder() + "/zeroed-pages.txt";
}

}  // namespace hexad::launcher
