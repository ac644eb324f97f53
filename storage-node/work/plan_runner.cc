#include "storage-node/work/plan_runner.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "storage-node/log/chain_index.h"
#include "storage-node/log/cleared_pages.h"
#include "storage-node/log/page_builder.h"
#include "storage-node/log/short_page.h"

namespace hexad::storage_node {
namespace {

// Does the boxcar hold a record in [first, last]? It may skip that interval altogether.
bool HoldsAny(const quorum::Boxcar& boxcar, Lsn first, Lsn last) {
  quorum::RecordCursor cursor(boxcar);
  quorum::RecordView record;
  while (cursor.Next(record)) {
    if (record.lsn > last) return false;
    if (record.lsn >= first) return true;
  }
  return false;
}

class LogRunner {
 public:
  LogRunner(const SegmentStore& store, const LogPlan& plan) : store_(store), plan_(plan) {}

  absl::StatusOr<LogRun> Run() && {
    for (const quorum::PathStep& step : plan_.path.path.steps()) {
      const Lsn first = std::max(step.first_lsn, plan_.after.Next());
      const Lsn last = std::min(step.last_lsn, plan_.up_to);
      if (first > last) continue;
      if (auto status = Scan(step.timeline, first, last); !status.ok()) return status;
      if (run_.more) break;
    }
    return std::move(run_);
  }

 private:
  absl::Status Scan(TimelineId timeline, Lsn first, Lsn last) {
    const PgId pg = plan_.envelope.pg;
    const auto floor = store_.FloorBoxcar(pg, timeline, first);
    // Damage where the first boxcar lies: what comes after it can be given all the same.
    if (absl::IsDataLoss(floor.status())) {
      ++run_.damaged;
    } else if (!floor.ok()) {
      return floor.status();
    }
    const Lsn from = !floor.ok() || floor->IsNone() ? first : *floor;
    const auto visit = [&](Lsn first_lsn, BytesRef bytes) {
      return first_lsn <= last && Take(std::move(bytes), first, last);
    };
    const auto status = store_.ScanLog(pg, timeline, from, visit);
    if (status.code() == absl::StatusCode::kDataLoss) {
      ++run_.damaged;  // the scan has gone on behind it
      return absl::OkStatus();
    }
    return status;
  }

  // False once the run is full.
  bool Take(BytesRef bytes, Lsn first, Lsn last) {
    const auto boxcar = quorum::DecodeBoxcar(std::move(bytes));
    if (!boxcar.ok()) {
      ++run_.damaged;
      return true;
    }
    if (!HoldsAny(*boxcar, first, last)) return true;
    if (!run_.boxcars.empty() && bytes_ + boxcar->size() > quorum::kMaxLogPartBytes) {
      run_.more = true;
      return false;
    }
    bytes_ += boxcar->size();
    run_.boxcars.push_back(boxcar->bytes);
    return true;
  }

  const SegmentStore& store_;
  const LogPlan& plan_;
  LogRun run_;
  size_t bytes_ = 0;
};

// A coalescing reads so many pages with one look at the store. Bounds the memory for it.
constexpr ptrdiff_t kPagesAtOnce = 64;

// Ordered writes of `write_bytes` or so. After one that failed nothing more is written.
class PageWrites : public PageOutput {
  // Of a page of zeros the key is what is written.
  static constexpr size_t kLeastBytes = 48;

 public:
  PageWrites(SegmentStore& store, StoreBatch start, size_t write_bytes)
      : store_(store), write_bytes_(write_bytes) {
    batch = std::move(start);
  }

  void MayEndWrite() override {
    Count();
    if (gathered_ >= write_bytes_) Write();
  }
  void Write() {
    Count();
    if (status_.ok()) status_ = store_.Write({&batch}, Durability::kOrdered);
    bytes_ += std::exchange(gathered_, 0);
    batch.ops.clear();
    counted_ = 0;
  }

  const absl::Status& status() const { return status_; }
  uint64_t bytes() const { return bytes_; }  // of versions
  int images() {
    Count();
    return images_;
  }

 private:
  void Count() {
    for (; counted_ < batch.ops.size(); ++counted_) {
      const auto* put = std::get_if<PutVersion>(&batch.ops[counted_]);
      if (put == nullptr) continue;
      gathered_ += std::max(put->bytes.size(), kLeastBytes);
      if (put->kind == VersionKind::kImage) ++images_;
    }
  }

