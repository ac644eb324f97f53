#include "cli/status/page_reads.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/format.h"

namespace hexad::cli {
namespace {

std::string PagesFrom(const char* place, const compute::ReadStatistics::Source& source) {
  std::string text = absl::StrCat(Thousands(source.pages), " from ", place);
  if (source.pages == 0) return text;
  const double mean_ms =
      static_cast<double>(source.micros) / static_cast<double>(source.pages) / 1000;
  return absl::StrCat(text, " (", TwoDecimals(mean_ms), " ms)");
}

std::string CacheFileText(const compute::ReadStatistics& reads) {
  if (!reads.file.has_value()) return "is off (--cache-disk 0)";
  const compute::CacheFileUsage& file = *reads.file;
  if (!file.problem.empty()) {
    return absl::StrCat("cannot be used: ", file.problem, ". Reads are slower; see --cache-dir");
  }
  if (file.limit_bytes == 0) return "is not needed yet";
  std::string text = absl::StrCat("uses ", Bytes(file.bytes), " of ", Bytes(file.limit_bytes));
  if (reads.file_errors > 0)
    absl::StrAppend(&text, "; ", Count(reads.file_errors, "read"), " fell back to the nodes");
  return text;
}

}  // namespace

std::string PageReadsText(const compute::ReadStatistics& reads) {
  constexpr uint64_t kFewPages = 10'000;
  const bool has_tried_file =
      reads.file.has_value() && (reads.file->limit_bytes > 0 || !reads.file->problem.empty());
  if (!has_tried_file && reads.from_nodes.pages < kFewPages) return "";
  return absl::StrCat("  Pages read: ", Thousands(reads.from_memory), " from memory, ",
                      PagesFrom("the cache file", reads.from_file), ", ",
                      PagesFrom("the nodes", reads.from_nodes), ".\n  The cache file ",
                      CacheFileText(reads), ".\n");
}

std::string PageReadRatesText(const compute::ReadStatistics& before,
                              const compute::ReadStatistics& after,
                              std::chrono::milliseconds between) {
  using Source = compute::ReadStatistics::Source;
  bool has_restarted = false;
  const auto rate = [&](uint64_t from, uint64_t to) {
    has_restarted = has_restarted || to < from;
    return (to - from) * 1000 / static_cast<uint64_t>(std::max<int64_t>(between.count(), 1));
  };
  const auto rates = [&](const Source& from, const Source& to) {
    return Source{rate(from.pages, to.pages), rate(from.micros, to.micros)};
  };
  const uint64_t memory = rate(before.from_memory, after.from_memory);
  const Source file = rates(before.from_file, after.from_file);
  const Source nodes = rates(before.from_nodes, after.from_nodes);
  if (has_restarted || file.pages + nodes.pages == 0) return "";
  return absl::StrCat("Pages read per second: ", Thousands(memory), " from memory, ",
                      PagesFrom("the cache file", file), ", ", PagesFrom("the nodes", nodes), ".");
}

nlohmann::ordered_json PageReadsJson(const compute::ReadStatistics& reads) {
  nlohmann::ordered_json file;
  if (reads.file.has_value()) {
    file = {{"bytes", reads.file->bytes},
            {"limit_bytes", reads.file->limit_bytes},
            {"errors", reads.file_errors},
            {"problem", nullptr}};
    if (!reads.file->problem.empty()) file["problem"] = reads.file->problem;
  }
  return {{"from_memory", reads.from_memory},    {"from_file", reads.from_file.pages},
          {"file_us", reads.from_file.micros},   {"from_nodes", reads.from_nodes.pages},
          {"nodes_us", reads.from_nodes.micros}, {"cache_file", file}};
}

}  // namespace hexad::cli
