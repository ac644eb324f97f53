// A line for the log of a process that the launcher runs, such as a supervisor. Those use no spdlog.
#pragma once

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace hexad::process {

// "2025-01-31T09:30:00.250Z endpoint: listening", without a newline. The time is as in StartLog.
inline std::string LogLine(const std::string& source, const std::string& text,
                           absl::Time time = absl::Now()) {
  return absl::StrCat(absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ ", time, absl::UTCTimeZone()), source,
                      ": ", text);
}

}  // namespace hexad::process
