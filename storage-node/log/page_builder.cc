#include "storage-node/log/page_builder.h"

#include <algorithm>
#include <array>
#include <map>
#include <numeric>
#include <optional>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "quorum/log/boxcar.h"
#include "storage-node/log/page_chain.h"

namespace hexad::storage_node {

using quorum::DecodeRecord;
using quorum::RecordCursor;
using quorum::RecordView;

namespace {

// Sorts by the upper 32 bits, and leaves equal ones in their order: digit by digit from the lowest,
// which for a round's hundreds of thousands of records takes a tenth of the time of comparing them.
void SortByPage(std::vector<uint64_t>& keys) {
  constexpr int kDigitBits = 11;
  constexpr uint64_t kDigit = (1 << kDigitBits) - 1;
  uint64_t used = 0;
  for (const uint64_t key : keys) used |= key;
  std::vector<uint64_t> sorted(keys.size());
  for (int shift = 32; shift < 64 && used >> shift != 0; shift += kDigitBits) {
    std::array<uint32_t, kDigit + 2> starts{};
    for (const uint64_t key : keys) ++starts[(key >> shift & kDigit) + 1];
    std::partial_sum(starts.begin(), starts.end(), starts.begin());
    for (const uint64_t key : keys) sorted[starts[key >> shift & kDigit]++] = key;
    keys.swap(sorted);
  }
}

}  // namespace

absl::StatusOr<quorum::PageRead> BuildPage(const ReadPlan& plan,
                                           const std::vector<PageVersion>& versions) {
  PageChain chain(plan.page, plan.page_size, plan.truncated_at);
  std::vector<PageRecord> hot;
  hot.reserve(plan.hot.size());
  for (const HotRecord& record : plan.hot) hot.push_back({record.lsn, record.bytes.view()});
  if (auto status = chain.Apply({versions, plan.visible, hot}); !status.ok()) return status;
  quorum::PageRead read;
  // A truncate changed the page, too: who reads below it must not take these zeros for older ones.
  read.page_lsn = std::max(chain.at(), plan.truncated_at);
  read.scl = plan.scl;
  read.pages_seen = plan.pages_seen;
  read.page = BytesRef::Own(chain.Take());
  return read;
}

PlanWork GroupByPage(const CoalescePlan& plan) {
  size_t count = 0;
  for (const auto* boxcars : {&plan.inherited, &plan.boxcars}) {
    for (const quorum::Boxcar& boxcar : *boxcars) count += boxcar.header.record_count;
  }
  std::vector<PageRecord> by_lsn;
  by_lsn.reserve(count);
  std::vector<uint64_t> by_page;  // page number, then place in by_lsn
  by_page.reserve(count);
  const auto add = [&](const quorum::Boxcar& boxcar) {
    RecordCursor cursor(boxcar);
    for (RecordView record; cursor.Next(record);) {
      if (record.kind == quorum::RecordKind::kNop || record.kind == quorum::RecordKind::kTruncate) {
        continue;
      }
      if (!InRanges(plan.visible, boxcar.header.timeline, record.lsn)) continue;
      INVARIANT(by_lsn.size() <= UINT32_MAX);
      INVARIANT(by_lsn.empty() || by_lsn.back().lsn < record.lsn);
      by_page.push_back(uint64_t{record.page.value()} << 32 | by_lsn.size());
      const size_t size = quorum::kRecordHeaderBytes + record.payload.size();
      by_lsn.push_back({record.lsn, boxcar.records().substr(cursor.offset(), size)});
    }
  };
  for (const quorum::Boxcar& boxcar : plan.inherited) add(boxcar);
  const size_t inherited = by_lsn.size();
  for (const quorum::Boxcar& boxcar : plan.boxcars) add(boxcar);
  SortByPage(by_page);
  PlanWork work;
  work.records.reserve(by_page.size());
  for (const uint64_t key : by_page) work.records.push_back(by_lsn[key & UINT32_MAX]);
  for (size_t from = 0, end = 0; from < by_page.size(); from = end) {
    const uint64_t page = by_page[from] >> 32;
    size_t own = from;  // the page's first record that is the plan's own
    while (end < by_page.size() && by_page[end] >> 32 == page) {
      if ((by_page[end++] & UINT32_MAX) < inherited) own = end;
    }
    if (own == end) continue;
    work.works.push_back({PageNo(static_cast<uint32_t>(page)),
                          std::span(work.records).subspan(own, end - own),
                          std::span(work.records).subspan(from, own - from)});
  }
  return work;
}

}  // namespace hexad::storage_node
