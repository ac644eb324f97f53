#include "bench/workload/run_table.h"

#include <algorithm>

#include "quorum/base/bytes.h"
#include "quorum/base/check.h"
#include "quorum/base/checksum.h"

namespace hexad::workload {
namespace {

constexpr std::string_view kTableMagic = "HXRT";
constexpr size_t kTableHeaderBytes = 20;
constexpr size_t kRunBytes = 52;

void EncodeRun(const Run& run, std::string& out) {
  for (const uint64_t field : {run.id, run.first_sequence, run.mtrs, run.first_hole}) {
    AppendLe(out, field);
  }
  for (const uint32_t field :
       {run.first_page, run.groups, run.records_per_mtr, run.record_bytes, run.slots}) {
    AppendLe(out, field);
  }
}

Run DecodeRun(ByteReader& reader) {
  Run run;
  for (uint64_t* field : {&run.id, &run.first_sequence, &run.mtrs, &run.first_hole}) {
    *field = reader.Int<uint64_t>();
  }
  for (uint32_t* field :
       {&run.first_page, &run.groups, &run.records_per_mtr, &run.record_bytes, &run.slots}) {
    *field = reader.Int<uint32_t>();
  }
  return run;
}

bool HasValidLayout(const Run& run) {
  return run.groups > 0 && run.slots > 0 && run.records_per_mtr > 0 &&
         run.records_per_mtr <= kMaxRecordsPerMtr && run.record_bytes >= kMinRecordBytes &&
         uint64_t{run.slots} * run.record_bytes <= kMaxRecordBytes &&
         run.end_page() <= std::numeric_limits<uint32_t>::max();
}

// A run that knows of run tables puts records on page 0 only if there never was a table.
bool NeverHeldATable(const ScannedPage& page) {
  return page.used_bytes == 0 ||
         (!page.records.empty() && page.records[0].offset == 0 && !page.records[0].legacy);
}

// The next MTR that would write the slot of MTR `first`, given what the slot holds.
uint64_t NextMtrOfSlot(const Run& run, uint64_t first, const ScannedPage& page) {
  const uint32_t offset = run.RecordOf(first, 0).offset;
  const auto found = std::ranges::lower_bound(page.records, offset, {}, &WorkloadRecord::offset);
  if (found == page.records.end() || found->offset != offset || !run.Wrote(*found)) return first;
  return found->sequence - run.first_sequence + uint64_t{run.groups} * run.slots;
}

}  // namespace

ScannedPage ScanPage(PageNo page, std::string_view bytes) {
  return {.records = FindRecords(page, bytes),
          .used_bytes = bytes.find_last_not_of('\0') + 1,
          .table_bytes = bytes.starts_with(kTableMagic) ? std::string(bytes) : std::string()};
}

WorkloadRecord Run::RecordOf(uint64_t n, uint32_t position) const {
  return {
      .page = PageNo(first_page + static_cast<uint32_t>(n % groups) * records_per_mtr + position),
      .sequence = first_sequence + n,
      .offset = static_cast<uint32_t>(n / groups % slots) * record_bytes,
      .length = record_bytes,
      .position = position,
      .count = records_per_mtr};
}

bool Run::Wrote(const WorkloadRecord& record) const {
  if (record.sequence < first_sequence) return false;
  WorkloadRecord expected = RecordOf(record.sequence - first_sequence, record.position);
  expected.checksum = record.checksum;
  return record == expected;
}

RunTable RunTable::Load(const ScannedPages& pages) {
  RunTable table;
  if (pages.contains(PageNo(0)) && NeverHeldATable(pages.at(PageNo(0)))) {
    table.complete_from_ = 0;
    return table;
  }
  std::string bytes;
  uint32_t next = 0;
  for (const auto& [page, scanned] : pages) {
    if (page.value() != next++ || scanned.table_bytes.empty()) break;
    bytes.append(scanned.table_bytes, kTableMagic.size());
  }
  ByteReader reader(bytes);
  const auto checksum = reader.Int<uint64_t>();
  table.complete_from_ = reader.Int<uint64_t>();
  for (auto left = reader.Int<uint32_t>(); left > 0 && reader.ok(); --left) {
    table.runs_.push_back(DecodeRun(reader));
  }
  if (!reader.ok() || !std::ranges::all_of(table.runs_, HasValidLayout)) return {};
  bytes.resize(bytes.size() - reader.remaining());
  if (Checksum(std::string_view(bytes).substr(sizeof checksum)) != checksum) return {};
  return table;
}

uint32_t RunTable::PagesFor(size_t runs, uint32_t page_size) {
  const size_t per_page = page_size - kTableMagic.size();
  return static_cast<uint32_t>((kTableHeaderBytes + runs * kRunBytes + per_page - 1) / per_page);
}

std::vector<std::string> RunTable::Encode(uint32_t page_size) const {
  std::string bytes(sizeof(uint64_t), '\0');
  AppendLe(bytes, complete_from_);
  AppendLe(bytes, static_cast<uint32_t>(runs_.size()));
  for (const Run& run : runs_) EncodeRun(run, bytes);
  INVARIANT(bytes.size() == kTableHeaderBytes + runs_.size() * kRunBytes);
  StoreLe(bytes.data(), Checksum(std::string_view(bytes).substr(sizeof(uint64_t))));
  std::vector<std::string> pages;
  const size_t per_page = page_size - kTableMagic.size();
  for (size_t at = 0; at < bytes.size(); at += per_page) {
    pages.emplace_back(kTableMagic).append(bytes, at, per_page).resize(page_size);
  }
  return pages;
}

std::set<PageNo> RunTable::Audit(const ScannedPages& pages) {
  std::set<PageNo> incomplete;
  if (runs_.empty()) return incomplete;
  Run& last = runs_.back();
  for (const auto& [page, scanned] : pages) {
    for (const WorkloadRecord& record : scanned.records) {
      if (!last.Wrote(record)) continue;
      last.mtrs = std::max(last.mtrs, record.sequence - last.first_sequence + 1);
    }
  }
  for (const auto& [page, scanned] : pages) {
    if (page.value() >= last.first_page && !AuditPage(page, scanned)) incomplete.insert(page);
  }
  return incomplete;
}

// Every run fills a page from its start, so a record survives only beyond what later runs filled.
bool RunTable::AuditPage(PageNo page, const ScannedPage& scanned) {
  bool complete = true;
  uint64_t overwritten_bytes = 0;
  for (auto run = runs_.rbegin(); run != runs_.rend(); ++run) {
    if (page.value() < run->first_page || page.value() >= run->end_page()) continue;
    const uint32_t group = (page.value() - run->first_page) / run->records_per_mtr;
    if (run->mtrs <= group) continue;
    const uint64_t slots =
        std::min<uint64_t>(run->slots, (run->mtrs - group - 1) / run->groups + 1);
    const uint64_t first_slot = (overwritten_bytes + run->record_bytes - 1) / run->record_bytes;
    for (uint64_t slot = first_slot; slot < slots; ++slot) {
      const uint64_t next = NextMtrOfSlot(*run, slot * run->groups + group, scanned);
      if (next >= run->mtrs) continue;
      run->first_hole = std::min(run->first_hole, next);
      complete = false;
    }
    overwritten_bytes = std::max(overwritten_bytes, slots * run->record_bytes);
  }
  return complete;
}

void RunTable::Append(const Run& run) {
  INVARIANT(run.id != 0 && run.mtrs == 0 && HasValidLayout(run));
  complete_from_ = std::min(complete_from_, run.first_sequence);
  runs_.push_back(run);
}

}  // namespace hexad::workload
