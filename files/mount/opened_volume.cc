#include "files/mount/opened_volume.h"

#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <sstream>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/host/cache_options.h"
#include "files/core/superblock.h"
#include "files/mount/serving.h"
#include "files/mount/sync_pause.h"
#include "process/memory_limit.h"
#include "process/unique_fd.h"
#include "topology/topology.h"

namespace hexad::compute::files {
namespace {

using Clock = std::chrono::steady_clock;

constexpr Duration kConnectTimeout = Duration::Seconds(10);
// A writer is taken for alive until it was silent for three seconds.
constexpr std::chrono::seconds kListenFor{4};
constexpr std::chrono::milliseconds kListenAgain{200};
constexpr LeaseOptions kCommandLease{Duration::Seconds(5), LeaseRenewal::kContinuous};

std::string TextOf(EpochId epoch) {
  std::ostringstream text;
  text << epoch;
  return text.str();
}

// Of the last mount that wrote; empty if nobody knows.
std::string ReadEpoch(int file) {
  std::array<char, 64> text{};
  const ssize_t length = file < 0 ? 0 : pread(file, text.data(), text.size(), 0);
  return length <= 0 ? "" : std::string(text.data(), static_cast<size_t>(length));
}

absl::StatusOr<int> LockEpochFile(const OpenSpec& spec) {
  if (spec.epoch_file.empty()) return -1;
  process::UniqueFd file(open(spec.epoch_file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644));
  if (!file.is_open())
    return absl::ErrnoToStatus(errno, absl::StrCat("cannot open ", spec.epoch_file));
  if (flock(file.get(), LOCK_EX | LOCK_NB) == 0 || spec.force) return file.Release();
  return absl::FailedPreconditionError(
      absl::StrCat("volume ", spec.volume,
                   " is mounted already, by another process; --force takes "
                   "it away from that one"));
}

bool WasOurs(Cluster& cluster, const OpenSpec& spec, const std::string& epoch) {
  if (epoch.empty()) return false;
  const auto seen = cluster.Open(spec.volume, OpenOptions::ForInspection());
  return seen.ok() && TextOf((*seen)->Status().epoch) == epoch;
}

// Asked before its writer is fenced. Where nobody can tell now, the mount finds out later.
absl::Status CheckHoldsFiles(Cluster& cluster, const std::string& volume) {
  const auto seen = cluster.Open(volume, OpenOptions::ForInspection());
  if (!seen.ok()) return absl::OkStatus();
  const auto view = (*seen)->PinReadPoint();
  const auto first = (*seen)->ReadPage(PageNo(0), view->read_point());
  if (!first.ok() || IsNeverWritten(first->page)) return absl::OkStatus();
  Superblock superblock;
  const std::string problem = ReadSuperblock(first->page, superblock);
  if (problem.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("volume ", volume, " cannot be mounted: this volume ", problem));
}

absl::StatusOr<std::shared_ptr<Volume>> OpenForWriting(Cluster& cluster, const OpenSpec& spec,
                                                       const std::string& last_epoch) {
  if (spec.force) {
    if (absl::Status files = CheckHoldsFiles(cluster, spec.volume); !files.ok()) return files;
  }
  OpenOptions options = OptionsWithCaches(spec);
  options.automatic = !spec.force;
  if (spec.leased) options.lease = kCommandLease;
  options.writer.packs_log = true;
  // The boxcar after a pause tells the nodes the VDL: no message of its own is needed during one.
  if (spec.pauses_syncs)
    options.writer.announce_after = options.writer.announce_after + SyncPause::kLongest;
  if (spec.standby) return cluster.Open(spec.volume, options);
  const Clock::time_point give_up = Clock::now() + kListenFor;
  for (;;) {
    auto opened = cluster.Open(spec.volume, options);
    if (opened.ok() || !absl::IsUnavailable(opened.status()) || !options.automatic) return opened;
    if (WasOurs(cluster, spec, last_epoch)) {
      options.automatic = false;
      continue;
    }
    if (Clock::now() >= give_up) return opened;
    std::this_thread::sleep_for(kListenAgain);
  }
}

absl::Status NoSuchVolume(const std::string& volume) {
  return absl::NotFoundError(absl::StrCat("there is no volume ", volume, ": hexad volume create ",
                                          volume, " --page-size 8192"));
}

// Keeps the connection for the next attempt.
absl::Status TryOpen(const OpenSpec& spec, OpenedVolume& opened) {
  if (opened.cluster == nullptr) {
    auto cluster = ConnectForMount(spec);
    if (!cluster.ok()) return cluster.status();
    opened.cluster = *std::move(cluster);
  }
  const auto found = opened.cluster->Find(spec.volume);
  if (!found.ok())
    return absl::IsNotFound(found.status()) ? NoSuchVolume(spec.volume) : found.status();
  if (!found->policy.Owns(VolumeId(spec.volume_id))) {
    return absl::NotFoundError(
        absl::StrCat("volume ", spec.volume, " was dropped, and another one has its name"));
  }
  if (!spec.at.has_value()) {
    auto volume = OpenForWriting(*opened.cluster, spec, ReadEpoch(opened.epoch_file));
    if (!volume.ok()) return volume.status();
    opened.volume = *std::move(volume);
    WriteEpoch(opened.epoch_file, opened.volume->Status().epoch);
    return absl::OkStatus();
  }
  OpenOptions options = OptionsWithCaches(spec);
  options.read_only = true;
  options.only_at = spec.at;
  options.reader_name = spec.reader_name;
  auto volume = opened.cluster->Open(spec.volume, options);
  if (!volume.ok()) return volume.status();
  opened.volume = *std::move(volume);
  auto view = opened.volume->PinReadPointAt(*spec.at);
  if (!view.ok()) return view.status();
  opened.view = *std::move(view);
  return absl::OkStatus();
}

}  // namespace

size_t BufferBytes(size_t cache_bytes) {
  return std::clamp<size_t>(cache_bytes / 8, 4 << 20, 32 << 20);
}

// The database and the kernel cache the same pages, and a host may have many mounts.
OpenOptions OptionsWithCaches(const OpenSpec& spec) {
  OpenOptions options;
  options.cache_bytes = std::clamp<size_t>(process::MemoryLimit() / 64, 128 << 20, 1 << 30);
  ApplyCacheSettings(spec.cache, options);
  const size_t buffer_bytes = BufferBytes(options.cache_bytes);
  options.writer.in_flight_limit_bytes = options.writer.retain_bytes = buffer_bytes;
  options.writer.member_queue_limit_bytes = buffer_bytes / 2;
  return options;
}

absl::StatusOr<std::unique_ptr<Cluster>> ConnectForMount(const OpenSpec& spec) {
  auto topology = topology::LoadTopology(spec.topology);
  if (!topology.ok()) return topology.status();
  topology->tls_dir = spec.tls_dir;
  return Cluster::Connect(*topology, kConnectTimeout);
}

void WriteEpoch(int file, EpochId epoch) {
  if (file < 0) return;
  const std::string text = TextOf(epoch);
  if (ftruncate(file, 0) != 0) return;
  (void)!pwrite(file, text.data(), text.size(), 0);
}

absl::Status ExplainFencing(const OpenedVolume& opened, const absl::Status& ending) {
  const VolumeStatus status = opened.volume->Status();
  if (status.mode != VolumeMode::kFenced) return ending;
  const auto seen =
      opened.cluster->Open(status.name, OpenOptions::ForInspection(Duration::Seconds(1)));
  if (!seen.ok()) return ending;
  const absl::Status role =
      quorum::CheckWriter((*seen)->Status().manifest.replication, {}, status.name);
  if (role.ok()) return ending;
  return absl::Status(ending.code(), absl::StrCat(ending.message(), "; ", role.message()));
}

absl::StatusOr<OpenedVolume> OpenForMount(const OpenSpec& spec) {
  OpenedVolume opened;
  if (!spec.at.has_value()) {
    const auto file = LockEpochFile(spec);
    if (!file.ok()) return file.status();
    opened.epoch_file = *file;
  }
  for (bool logged = false;; logged = true) {
    absl::Status status = TryOpen(spec, opened);
    if (status.ok()) return opened;
    if (!spec.standby || !absl::IsUnavailable(status)) return status;
    if (!logged) spdlog::info("waiting as a standby: {}", std::string(status.message()));
    if (Events::Pause()) return absl::CancelledError("stopped while waiting as a standby");
  }
}

}  // namespace hexad::compute::files
