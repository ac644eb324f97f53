// Where a volume's writer got its pages from, as `hexad status` and the console show it.
#pragma once

#include <chrono>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "compute/cache/core/cache_terms.h"

namespace hexad::cli {

// Whole lines. Empty for a volume that has read little, and whose cache file is unused.
std::string PageReadsText(const compute::ReadStatistics& reads);
// A sentence with the rates between two samples. Empty if every page was in memory, or if the
// counters have started again.
std::string PageReadRatesText(const compute::ReadStatistics& before,
                              const compute::ReadStatistics& after,
                              std::chrono::milliseconds between);
nlohmann::ordered_json PageReadsJson(const compute::ReadStatistics& reads);

}  // namespace hexad::cli
