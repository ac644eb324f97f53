// Numbers, sizes and times as people read them. LSNs carry thousands separators; JSON never goes
// through here.
#pragma once

#include <cstdint>
#include <string>

#include "absl/time/time.h"
#include "process/messages/quantities.h"

namespace hexad::cli {

using process::Bytes, process::Count, process::Micros, process::Roughly, process::Seconds,
    process::Thousands;

std::string TwoDecimals(double value);  // 1.0471 -> "1.05"
// Of settings, exactly as they can be typed: "7d", "1h30m", "500us"; "1 GiB", or else as Bytes.
std::string DurationText(absl::Duration duration);
std::string SizeText(uint64_t bytes);
// 0 -> "no", then "one".."nine", then digits: "one AZ and one node".
std::string InWords(int n);

}  // namespace hexad::cli
