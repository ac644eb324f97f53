#include "storage-node/host/space_monitor.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "spdlog/spdlog.h"

namespace hexad::storage_node {
namespace {

constexpr std::chrono::milliseconds kSpaceSampleInterval{1000};
constexpr std::chrono::milliseconds kLowSpaceSampleInterval{100};
// A sample is outdated once one such part of its free space has arrived as log.
constexpr uint64_t kSamplesUntilFull = 64;

}  // namespace

void ConfigureReserve(NodeHostOptions& options) {
  std::error_code error;
  std::filesystem::path path = std::filesystem::absolute(options.data_dir, error);
  while (path.has_relative_path() && !std::filesystem::exists(path, error))
    path = path.parent_path();
  const uint64_t capacity = std::filesystem::space(path, error).capacity;
  if (error || capacity == 0) {
    spdlog::warn(
        "{}: the size of the file system of {} is unknown, so writers cannot tell when it fills up",
        options.node.value(), options.data_dir);
    return;
  }
  options.reserve_bytes = quorum::ReserveOfFileSystem(capacity);
  options.store.reserve_bytes = quorum::LogReserve(options.reserve_bytes);
  // Uncoalesced log may count as used space, so it must stay small on a small disk.
  options.coalesce_at_bytes = std::min<uint64_t>(
      NodeOptions().coalesce_at_bytes, options.store.reserve_bytes / options.nodes_on_disk);
}

quorum::DiskSpace SpaceMonitor::space() const {
  const uint64_t free_bytes = free_bytes_;
  if (free_bytes == kUnknown) return {};
  return {free_bytes, options_.reserve_bytes / options_.nodes_on_disk};
}

void SpaceMonitor::Sample(const NodeDriver& driver, const SegmentStore& store) {
  uint64_t reusable = store.ReusableLogBytes();
  uint64_t uncoalesced = 0;  // includes the log that is still queued
  driver.Look([&](const NodeCore& core, Instant) { uncoalesced = core.uncoalesced_bytes(); });
  // The store drops coalesced log before the core learns of it.
  if (uncoalesced >= uncoalesced_bytes_) reusable = std::max(reusable, reusable_bytes_);
  uncoalesced_bytes_ = uncoalesced;
  reusable_bytes_ = std::min(reusable, uncoalesced);
  const uint64_t unwritten =
      std::max<uint64_t>(driver.queued_bytes(), uncoalesced - reusable_bytes_);
  std::error_code error;
  const uint64_t available = std::filesystem::space(options_.data_dir, error).available;
  if (!error) {
    free_bytes_ = quorum::BytesAbove(available / options_.nodes_on_disk, unwritten);
  } else if (!sample_failed_) {
    spdlog::warn("{}: cannot read the free space of {}, and reports the last value: {}",
                 options_.node.value(), options_.data_dir, error.message());
  }
  sample_failed_ = static_cast<bool>(error);
}

void SpaceMonitor::Poll(NodeDriver& driver, const SegmentStore& store) {
  if (options_.reserve_bytes == 0) return;
  const auto now = std::chrono::steady_clock::now();
  if (now < next_sample_ && received_bytes_ <= free_bytes_ / kSamplesUntilFull) return;
  received_bytes_ = 0;
  Sample(driver, store);

  const quorum::DiskSpace sample = space();
  const quorum::SpaceState state = sample.headroom().state();
  const bool low = state != quorum::SpaceState::kOk;
  next_sample_ = now + (low ? kLowSpaceSampleInterval : kSpaceSampleInterval);
  if (std::exchange(state_, state) == state) return;
  if (low) {
    spdlog::warn(
        "{}: disk space is {}: {} MiB free, reserve {} MiB. Read holds lapse, and retention is "
        "unchanged. hexad volume list shows what uses the space",
        options_.node.value(), quorum::NameOf(state), sample.free_bytes >> 20,
        sample.reserve_bytes >> 20);
  } else {
    spdlog::info("{}: disk space is no longer low", options_.node.value());
  }
  driver.Step(DiskSpaceChanged{low});
}

}  // namespace hexad::storage_node
