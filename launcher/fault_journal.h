// The journal of faults in a cluster's folder: who was hurt, when, by which command, until when.
// Verbs write it (cli/status/fault_marks.h); whoever draws a cluster's last minutes reads it.
//
// One fault is one line of JSON when it begins, and one more with the same id when it ends. The
// file is bounded: the oldest lines go. Positions count every byte that was ever appended, so that
// a reader's position stays valid when lines go.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace hexad::launcher {

inline constexpr char kDiskFail[] = "disk fail";
inline constexpr char kDiskFull[] = "disk full";
inline constexpr char kDiskCorrupt[] = "disk corrupt";

struct FaultEntry {
  uint64_t id = 0;                       // two lines with the same id tell of the same fault
  int64_t begun_ms = 0;                  // Unix time
  std::optional<int64_t> until_ms = {};  // nothing: it lasts
  std::string what = {};    // the verb: kill, pause, restart, wipe, cut, slow, kDisk...
  std::string target = {};  // as it was typed: n3, az:b
  std::vector<std::string> processes = {};  // the target's
  std::vector<std::string> from = {};       // cut: the processes on the other side
  uint64_t disk_us = 0;                     // slow: how much longer an fsync takes,
  uint64_t net_us = 0;                      // and everything to and from the target
  std::vector<std::string> argv = {};       // of the command that began it, without "hexad"
  std::vector<std::string> ended_by = {};   // of the command that ended it
  uint64_t jitter_us = 0;                   // slow, as in LinkRule
  uint64_t bytes_per_s = 0;
  int64_t due_ms = 0;                    // with --for: when its timer ends it, in Unix time
  bool one_way = false;                  // cut: only from `processes`
  std::vector<std::string> healed = {};  // slow: no longer applies to their links
  friend bool operator==(const FaultEntry&, const FaultEntry&) = default;
};

inline constexpr size_t kFaultJournalBytes = 1 << 20;

// Appends one line. Beyond `max_bytes` the older half of the file is deleted.
absl::Status AppendFault(const std::string& file, const FaultEntry& entry,
                         size_t max_bytes = kFaultJournalBytes);

struct FaultsRead {
  std::vector<FaultEntry> entries;
  uint64_t next = 0;   // where to go on reading
  size_t damaged = 0;  // lines that could not be understood, and were skipped
};
// What was appended since `position`. All that is still there for 0, and for a position that the
// journal has not reached: it was begun anew. Without a file there is nothing.
FaultsRead ReadFaults(const std::string& file, uint64_t position = 0);

// The faults as their newest lines tell of them, in the order in which they began.
std::vector<FaultEntry> NewestOfEach(const std::vector<FaultEntry>& entries);

}  // namespace hexad::launcher
