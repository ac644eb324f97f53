// What a coalescing writes of one page (page_builder.h).
#include <algorithm>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "storage-node/log/page_builder.h"
#include "storage-node/log/page_chain.h"
#include "storage-node/log/page_gc.h"

namespace hexad::storage_node {

using quorum::RecordCursor;
using quorum::RecordView;

namespace {

// Below the floor a page's chain becomes an image once its records are longer than page size /
// kImageFraction: the image takes their place.
constexpr uint32_t kImageFraction = 4;

// Above the floor an image comes wherever the records since the last one are longer than this many
// pages. It costs one part in so many of the log again, and reads between two images apply half of
// it: a busy page can be most of a coalescing's bytes.
constexpr uint32_t kPagesOfChain = 4;

// A run ends here at the latest: off the head no image ends it.
constexpr size_t kMaxRunBytes = 64 * 1024;

using RecordIter = std::span<const PageRecord>::iterator;

RecordView ViewOf(const PageRecord& record) {
  RecordView view;
  INVARIANT(RecordCursor(record.bytes).Next(view));  // of a verified boxcar
  return view;
}

bool OnHead(const CoalescePlan& plan, const PageRecord& record) {
  return InRanges(plan.head, plan.timeline, record.lsn);
}

// Up to where the page's new records may be merged or left out. If a fork reads between them, all
// are stored, and the sweep decides.
Lsn MergeFloor(const CoalescePlan& plan, const PageWork& work) {
  for (const ForkView& fork : plan.forks) {
    if (fork.at < work.records.front().lsn) continue;
    if (fork.at < plan.floor) return Lsn::None();
    for (const PageRecord& record : work.records) {
      if (record.lsn > plan.floor) break;
      if (OnHead(plan, record) != InRanges(fork.visible, plan.timeline, record.lsn))
        return Lsn::None();
    }
  }
  return plan.floor;
}

// Records as runs, in the order of the log. A new run starts after each truncate of the page, so
// that a read above it finds whole runs or none; after an image, which may not fall inside a run;
// and with each epoch: a run lies under its first record's LSN, and a history that does not hold
// that one looks for no other in it. Two epochs may have one number, on a branch and on the head:
// then they lie in different intervals. A record that replaces the page is an image, on every history
// that has it.
class Runs {
 public:
  Runs(const CoalescePlan& plan, PageNo page, PageOutput& out)
      : plan_(plan), page_(page), out_(out) {}

  void Add(const PageRecord& record, const RecordView& view) {
    if (view.replaces_page()) {
      if (view.payload.empty()) return AddImage(record.lsn, {});
      return Put({plan_.pg, page_, plan_.timeline, record.lsn, VersionKind::kRecordImage,
                  std::string(record.bytes)});
    }
    const uint32_t epoch = view.epoch_number;
    const Lsn cut = LastTruncate(plan_, page_, record.lsn, plan_.visible);
    const bool same_epoch = epoch == epoch_ && range_.Holds(plan_.timeline, record.lsn);
    if (!open_ || cut != truncated_ || !same_epoch || bytes_ > kMaxRunBytes) {
      out_.MayEndWrite();
      out_.batch.ops.push_back(
          PutVersion{plan_.pg, page_, plan_.timeline, record.lsn, VersionKind::kRun, {}});
      bytes_ = 0;
      open_ = true;
      truncated_ = cut;
      epoch_ = epoch;
      range_ = RangeOf(record.lsn);
    }
    std::get<PutVersion>(out_.batch.ops.back()).bytes.append(record.bytes);
    bytes_ += record.bytes.size();
  }

  // In the place of the record at `lsn`: every history that holds the record holds that page.
  void AddImage(Lsn lsn, std::string page) { Put(ImageOf(plan_, page_, lsn, std::move(page))); }

 private:
  void Put(PutVersion image) {
    out_.MayEndWrite();
    open_ = false;
    out_.batch.ops.push_back(std::move(image));
  }

  LsnRange RangeOf(Lsn lsn) const {
    const auto range =
        std::find_if(plan_.visible.begin(), plan_.visible.end(),
                     [&](const LsnRange& kept) { return kept.Holds(plan_.timeline, lsn); });
    return range == plan_.visible.end() ? LsnRange{plan_.timeline, lsn, lsn} : *range;
  }

