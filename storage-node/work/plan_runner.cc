#include "storage-node/work/plan_runner.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/whole_page.h"
#include "storage-node/log/chain_index.h"
#include "storage-node/log/page_builder.h"
#include "storage-node/log/short_page.h"
#include "storage-node/work/sweep_runner.h"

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
    auto status = store_.ScanLog(pg, timeline, from, visit);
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
    if (bytes_ + boxcar->size() > plan_.max_bytes) {
      run_.more = true;
      run_.next = boxcar->header.first_lsn;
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
    if (gathered_ >= write_bytes_ || batch.ops.size() >= kCoalesceWriteOps) Write();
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

 private:
  void Count() {
    for (; counted_ < batch.ops.size(); ++counted_) {
      const auto* put = std::get_if<PutVersion>(&batch.ops[counted_]);
      if (put == nullptr) continue;
      gathered_ += std::max(put->bytes.size(), kLeastBytes);
    }
  }

  SegmentStore& store_;
  const size_t write_bytes_;
  absl::Status status_;
  size_t counted_ = 0;  // of the batch's operations
  uint64_t gathered_ = 0;
  uint64_t bytes_ = 0;
};

// Damage of a page is the page's; anything else is the store's.
absl::StatusOr<std::vector<StoredPage>> ReadStored(const SegmentStore& store,
                                                   const CoalescePlan& plan,
                                                   const std::vector<PageNo>& pages) {
  std::vector<StoredPage> stored;
  if (pages.empty()) return stored;
  for (auto& head : store.ReadRuns(plan.pg, pages, plan.head)) {
    if (!head.ok() && !absl::IsDataLoss(head.status())) return head.status();
    stored.push_back({std::move(head)});
  }
  if (plan.only_head) return stored;
  auto page = stored.begin();
  for (auto& all : store.ReadRuns(plan.pg, pages, plan.visible)) {
    if (!all.ok() && !absl::IsDataLoss(all.status())) return all.status();
    (page++)->all = std::move(all);
  }
  return stored;
}

// The pages whose stored versions the coalescer needs, in order. One that starts with an image needs
// them only if a crash or a peer has left versions among or above the plan's records.
std::vector<PageNo> PagesToRead(const SegmentStore& store, const CoalescePlan& plan,
                                std::span<const PageWork> works) {
  std::vector<PageNo> pages;
  std::vector<PageNo> replaced;
  for (const PageWork& work : works)
    (StartsWithImage(plan, work) ? replaced : pages).push_back(work.page);
  if (replaced.empty()) return pages;
  const LsnRange ahead{plan.timeline, plan.boxcars.front().header.first_lsn, Lsn::Max()};
  const auto found = store.ReadRuns(plan.pg, replaced, {ahead});
  for (size_t i = 0; i < replaced.size(); ++i) {
    if (!found[i].ok() || !found[i]->empty()) pages.push_back(replaced[i]);
  }
  std::ranges::sort(pages);
  return pages;
}

// One for each of `works`. Most pages only get another run, so their images stay on the disk.
absl::StatusOr<std::vector<StoredPage>> ReadForCoalescing(const SegmentStore& store,
                                                          const CoalescePlan& plan,
                                                          std::span<const PageWork> works) {
  const std::vector<PageNo> pages = PagesToRead(store, plan, works);
  auto read = ReadStored(store, plan, pages);
  if (!read.ok()) return read;
  std::vector<StoredPage> stored(works.size(), {std::vector<PageVersion>()});
  std::vector<PageNo> rebuilt;
  std::vector<StoredPage*> lacking;  // one for each of `rebuilt`
  for (size_t i = 0, next = 0; next < pages.size(); ++i) {
    if (works[i].page != pages[next]) continue;
    stored[i] = std::move((*read)[next++]);
    if (!NeedsStoredImage(plan, works[i], stored[i])) continue;
    rebuilt.push_back(works[i].page);
    lacking.push_back(&stored[i]);
  }
  if (rebuilt.empty()) return stored;
  auto page = lacking.begin();
  for (auto& head : store.ReadVersions(plan.pg, rebuilt, plan.head)) {
    if (!head.ok() && !absl::IsDataLoss(head.status())) return head.status();
    (*page++)->head = std::move(head);
  }
  return stored;
}

bool HaveSameHistory(const ReadPlan& a, const ReadPlan& b) {
  return a.envelope.pg == b.envelope.pg && a.visible == b.visible;
}

absl::StatusOr<quorum::PageRead> PageOf(const ReadPlan& plan,
                                        const SegmentStore::Versions& stored) {
  if (!stored.ok()) return stored.status();
  if (auto page = ShortStoredPage(plan, *stored)) return *std::move(page);
  auto page = BuildPage(plan, *stored);
  if (page.ok() && plan.digest_only) return quorum::DigestOf(*std::move(page));
  return page;
}

}  // namespace

absl::StatusOr<quorum::PageRead> RunRead(const SegmentStore& store, const ReadPlan& plan) {
  return std::move(RunReads(store, {&plan, 1}).front());
}

bool Continues(const ReadPlan& plan, const ReadPlan& next) {
  constexpr uint32_t kLongestStep = 4;  // a warm-up run leaves out the pages that are cached
  return next.page > plan.page && next.page.value() - plan.page.value() <= kLongestStep &&
         HaveSameHistory(plan, next);
}

size_t PlansReadTogether(std::span<const ReadPlan> plans) {
  size_t count = 1;
  while (count < plans.size() && Continues(plans[count - 1], plans[count])) ++count;
  while (count < std::min(plans.size(), SegmentStore::kMaxCachedPages) &&
         HaveSameHistory(plans.front(), plans[count])) {
    ++count;
  }
  return count;
}

std::vector<absl::StatusOr<quorum::PageRead>> RunReads(const SegmentStore& store,
                                                       std::span<const ReadPlan> plans) {
  std::vector<absl::StatusOr<quorum::PageRead>> read(plans.size());
  std::vector<size_t> cold;  // places in `plans`
  std::vector<PageNo> pages;
  for (size_t i = 0; i < plans.size(); ++i) {
    INVARIANT(HaveSameHistory(plans.front(), plans[i]));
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

quorum::LogPart PartOf(const LogPlan& plan, LogRun run) {
  quorum::LogPart part{plan.envelope, std::move(run.boxcars), run.more, plan.news};
  if (part.news.has_value()) part.news->next = run.next;
  return part;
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
  if (plan.sweep != SweepMode::kNone) return RunSweep(store, plan, write_bytes);
  CoalesceRun run;
  PageWrites out(store, plan.start, write_bytes);
  const PlanWork all = GroupByPage(plan);
  for (auto work = all.begin(); work != all.end();) {
    const auto end = work + std::min(all.end() - work, kPagesAtOnce);
    const auto stored = ReadForCoalescing(store, plan, {work, end});
    if (!stored.ok()) return stored.status();
    for (const StoredPage& page : *stored) {
      if (auto status = CoalescePage(plan, *work++, page, out); !status.ok()) {
        ++run.damaged_pages;
        run.damage = std::move(status);
      }
      out.MayEndWrite();
      if (!out.status().ok()) return out.status();
    }
  }
  PutChain(plan, out.batch);
  out.batch.ops.insert(out.batch.ops.end(), plan.finish.ops.begin(), plan.finish.ops.end());
  out.Write();
  if (!out.status().ok()) return out.status();
  run.bytes = out.bytes();
  return run;
}

}  // namespace hexad::storage_node
