// Where a volume's writer got its pages from, as `hexad status` shows it.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "compute/cache/core/cache_terms.h"

namespace hexad::cli {

// Whole lines. Empty for a volume that has read little, and whose cache file is unused.
std::string PageReadsText(const compute::ReadStatistics& reads);
nlohmann::ordered_json PageReadsJson(const compute::ReadStatistics& reads);

}  // namespace hexad::cli