  const CoalescePlan& plan_;
  const PageNo page_;
  PageOutput& out_;
  bool open_ = false;
  size_t bytes_ = 0;  // of the run
  Lsn truncated_;
  uint32_t epoch_ = 0;
  LsnRange range_;  // of what is kept
};

void PutRuns(const CoalescePlan& plan, const PageWork& work, RecordIter from, PageOutput& out) {
  Runs runs(plan, work.page, out);
  for (auto record = from; record != work.records.end(); ++record) {
    runs.Add(*record, ViewOf(*record));
  }
}

// Which of a page's versions and records may become an image, and which stay runs.
struct Fold {
  std::vector<PageVersion> base;          // versions of the head that still count
  RecordIter begin;                       // the first record that no version holds
  RecordIter split;                       // the first record that may not be merged
  std::span<const PageRecord> inherited;  // those that no truncate cut off
  size_t mergeable_bytes = 0;
  size_t chain_bytes = 0;  // of runs, since the newest image of `base`
  absl::Status status;     // of the versions' bytes
};

// The last record that some versions hold.
absl::StatusOr<Lsn> LastIn(const std::vector<PageVersion>& versions,
                           const std::vector<LsnRange>& visible) {
  Lsn last;
  for (const PageVersion& version : versions) {
    last = std::max(last, version.lsn);
    if (version.kind != VersionKind::kRun) continue;
    const auto end = LastOfRun(version, visible);
    if (!end.ok()) return end.status();
    last = std::max(last, *end);
  }
  return last;
}

// A coalescing that a crash cut short may have done this page already: what its versions hold is
// not written again (a run under an image's key would take the image's place).
absl::StatusOr<Lsn> Covered(const CoalescePlan& plan, const StoredPage& stored) {
  auto covered = LastIn(*stored.head, plan.head);
  if (!covered.ok() || !stored.all.has_value()) return covered;
  const auto all = LastIn(**stored.all, plan.visible);
  if (!all.ok()) return all;
  return std::max(*covered, *all);
}

// A page's records lie all over the hot log, most of it long out of the processor's caches: asked
// for all at once they come side by side, not one after the other.
void Prefetch(RecordIter begin, RecordIter end) {
  constexpr size_t kCacheLine = 64;
  constexpr size_t kMaxBytes = 1024;  // beyond that the processor sees by itself where it goes
  for (auto record = begin; record != end; ++record) {
    const size_t bytes = std::min(record->bytes.size(), kMaxBytes);
    for (size_t at = 0; at < bytes; at += kCacheLine) __builtin_prefetch(record->bytes.data() + at);
  }
}

Fold PlanFold(const CoalescePlan& plan, const PageWork& work, const StoredPage& stored) {
  Fold fold;
  const Lsn floor = MergeFloor(plan, work);
  // What a truncate at or below the floor cut off, nobody can read any more.
  const Lsn cut = LastTruncate(plan, work.page, floor, plan.head);
  // An image may not fall inside a run: a run that reaches above the floor keeps everything after
  // it in runs as well.
  Lsn merge_to = floor;
  for (const PageVersion& version : *stored.head) {
    if (version.lsn <= cut) continue;
    fold.base.push_back(version);
    if (version.kind != VersionKind::kRun) {
      fold.chain_bytes = 0;
      continue;
    }
    const auto last = LastOfRun(version, plan.head);
    if (!last.ok()) {
      fold.status = last.status();
      continue;
    }
    if (*last > plan.floor) merge_to = std::min(merge_to, version.lsn.Prev());
    fold.mergeable_bytes += version.bytes.size();
    fold.chain_bytes += version.bytes.size();
  }
  const auto covered = Covered(plan, stored);
  if (!covered.ok()) fold.status = covered.status();
  const auto above = [](Lsn lsn) { return [lsn](const PageRecord& r) { return r.lsn > lsn; }; };
  const auto end = work.records.end();
  const auto uncut = std::find_if(work.inherited.begin(), work.inherited.end(), above(cut));
  fold.inherited = {uncut, work.inherited.end()};
  fold.begin = std::find_if(work.records.begin(), end, above(std::max(cut, covered.value_or(cut))));
  fold.split = std::find_if(fold.begin, end, above(merge_to));
  Prefetch(fold.begin, end);
  const auto restart_at = [&](RecordIter record) {
    if (!ViewOf(*record).replaces_page() || !OnHead(plan, *record)) return false;
    fold.begin = record;
    fold.base.clear();
    fold.inherited = {};
    fold.mergeable_bytes = fold.chain_bytes = 0;
    return true;
  };
  if (fold.begin != end) restart_at(fold.begin);
  for (auto record = fold.begin; record != fold.split; ++record) {
    if (!restart_at(record)) fold.mergeable_bytes += record->bytes.size();
  }
  return fold;
}

// Records that stay: runs, and along the head an image wherever the chain since the last one is
// longer than kPagesOfChain. The runs below it stay for whoever reads in the past.
absl::Status PutTail(const CoalescePlan& plan, const PageWork& work, RecordIter from,
                     PageChain page, size_t chain_bytes, PageOutput& out) {
  Runs runs(plan, work.page, out);
  absl::Status status;  // once it is not ok, what follows is kept in runs
  for (auto record = from; record != work.records.end(); ++record) {
    const RecordView view = ViewOf(*record);
    const bool applies = status.ok() && InRanges(plan.head, plan.timeline, view.lsn);
    if (applies) {
      const Lsn cut = LastTruncate(plan, work.page, view.lsn, plan.head);
      if (cut > page.at()) {
        page = PageChain(work.page, plan.page_size, cut);
        chain_bytes = 0;
      }
      chain_bytes = view.replaces_page() ? 0 : chain_bytes + record->bytes.size();
      status = page.Apply(view);
    }
    if (!applies || !status.ok() || chain_bytes <= kPagesOfChain * plan.page_size) {
      runs.Add(*record, view);
      continue;
    }
    SOMETIMES(image_above_the_floor);
    runs.AddImage(view.lsn, page.Page());
    chain_bytes = 0;
  }
  return status;
}

// Whether the head's chain outgrows kPagesOfChain among the new records.
bool HasLongChain(const CoalescePlan& plan, const PageWork& work, const Fold& fold) {
  const size_t limit = size_t{kPagesOfChain} * plan.page_size;
  size_t chain_bytes = fold.chain_bytes;
  for (auto record = fold.begin; record != work.records.end() && chain_bytes <= limit; ++record) {
    if (!OnHead(plan, *record)) continue;
    chain_bytes = ViewOf(*record).replaces_page() ? 0 : chain_bytes + record->bytes.size();
  }
  return chain_bytes > limit;
}

// Of a dropped parent nobody reads the head any more, only clones what they share.
bool Merges(const CoalescePlan& plan, const Fold& fold) {
  const bool is_due = fold.mergeable_bytes > plan.page_size / kImageFraction;
  return is_due && !plan.head.empty() && fold.begin != fold.split;
}

// Nothing is merged: all records stay, with images between them where the chain is long.
absl::Status PutAll(const CoalescePlan& plan, const PageWork& work, Fold& fold, PageOutput& out) {
  if (!HasLongChain(plan, work, fold)) {
    PutRuns(plan, work, fold.begin, out);
    return absl::OkStatus();
  }
  // What a truncate cut off, above the floor too, is not what the page goes on from.
  const Lsn cut = LastTruncate(plan, work.page, fold.begin->lsn, plan.head);
  std::erase_if(fold.base, [&](const PageVersion& version) { return version.lsn <= cut; });
  const auto uncut = std::find_if(fold.inherited.begin(), fold.inherited.end(),
                                  [&](const PageRecord& record) { return record.lsn > cut; });
  PageChain page(work.page, plan.page_size, cut);
  auto status = page.Apply({fold.base, plan.head, {uncut, fold.inherited.end()}});
  if (!status.ok()) {
    PutRuns(plan, work, fold.begin, out);
    return status;
  }
  return PutTail(plan, work, fold.begin, std::move(page), fold.chain_bytes, out);
}

// What lies below the floor, merged: the page after it becomes an image and takes its place.
absl::Status Merge(const CoalescePlan& plan, const Fold& fold, PageChain& page) {
  auto status = page.Apply({fold.base, plan.head, fold.inherited});
  for (auto record = fold.begin; status.ok() && record != fold.split; ++record) {
    status = page.Apply(ViewOf(*record));
  }
  return status;
}

}  // namespace

bool StartsWithImage(const CoalescePlan& plan, const PageWork& work) {
  return ViewOf(work.records.front()).replaces_page() && OnHead(plan, work.records.front());
}

bool NeedsStoredImage(const CoalescePlan& plan, const PageWork& work, const StoredPage& stored) {
  if (!stored.head.ok() || (stored.all.has_value() && !stored.all->ok())) return false;
  if (stored.head->empty() || !IsImage(stored.head->front().kind)) return false;
  const Fold fold = PlanFold(plan, work, stored);
  if (!fold.status.ok() || fold.begin == work.records.end()) return false;
  if (fold.base.empty() || !IsImage(fold.base.front().kind)) return false;
  return Merges(plan, fold) || HasLongChain(plan, work, fold);
}

absl::Status CoalescePage(const CoalescePlan& plan, const PageWork& work, const StoredPage& stored,
                          PageOutput& out) {
  const auto end = work.records.end();
  const bool unreadable = stored.all.has_value() && !stored.all->ok();
  if (!stored.head.ok() || unreadable) {
    PutRuns(plan, work, work.records.begin(), out);
    return unreadable ? stored.all->status() : stored.head.status();
  }
  Fold fold = PlanFold(plan, work, stored);
  if (!fold.status.ok() || fold.begin == end) {
    PutRuns(plan, work, fold.begin, out);
    return fold.status;
  }
  if (!Merges(plan, fold)) return PutAll(plan, work, fold, out);
  PageChain page(work.page, plan.page_size, LastTruncate(plan, work.page, plan.floor, plan.head));
  if (auto status = Merge(plan, fold, page); !status.ok()) {
    PutRuns(plan, work, fold.begin, out);
    return status;
  }
  const Lsn lsn = page.at();
  out.batch.ops.push_back(
      ImageOf(plan, work.page, lsn, fold.split == end ? page.Take() : page.Page()));
  return PutTail(plan, work, fold.split, std::move(page), 0, out);
}

}  // namespace hexad::storage_node
