// Free disk space as nodes report it, and what a writer may still do with it (docs/guides/troubleshooting.md).
//
// A log cannot skip records: once the nodes refuse one, even a deletion waits behind it. So writers
// refuse changes early, before they have LSNs, and leave a reserve for the changes that free space.
//
// As a disk fills, with R as its reserve, this gives way: branches at 2.5 R of free space, snapshots at
// 2 R, the retention window at 1.5 R, and at R the growth of all data.
#pragma once

#include <algorithm>
#include <cstdint>

namespace hexad::quorum {

enum class SpaceState : uint8_t {
  kOk,
  kLow,   // data may not grow
  kFull,  // only deletions are accepted
};

constexpr const char* NameOf(SpaceState state) {
  if (state == SpaceState::kOk) return "ok";
  return state == SpaceState::kLow ? "low" : "full";
}

constexpr uint64_t ReserveOfFileSystem(uint64_t capacity_bytes) {
  return std::clamp(capacity_bytes / 20, uint64_t{128} << 20, uint64_t{4} << 30);
}
// Nodes refuse log below this.
constexpr uint64_t LogReserve(uint64_t reserve_bytes) { return reserve_bytes / 4; }

constexpr uint64_t BytesAbove(uint64_t bytes, uint64_t limit) {
  return bytes - std::min(bytes, limit);
}

// Bytes per copy that can be stored before each threshold. The default is unlimited.
struct Headroom {
  uint64_t until_low = UINT64_MAX;
  uint64_t until_full = UINT64_MAX;
  uint64_t with_reserve = UINT64_MAX;  // for a writer that may use the reserve

  // Log counts twice: a node stores it, and may then copy it into pages.
  constexpr Headroom AfterLog(uint64_t log_bytes) const {
    const uint64_t stored = 2 * log_bytes;
    return {BytesAbove(until_low, stored), BytesAbove(until_full, stored),
            BytesAbove(with_reserve, stored)};
  }
  // Half of the reserve, as long as the state is kOk.
  constexpr uint64_t margin() const { return until_full - until_low; }
  constexpr Headroom ForBranch() const {
    return {BytesAbove(until_low, 3 * margin()), BytesAbove(until_full, 3 * margin()),
            with_reserve};
  }
  constexpr Headroom UsingReserve() const { return {with_reserve, with_reserve, with_reserve}; }
  constexpr SpaceState state() const {
    if (until_full == 0) return SpaceState::kFull;
    return until_low == 0 ? SpaceState::kLow : SpaceState::kOk;
  }
};

// One node's share of its file system.
struct DiskSpace {
  uint64_t free_bytes = 0;     // less the log that it has yet to copy into pages
  uint64_t reserve_bytes = 0;  // 0: the node reports nothing, and limits no writer

  constexpr Headroom headroom() const {
    if (reserve_bytes == 0) return {};
    const uint64_t for_deletions = reserve_bytes / 16;
    return {BytesAbove(free_bytes, reserve_bytes), BytesAbove(free_bytes, reserve_bytes / 2),
            BytesAbove(free_bytes, LogReserve(reserve_bytes) + for_deletions)};
  }
  constexpr bool is_scarce() const { return free_bytes < 2 * reserve_bytes; }
  friend bool operator==(const DiskSpace&, const DiskSpace&) = default;
};

struct VolumeSpace {
  Headroom headroom;                  // on a write quorum of every PG
  uint64_t unacknowledged_bytes = 0;  // of log, which `headroom` may not include
  uint64_t max_pages = UINT64_MAX;    // that the volume may use, by its own limit
};

}  // namespace hexad::quorum
