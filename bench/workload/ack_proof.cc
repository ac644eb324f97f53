#include "bench/workload/ack_proof.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"

namespace hexad::workload {
namespace {

constexpr size_t kExamples = 10;

// What a page holds where a record was written, from worst to best.
enum class Slot : uint8_t {
  kAbsent,
  kFragment,  // perhaps the remains of a later record that one of another size overwrote in part
  kOverwritten,
  kIntact,
};

Slot SlotOf(const ScannedPage& page, const WorkloadRecord& wanted) {
  if (!page.table_bytes.empty()) return Slot::kOverwritten;
  bool overlapped = false;
  for (const WorkloadRecord& found : page.records) {
    if (found.offset >= wanted.offset + wanted.length) break;
    if (found.offset + found.length <= wanted.offset) continue;
    if (found.sequence > wanted.sequence) return Slot::kOverwritten;
    if (found.sequence == wanted.sequence && found.offset == wanted.offset) return Slot::kIntact;
    overlapped = true;
  }
  if (overlapped || page.records.empty() || page.used_bytes <= wanted.offset) return Slot::kAbsent;
  const WorkloadRecord& first = page.records.front();
  return first.offset == 0 && first.sequence > wanted.sequence ? Slot::kFragment : Slot::kAbsent;
}

class AckProof {
 public:
  explicit AckProof(const ScannedPages& pages)
      : pages_(pages), table_(RunTable::Load(pages)), incomplete_(table_.Audit(pages)) {
    for (const Run& run : table_.runs()) runs_[run.id] = &run;
  }

  // REQUIRES: the log's lines come last to first.
  void Check(const AckLine& line) {
    ++verdict_.acked;
    if (!pages_.contains(line.record.page)) {
      Missing(line, "its page could not be read");
    } else if (const auto run = runs_.find(line.run); run != runs_.end()) {
      logged_.insert(line.run);
      CheckListed(line, *run->second);
    } else if (line.run != 0 && table_.IsCompleteAt(line.record.sequence)) {
      Missing(line, "this volume has no record of its run (lost, or the log is another volume's)");
    } else {
      CheckUnlisted(line);
    }
  }

  AckVerdict Finish() {
    for (const auto& [page, scanned] : pages_) {
      verdict_.records += scanned.records.size();
      for (const WorkloadRecord& record : scanned.records) {
        if (WorstSlotOfMtr(record) == Slot::kAbsent) Partial(record);
      }
    }
    // A torn last MTR may be in no log, and overwritten by now.
    for (const uint64_t id : logged_) {
      const Run& run = *runs_.at(id);
      const bool torn = run.records_per_mtr > 1 && run.mtrs > 0 && run.first_hole == run.mtrs - 1;
      if (torn && verdict_.partial_mtrs == 0) Partial(run.RecordOf(run.first_hole, 0));
    }
    return std::move(verdict_);
  }

 private:
  Slot WorstSlotOfMtr(const WorkloadRecord& record) const {
    Slot worst = Slot::kIntact;
    for (uint32_t i = 0; i < record.count; ++i) {
      const auto page = pages_.find(PageNo(record.page.value() - record.position + i));
      if (page == pages_.end()) continue;
      const Slot slot = SlotOf(page->second, record);
      if (slot == Slot::kFragment && incomplete_.contains(page->first)) return Slot::kAbsent;
      worst = std::min(worst, slot);
    }
    return worst;
  }

  void CheckListed(const AckLine& line, const Run& run) {
    const uint64_t n = line.record.sequence - run.first_sequence;
    WorkloadRecord record = run.RecordOf(n, 0);
    EncodeRecord(record, scratch_);
    const Slot slot = WorstSlotOfMtr(record);
    if (n >= run.mtrs) {
      Missing(line, "on this volume its run ends before it");
    } else if (record.page != line.record.page || record.checksum != line.record.checksum) {
      Missing(line, "its run wrote a different record");
    } else if (slot == Slot::kAbsent) {
      Missing(line, "neither its record nor a later one is there");
    } else if (n == run.first_hole) {
      Missing(line, "it was already gone when a later run overwrote it");
    } else if (n < run.first_hole || slot == Slot::kIntact) {
      ++verdict_.present;
    } else {
      ++verdict_.unproven;
    }
  }

  void CheckUnlisted(const AckLine& line) {
    const ScannedPage& page = pages_.at(line.record.page);
    const auto found =
        std::ranges::find(page.records, line.record.checksum, &WorkloadRecord::checksum);
    const bool intact = found != page.records.end() && found->sequence == line.record.sequence;
    if (intact) lsns_per_mtr_ = found->count;
    // Another run makes the sequence jump, another epoch the LSN.
    const bool in_history = intact || (successor_ != nullptr &&
                                       successor_->record.sequence == line.record.sequence + 1 &&
                                       successor_->lsn.value() == line.lsn.value() + lsns_per_mtr_);
    successor_ = in_history ? &line : nullptr;
    const Slot slot = SlotOf(page, line.record);
    if (intact || (in_history && slot == Slot::kOverwritten)) {
      ++verdict_.present;
    } else if (slot == Slot::kOverwritten || slot == Slot::kFragment) {
      ++verdict_.unproven;
    } else {
      Missing(line, "neither its record nor a later one is there");
    }
  }

  void Missing(const AckLine& line, const char* why) {
    ++verdict_.missing;
    if (verdict_.examples.size() == kExamples) return;
    verdict_.examples.push_back(absl::StrCat("LSN ", line.lsn.value(), " (page ",
                                             line.record.page.value(), ") was acknowledged, but ",
                                             why));
  }

  void Partial(const WorkloadRecord& record) {
    ++verdict_.partial_mtrs;
    if (verdict_.examples.size() == kExamples) return;
    const uint32_t first = record.page.value() - record.position;
    verdict_.examples.push_back(absl::StrCat("the MTR with sequence ", absl::Hex(record.sequence),
                                             " reached only some of pages ", first, " to ",
                                             first + record.count - 1));
  }

  const ScannedPages& pages_;
  RunTable table_;
  const std::set<PageNo> incomplete_;
  std::map<uint64_t, const Run*> runs_;  // by id
  std::set<uint64_t> logged_;            // ids of the listed runs that the log names
  const AckLine* successor_ = nullptr;   // the next unlisted line, if the volume's history has it
  uint32_t lsns_per_mtr_ = 0;            // in its run
  std::string scratch_;
  AckVerdict verdict_;
};

}  // namespace

AckVerdict ProveAcks(const std::vector<AckLine>& lines, const ScannedPages& pages) {
  AckProof proof(pages);
  for (auto line = lines.rbegin(); line != lines.rend(); ++line) proof.Check(*line);
  return proof.Finish();
}

}  // namespace hexad::workload
