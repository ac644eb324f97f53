#include "storage-node/scan/run_scanner.h"

#include <algorithm>
#include <optional>

#include "quorum/base/bytes.h"
#include "quorum/base/check.h"

namespace hexad::storage_node::scan {

RunScanner::RunScanner(const Program& program) : program_(program), row_(program.columns().size()) {
  if (program.wants_totals()) page_.totals.resize(program.wanted().size());
  run_.totals = page_.totals;
}

void RunScanner::Add(std::string_view page) {
  page_.count = 0;
  page_.rows.clear();
  std::ranges::fill(page_.totals, ScanTotals{});
  const std::optional<HeapPage> heap = HeapPage::Of(page);
  uint8_t verdict = heap.has_value() ? Scan(*heap) : uint8_t{kScanReadHere};
  if (verdict == kScanComplete && !KeepPage()) verdict = kScanReadHere;
  verdicts_.push_back(static_cast<char>(verdict));
}

uint8_t RunScanner::Scan(const HeapPage& page) {
  for (uint16_t item = 1; item <= page.items(); ++item) {
    const std::optional<std::string_view> tuple = page.Tuple(item);
    if (tuple.has_value() && tuple->empty()) continue;
    if (!tuple.has_value() || !SplitTuple(*tuple, program_.columns(), row_)) return kScanReadHere;
    const Program::Judgement judgement = program_.Judge(row_);
    if (judgement == Program::Judgement::kRejected) continue;
    if (judgement == Program::Judgement::kUnknown || !page.is_all_visible()) return kScanReadHere;
    TakeRow(item);
    if (page_.rows.size() > kScanMaxRowBytes) return kScanReadHere;  // items may share a tuple
  }
  return page_.count == 0 ? kScanNoMatch : kScanComplete;
}

void RunScanner::TakeRow(uint16_t item) {
  ++page_.count;
  const std::span<const uint16_t> wanted = program_.wanted();
  if (program_.wants_totals()) {
    for (size_t i = 0; i < wanted.size(); ++i) {
      const StoredValue value = row_[wanted[i]];
      if (!value.empty()) ScanAddValue(&page_.totals[i], IntegerOf(value));
    }
    return;
  }
  AppendLe(page_.rows, item);
  for (const uint16_t column : wanted) {
    const StoredValue value = row_[column];
    AppendLe(page_.rows,
             static_cast<uint16_t>(value.empty() ? size_t{kScanNullLength} : value.size()));
    page_.rows.append(value);
  }
}

bool RunScanner::KeepPage() {
  INVARIANT(page_.count > 0 && page_.count <= UINT16_MAX);
  if (!program_.wants_totals()) {
    if (run_.rows.size() + sizeof(uint16_t) + page_.rows.size() > kScanMaxRowBytes) return false;
    AppendLe(run_.rows, static_cast<uint16_t>(page_.count));
    run_.rows.append(page_.rows);
  }
  run_.count += page_.count;
  for (size_t i = 0; i < run_.totals.size(); ++i) ScanAddTotals(&run_.totals[i], &page_.totals[i]);
  return true;
}

std::string RunScanner::Result() const {
  std::string result = verdicts_ + run_.rows;
  if (!program_.wants_totals()) return result;
  AppendLe(result, run_.count);
  for (const ScanTotals& totals : run_.totals) {
    result.append(reinterpret_cast<const char*>(&totals), sizeof totals);
  }
  return result;
}

}  // namespace hexad::storage_node::scan
