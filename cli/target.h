// What people write on the command line: places in a volume's past (compute/place_text.h), lengths
// of time, numbers of bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "compute/place_text.h"
#include "proto/compute.pb.h"

namespace hexad::cli {

// INVALID_ARGUMENT (usage) says what would have been understood.
absl::StatusOr<v1::Target> ParseTarget(const std::string& text, int64_t now_us);

// "90s", "24h", "2h30m" -> milliseconds; "512MiB", "4GB" -> bytes. Usage errors as above.
absl::StatusOr<int64_t> ParseWindow(const std::string& text);
absl::StatusOr<absl::Duration> ParseDurationOption(const std::string& flag, const std::string& text,
                                                   absl::Duration least, absl::Duration most);
absl::StatusOr<int64_t> ParseRepairAfter(const std::string& text);  // 1s to 720h
// Expired history does not come back, so these two refuse a number that may have lost its unit: any
// as a window, even 0, and one under 1 MiB as a size.
absl::StatusOr<int64_t> ParseRetentionWindow(const std::string& text);
absl::StatusOr<uint64_t> ParseLogSize(const std::string& text);

// Of --max-size. Nothing for an empty text, and 0 for "none".
absl::StatusOr<std::optional<uint64_t>> ParseMaxSize(const std::string& text);

// "LSN 12,345 (2026-01-31T12:00:00.123456Z)"; without a time if there is none.
std::string CommitText(const v1::Commit& commit);
using compute::TimeText;

}  // namespace hexad::cli