  SegmentStore& store_;
  const size_t write_bytes_;
  absl::Status status_;
  size_t counted_ = 0;  // of the batch's operations
  uint64_t gathered_ = 0;
  uint64_t bytes_ = 0;
  int images_ = 0;
};

// Damage of a page is the page's; anything else is the store's.
absl::StatusOr<std::vector<StoredPage>> ReadStored(const SegmentStore& store,
                                                   const CoalescePlan& plan,
                                                   const std::vector<PageNo>& pages) {
  std::vector<StoredPage> stored;
  for (auto& head : store.ReadVersions(plan.pg, pages, plan.head)) {
    if (!head.ok() && !absl::IsDataLoss(head.status())) return head.status();
    stored.push_back({std::move(head)});
  }
  if (plan.only_head) return stored;
  auto page = stored.begin();
  for (auto& all : store.ReadVersions(plan.pg, pages, plan.visible)) {
    if (!all.ok() && !absl::IsDataLoss(all.status())) return all.status();
    (page++)->all = std::move(all);
  }
  return stored;
}

using PageRanges = std::vector<SegmentStore::PageRange>;

void AddBelow(PageNo page, const PageVersion& version, PageRanges& ranges) {
  if (version.lsn <= Lsn::First()) return;
  ranges.push_back({page, {version.timeline, Lsn::First(), version.lsn.Prev()}});
}

// A read ends at an image, so each round drops one chain of each page. Damaged versions stay, for the
// scrub to find.
absl::Status DropRanges(const SegmentStore& store, PgId pg, PageRanges ranges, StoreBatch& batch) {
  while (!ranges.empty()) {
    const auto chains = store.ReadRanges(pg, ranges);
    PageRanges older;
    for (size_t i = 0; i < ranges.size(); ++i) {
      if (absl::IsDataLoss(chains[i].status())) continue;
      if (!chains[i].ok()) return chains[i].status();
      for (const PageVersion& version : *chains[i]) {
        batch.ops.push_back(DropVersion{pg, ranges[i].page, version.timeline, version.lsn});
      }
      if (!chains[i]->empty()) AddBelow(ranges[i].page, chains[i]->front(), older);
    }
    ranges = std::move(older);
  }
  return absl::OkStatus();
}

// Below the newest image at or below the floor nobody reads: every history shares it. A page is
// swept when it gets another image, so its chain costs one such look per page of log; the chain
// index with each coalescing, so that it costs one for each entry.
absl::Status DropSuperseded(const SegmentStore& store, const CoalescePlan& plan,
                            std::span<const PageNo> pages, StoreBatch& batch) {
  std::vector<LsnRange> below_floor = plan.head;
  for (LsnRange& range : below_floor) range.last = std::min(range.last, plan.floor);
  std::erase_if(below_floor, [](const LsnRange& range) { return range.last < range.first; });
  const auto chains = store.ReadVersions(plan.pg, pages, below_floor);
  PageRanges superseded;
  for (size_t i = 0; i < pages.size(); ++i) {
    if (!chains[i].ok() && !absl::IsDataLoss(chains[i].status())) return chains[i].status();
    if (!chains[i].ok() || chains[i]->empty()) continue;
    const PageVersion& oldest = chains[i]->front();
    if (oldest.kind == VersionKind::kImage && oldest.timeline == plan.timeline)
      AddBelow(pages[i], oldest, superseded);
  }
  return DropRanges(store, plan.pg, std::move(superseded), batch);
}

// Drops what pages held before they were cleared, where the floor has passed that, and their entries
// last: after a crash in the middle they are looked at again.
absl::Status DropCleared(const SegmentStore& store, const CoalescePlan& plan, PageWrites& out) {
  constexpr size_t kPagesOfWrite = 1024;
  size_t pages = 0;
  for (const ClearedStretch& stretch : plan.passed) {
    const LsnRange at{plan.timeline, stretch.last, stretch.last};
    const auto entry = store.ReadVersions(plan.pg, kClearedPages, {at});
    // Without it the pages keep what they have until they are written again.
    if (absl::IsDataLoss(entry.status())) continue;
    if (!entry.ok()) return entry.status();
    if (entry->empty()) continue;
    const auto cleared = DecodeClearedPages(entry->front().bytes.view(), stretch.pages);
    if (!cleared.ok()) continue;
    for (std::span<const PageNo> rest(*cleared); !rest.empty();) {
      const auto some = rest.first(std::min<size_t>(rest.size(), kPagesAtOnce));
      rest = rest.subspan(some.size());
      if (auto status = DropSuperseded(store, plan, some, out.batch); !status.ok()) return status;
      pages += some.size();
      if (pages < kPagesOfWrite) continue;
      pages = 0;
      out.Write();
      if (!out.status().ok()) return out.status();
    }
  }
  for (const ClearedStretch& stretch : plan.passed) {
    out.batch.ops.push_back(DropVersion{plan.pg, kClearedPages, plan.timeline, stretch.last});
  }
  return absl::OkStatus();
}

absl::StatusOr<quorum::PageRead> PageOf(const ReadPlan& plan,
                                        const SegmentStore::Versions& stored) {
  if (!stored.ok()) return stored.status();
  if (auto page = ShortStoredPage(plan, *stored)) return *std::move(page);
  return BuildPage(plan, *stored);
}

}  // namespace

absl::StatusOr<quorum::PageRead> RunRead(const SegmentStore& store, const ReadPlan& plan) {
  return std::move(RunReads(store, {&plan, 1}).front());
}

bool Continues(const ReadPlan& plan, const ReadPlan& next) {
  return next.envelope.pg == plan.envelope.pg && next.page.value() == plan.page.value() + 1 &&
         next.visible == plan.visible;
}

std::vector<absl::StatusOr<quorum::PageRead>> RunReads(const SegmentStore& store,
                                                       std::span<const ReadPlan> plans) {
  std::vector<absl::StatusOr<quorum::PageRead>> read(plans.size());
  std::vector<size_t> cold;  // places in `plans`
  std::vector<PageNo> pages;
  for (size_t i = 0; i < plans.size(); ++i) {
    if (auto page = ShortHotPage(plans[i])) {
      read[i] = *std::move(page);
      continue;
    }
    cold.push_back(i);
    pages.push_back(plans[i].page);
  }
  const auto stored = store.ReadVersions(plans.front().envelope.pg, pages, plans.front().visible);
  for (size_t i = 0; i < cold.size(); ++i) read[cold[i]] = PageOf(plans[cold[i]], stored[i]);
  return read;
}

absl::StatusOr<LogRun> RunLog(const SegmentStore& store, const LogPlan& plan) {
  return LogRunner(store, plan).Run();
}

absl::StatusOr<quorum::CommitFound> RunFind(const SegmentStore& store, const FindPlan& plan) {
  return FindInChain(plan, [&](Lsn lsn) -> absl::StatusOr<std::optional<PageVersion>> {
    std::vector<LsnRange> visible = plan.visible;
    for (LsnRange& range : visible) range.last = std::min(range.last, lsn);
    std::erase_if(visible, [](const LsnRange& range) { return range.last < range.first; });
    auto versions = store.ReadVersions(plan.envelope.pg, kChainPage, visible);
    if (!versions.ok()) return versions.status();
    if (versions->empty()) return std::nullopt;
    return std::move(versions->front());
  });
}

absl::StatusOr<CoalesceRun> RunCoalesce(SegmentStore& store, const CoalescePlan& plan,
                                        size_t write_bytes) {
  CoalesceRun run;
  PageWrites out(store, plan.start, write_bytes);
  if (auto status = DropCleared(store, plan, out); !status.ok()) return status;
  ClearedEntries cleared_pages(plan);
  const PlanWork all = GroupByPage(plan);
  for (auto work = all.begin(); work != all.end();) {
    const auto end = work + std::min(all.end() - work, kPagesAtOnce);
    std::vector<PageNo> pages;
    std::transform(work, end, std::back_inserter(pages), [](const PageWork& w) { return w.page; });
    auto stored = ReadStored(store, plan, pages);
    if (!stored.ok()) return stored.status();
    std::vector<PageNo> renewed;
    for (auto read = stored->begin(); work != end; ++work, ++read) {
      const int images = out.images();
      if (auto status = CoalescePage(plan, *work, *read, out); !status.ok()) {
        ++run.damaged_pages;
        run.damage = std::move(status);
      }
      // What the page held before goes now, or once the floor has passed its clear.
      const Lsn cleared = LastClear(*work);
      if (cleared > plan.floor) {
        cleared_pages.Add(work->page, cleared);
      } else if (out.images() != images || !cleared.IsNone()) {
        renewed.push_back(work->page);
      }
      out.MayEndWrite();
      if (!out.status().ok()) return out.status();
    }
    if (auto status = DropSuperseded(store, plan, renewed, out.batch); !status.ok()) return status;
  }
  // What older entries tell is the past of a past that nobody may go back to.
  if (auto status = DropSuperseded(store, plan, {&kChainPage, 1}, out.batch); !status.ok())
    return status;
  PutChain(plan, out.batch);
  cleared_pages.Put(out.batch);
  out.batch.ops.insert(out.batch.ops.end(), plan.finish.ops.begin(), plan.finish.ops.end());
  out.Write();
  if (!out.status().ok()) return out.status();
  run.bytes = out.bytes();
  return run;
}

}  // namespace hexad::storage_node
