#include "cli/bench/bench_pages.h"

#include <string>

#include "bench/workload/run_table.h"
#include "bench/workload/workload_record.h"

namespace hexad::cli {
namespace {

// The mark replaces the first record's magic, so the record is known by its length.
bool IsTimeTravelPage(PageNo page, std::string_view used) {
  workload::WorkloadRecord record{.page = page, .length = kTimeTravelRecordBytes};
  std::string first;
  workload::EncodeRecord(record, first);
  constexpr size_t kLayoutAt = 16;  // offset, length, position and count (workload_record.h)
  constexpr size_t kLayoutBytes = 8;
  return page == PageNo(0) && used.starts_with(kTimeTravelMark) && used.size() > kLayoutAt &&
         used.substr(kLayoutAt, kLayoutBytes) == first.substr(kLayoutAt, kLayoutBytes);
}

bool IsDeepClonePage(std::string_view used) {
  return used.size() == kDeepCloneRecordBytes && used[0] >= 'a' && used[0] <= 'z' &&
         used.find_first_not_of(used[0]) == std::string_view::npos;
}

bool IsReplicaLagPage(std::string_view used) {
  const size_t digits = used.find_first_not_of("0123456789");
  return used.size() == kReplicaLagRowBytes && digits > 0 && digits < used.size() &&
         used.find_first_not_of(' ', digits) == std::string_view::npos;
}

}  // namespace

PageContent ContentOfPage(PageNo page, std::string_view bytes) {
  const std::string_view used = bytes.substr(0, bytes.find_last_not_of('\0') + 1);
  if (used.empty()) return PageContent::kZeros;
  // Every run starts a page at offset 0. Further on, there may be fragments of earlier runs.
  const bool is_ours = workload::DecodeRecordAt(page, bytes, 0).has_value() ||
                       !workload::ScanPage(page, bytes).table_bytes.empty() ||
                       IsTimeTravelPage(page, used) || IsDeepClonePage(used) ||
                       IsReplicaLagPage(used);
  return is_ours ? PageContent::kBenchmark : PageContent::kOther;
}

}  // namespace hexad::cli
