// The ack log: one line per acknowledged MTR, written after the acknowledgement.
//
//   LSN PAGE RUN:CLAIMANT:OFFSET-LENGTH.SEQUENCE.XXH3
//
// PAGE is the MTR's first page. The third column, in hex, says who committed the MTR and which bytes
// its first record wrote there. Releases that kept no run table wrote no "RUN:CLAIMANT:".
#pragma once

#include <cstdio>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "bench/workload/workload_record.h"

namespace hexad::workload {

struct AckLine {
  Lsn lsn;
  WorkloadRecord record;  // position 0; count is not in the line, and 1 here
  uint64_t run = 0;       // Run::id; 0 in a legacy line
  uint64_t claimant = 0;  // the random part of the commit's EpochId; 0 in a legacy line
  friend bool operator==(const AckLine&, const AckLine&) = default;
};

std::string FormatAckLine(const AckLine& line);  // without the line's end
// INVALID_ARGUMENT says what is wrong.
absl::StatusOr<AckLine> ParseAckLine(std::string_view line);

// Appends to a file. Not thread-safe.
class AckLogWriter {
 public:
  // Appends to what is there. NOT_FOUND or PERMISSION_DENIED if it cannot be opened.
  static absl::StatusOr<std::unique_ptr<AckLogWriter>> Open(const std::string& file);
  ~AckLogWriter();

  void Add(const AckLine& line);
  // Hands everything to the operating system: it survives this process, however it dies.
  absl::Status Flush();

 private:
  explicit AckLogWriter(int fd, std::string file) : fd_(fd), file_(std::move(file)) {}
  const int fd_;
  const std::string file_;
  std::string pending_;
};

}  // namespace hexad::workload
