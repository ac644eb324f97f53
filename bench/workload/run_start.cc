#include "bench/workload/run_start.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <random>
#include <utility>
#include <vector>

namespace hexad::workload {
namespace {

constexpr size_t kReadThreads = 8;

// Reads the pages below `end` into the cache, and scans them if `out` is not null.
absl::Status ReadWorkingSet(compute::Volume& volume, const WriteOptions& options, uint64_t end,
                            ScannedPages* out) {
  end = std::min(end, volume.pages_with_pg());
  std::atomic<uint64_t> next{0};
  const auto read_some = [&]() -> absl::StatusOr<ScannedPages> {
    ScannedPages pages;
    for (uint64_t number = next++; number < end; number = next++) {
      if (options.interrupted()) return absl::CancelledError("interrupted");
      const PageNo page(static_cast<uint32_t>(number));
      const auto read = volume.ReadNewest(page);
      if (!read.ok()) return read.status();
      if (out != nullptr) pages[page] = ScanPage(page, read->page);
    }
    return pages;
  };
  std::vector<std::future<absl::StatusOr<ScannedPages>>> readers(kReadThreads);
  for (auto& reader : readers) reader = std::async(std::launch::async, read_some);
  for (auto& reader : readers) {
    auto pages = reader.get();
    if (!pages.ok()) return pages.status();
    if (out != nullptr) out->merge(*pages);
  }
  return absl::OkStatus();
}

absl::StatusOr<ScannedPages> ReadTablePages(compute::Volume& volume) {
  ScannedPages pages;
  for (uint32_t number = 0; number < volume.pages_with_pg(); ++number) {
    const PageNo page(number);
    const auto read = volume.ReadNewest(page);
    if (!read.ok()) return read.status();
    pages[page] = ScanPage(page, read->page);
    if (pages[page].table_bytes.empty()) break;
  }
  return pages;
}

// The run stays within options.pages, unless the table leaves no room for one MTR.
Run LayOutRun(const WriteOptions& options, uint32_t page_size, uint32_t table_pages) {
  std::random_device random;
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const uint32_t data_pages = options.pages - std::min(options.pages, table_pages);
  return {.id = std::uniform_int_distribution<uint64_t>(1)(random),
          .first_sequence = static_cast<uint64_t>(now / std::chrono::microseconds(1)),
          .first_page = table_pages,
          .groups = std::max(1u, data_pages / options.records_per_mtr),
          .records_per_mtr = options.records_per_mtr,
          .record_bytes = options.record_bytes,
          .slots = page_size / options.record_bytes};
}

uint64_t HighestSequence(const ScannedPages& pages) {
  uint64_t highest = 0;
  for (const auto& [page, scanned] : pages) {
    for (const WorkloadRecord& record : scanned.records) {
      highest = std::max(highest, record.sequence);
    }
  }
  return highest;
}

absl::StatusOr<Lsn> CommitTable(compute::Volume& volume, const RunTable& table,
                                const ScannedPages& before, Lsn read_at) {
  compute::Mtr mtr = volume.BeginMtr();
  uint32_t number = 0;
  for (const std::string& image : table.Encode(volume.page_size())) {
    const PageNo page(number++);
    if (before.contains(page) && before.at(page).table_bytes == image) continue;
    if (absl::Status written = mtr.WriteImage(page, image); !written.ok()) return written;
  }
  return volume.CommitAfter(read_at, std::move(mtr));
}

}  // namespace

absl::StatusOr<StartedRun> StartRun(compute::Volume& volume, const WriteOptions& options) {
  const Lsn read_at = volume.newest();
  const uint32_t page_size = volume.page_size();
  auto pages = ReadTablePages(volume);
  if (!pages.ok()) return pages.status();
  RunTable table = RunTable::Load(*pages);
  if (options.ack_log.empty() && table.runs().empty() && table.IsCompleteAt(0)) {
    // This only warms the cache: Commit reads a page again if it must, and reports the error.
    ReadWorkingSet(volume, options, options.pages, nullptr).IgnoreError();
    return StartedRun{LayOutRun(options, page_size, 0), Lsn::None()};
  }

  Run run = LayOutRun(options, page_size, RunTable::PagesFor(table.runs().size() + 1, page_size));
  const uint64_t end =
      std::max(run.end_page(), table.runs().empty() ? 0 : table.runs().back().end_page());
  if (absl::Status read = ReadWorkingSet(volume, options, end, &*pages); !read.ok()) return read;
  table.Audit(*pages);
  // The clock may have been set back.
  run.first_sequence = std::max(run.first_sequence, HighestSequence(*pages) + 1);
  table.Append(run);
  const auto lsn = CommitTable(volume, table, *pages, read_at);
  if (!lsn.ok()) return lsn.status();
  return StartedRun{run, *lsn};
}

}  // namespace hexad::workload
