// Recognizes the pages that Hexad's benchmarks write. Volumes of earlier releases have the same
// pages, so a benchmark that changes its format adds a case here and removes none.
#pragma once

#include <cstdint>
#include <string_view>

#include "quorum/base/types.h"

namespace hexad::cli {

// `bench time-travel` writes workload records, and the mark over the start of page 0.
inline constexpr uint32_t kTimeTravelRecordBytes = 2'000;
inline constexpr std::string_view kTimeTravelMark = "after";
// Its deep clones repeat one lower-case letter.
inline constexpr uint32_t kDeepCloneRecordBytes = 4'000;
// `bench replica-lag` writes a decimal number, padded with spaces.
inline constexpr uint32_t kReplicaLagRowBytes = 100;

enum class PageContent : uint8_t { kZeros, kBenchmark, kOther };

PageContent ContentOfPage(PageNo page, std::string_view bytes);

}  // namespace hexad::cli
