#include "storage-node/log/page_gc.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/container/fixed_array.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "storage-node/log/chain_index.h"
#include "storage-node/log/garbage_forecast.h"
#include "storage-node/log/page_chain.h"
#include "storage-node/log/page_hole.h"

namespace hexad::storage_node {
namespace {

ReadView ClipView(ReadView view, Lsn above, Lsn up_to) {
  for (LsnRange& range : view) {
    range.first = std::max(range.first, above.Next());
    range.last = std::min(range.last, up_to);
  }
  std::erase_if(view, [](const LsnRange& range) { return range.last < range.first; });
  return view;
}

// LSNs rise along a history, also from one timeline to the next.
bool SeesTruncate(const ReadView& view, const TruncateMark& mark) {
  return std::ranges::any_of(view, [&](const LsnRange& range) {
    return range.first <= mark.lsn && mark.lsn <= range.last;
  });
}

// The truncates that are the view's last one for some page, newest first.
std::vector<TruncateMark> TruncatesUsedBy(const ReadView& view,
                                          const std::vector<TruncateMark>& all) {
  std::vector<TruncateMark> used;
  for (auto mark = all.rbegin(); mark != all.rend(); ++mark) {
    if (!used.empty() && used.back().from_page <= mark->from_page) continue;
    if (SeesTruncate(view, *mark)) used.push_back(*mark);
  }
  return used;
}

uint64_t BytesUpTo(const PageGc::Versions& versions, Lsn up_to) {
  uint64_t bytes = 0;
  for (const VersionInfo& version : versions) {
    if (version.lsn <= up_to) bytes += version.bytes;
  }
  return bytes;
}

}  // namespace

std::vector<ReadView> ReadersAt(Lsn floor, const ReadView& head,
                                const std::vector<ForkView>& forks) {
  std::vector<ReadView> readers = {ClipView(head, Lsn::None(), floor)};
  for (const ForkView& fork : forks) {
    ReadView view = ClipView(fork.visible, Lsn::None(), floor);
    if (view != readers.front()) readers.push_back(std::move(view));
  }
  return readers;
}

void KeepTruncates(Lsn floor, const std::vector<ReadView>& readers,
                   std::vector<TruncateMark>& truncates) {
  std::set<Lsn> used;
  for (const ReadView& reader : readers) {
    for (const TruncateMark& mark : TruncatesUsedBy(reader, truncates)) used.insert(mark.lsn);
  }
  std::erase_if(truncates, [&](const TruncateMark& mark) {
    return mark.lsn <= floor && !used.contains(mark.lsn);
  });
}

Lsn LastTruncate(const CoalescePlan& plan, PageNo page, Lsn up_to, const ReadView& visible) {
  Lsn last;
  if (page == kChainPage) return last;
  for (const TruncateMark& mark : plan.truncates) {
    if (mark.from_page > page || mark.lsn > up_to) continue;
    if (SeesTruncate(visible, mark)) last = std::max(last, mark.lsn);
  }
  return last;
}

PageGc::Reader::Reader(ReadView visible, const CoalescePlan& plan)
    : view(std::move(visible)), truncates(TruncatesUsedBy(view, plan.truncates)) {}

Lsn PageGc::Reader::TruncatedAt(PageNo page) const {
  const auto last = std::ranges::partition_point(
      truncates, [page](const TruncateMark& mark) { return mark.from_page > page; });
  return page == kChainPage || last == truncates.end() ? Lsn::None() : last->lsn;
}

PageGc::PageGc(const CoalescePlan& plan)
    : plan_(plan),
      floor_(std::min(plan.floor, plan.up_to)),
      head_(plan.head, plan),
      oldest_retained_(ClipView(plan.head, Lsn::None(), plan.pgmrpl), plan) {
  INVARIANT(plan.sweep != SweepMode::kNone);
  INVARIANT(plan.boxcars.empty());
  for (ReadView& view : ReadersAt(floor_, plan.head, plan.forks)) {
    readers_.emplace_back(std::move(view), plan);
  }
  for (const ForkView& fork : plan.forks) forks_.emplace_back(fork.visible, plan);
}

template <class Use>
void PageGc::ForEachUsed(PageNo page, const Versions& versions, const Reader& reader,
                         Use use) const {
  if (reader.view.empty()) return;
  const Lsn at = reader.view.front().last;
  const Lsn cut = reader.TruncatedAt(page);
  auto version =
      std::ranges::partition_point(versions, [at](const VersionInfo& v) { return v.lsn > at; });
  for (; version != versions.end() && version->lsn > cut; ++version) {
    if (!InRanges(reader.view, plan_.timeline, version->lsn)) continue;
    use(static_cast<size_t>(version - versions.begin()));
    if (IsImage(version->kind)) return;
  }
}

const VersionInfo* PageGc::NewestUsed(PageNo page, const Versions& versions,
                                      const Reader& reader) const {
  size_t newest = versions.size();
  ForEachUsed(page, versions, reader, [&](size_t i) { newest = std::min(newest, i); });
  return newest == versions.size() ? nullptr : &versions[newest];
}

PageGc::Versions PageGc::Keep(PageNo page, const Versions& versions, StoreBatch& out) const {
  absl::FixedArray<bool> used(versions.size(), false);
  auto unused = std::ranges::count_if(versions, [&](const auto& v) { return v.lsn <= floor_; });
  for (const Reader& reader : readers_) {
    if (unused == 0) break;
    ForEachUsed(page, versions, reader, [&](size_t i) {
      if (!std::exchange(used[i], true)) --unused;
    });
  }
  Versions kept;
  kept.reserve(versions.size());
  for (size_t i = 0; i < versions.size(); ++i) {
    INVARIANT(i == 0 || versions[i].lsn < versions[i - 1].lsn);
    if (page != kObsoleteIndexPage && (used[i] || versions[i].lsn > floor_)) {
      kept.push_back(versions[i]);
    } else {
      SOMETIMES(sweep_drops_a_version);
      out.ops.emplace_back(DropVersion{plan_.pg, page, plan_.timeline, versions[i].lsn});
    }
  }
  return kept;
}

PageGc::LongChains PageGc::FindLongChains(PageNo page, const Versions& kept) const {
  const auto is_run = [&](const VersionInfo& v) { return v.lsn <= floor_ && !IsImage(v.kind); };
  if (std::ranges::none_of(kept, is_run)) return LongChains::kNone;
  const uint64_t least_saving = plan_.page_size / 4;
  const uint64_t before = BytesUpTo(kept, floor_);
  if (before <= plan_.page_size + least_saving || plan_.floor > floor_) return LongChains::kNone;
  std::set<Lsn> images;
  uint64_t after = 0;
  for (const Reader& reader : readers_) {
    const VersionInfo* newest = NewestUsed(page, kept, reader);
    if (newest == nullptr || !images.insert(newest->lsn).second) continue;
    after += IsImage(newest->kind) ? newest->bytes : plan_.page_size;
  }
  if (before <= after + least_saving) return LongChains::kNone;
  uint64_t head = 0;
  ForEachUsed(page, kept, readers_.front(), [&](size_t i) { head += kept[i].bytes; });
  return before - head > after ? LongChains::kForks : LongChains::kHead;
}

absl::StatusOr<PageGc::Versions> PageGc::Collapse(PageNo page, const Versions& kept,
                                                  const Read& read, StoreBatch& out) const {
  INVARIANT(plan_.floor == floor_);
  std::map<Lsn, PutVersion> images;
  for (const Reader& reader : readers_) {
    const VersionInfo* newest = NewestUsed(page, kept, reader);
    if (newest == nullptr || IsImage(newest->kind)) continue;
    const Lsn cut = reader.TruncatedAt(page);
    const ReadView visible = ClipView(reader.view, cut, floor_);
    const auto versions = read(visible);
    if (!versions.ok()) return versions.status();
    if (versions->empty() || versions->back().lsn != newest->lsn) return kept;
    const auto last = LastOfRun(versions->back(), {{plan_.timeline, Lsn::First(), Lsn::Max()}});
    if (!last.ok()) return absl::DataLossError(last.status().message());
    if (*last > floor_) return kept;  // an image inside the run would hide the rest of it
    PageChain chain(page, plan_.page_size, cut);
    if (auto status = chain.Apply({*versions, visible, {}}); !status.ok()) {
      return absl::DataLossError(status.message());
    }
    const Lsn lsn = chain.at();
    images[lsn] = ImageOf(plan_, page, lsn, chain.Take());
  }
  StoreBatch batch;
  Versions after = PutImages(page, kept, std::move(images), batch);
  if (BytesUpTo(after, floor_) >= BytesUpTo(kept, floor_)) return kept;
  SOMETIMES(sweep_replaces_chains_with_images);
  for (StoreOp& op : batch.ops) out.ops.push_back(std::move(op));
  return after;
}

PageGc::Versions PageGc::PutImages(PageNo page, Versions kept, std::map<Lsn, PutVersion> images,
                                   StoreBatch& out) const {
  std::erase_if(kept, [&](const VersionInfo& version) { return images.contains(version.lsn); });
  for (auto& [lsn, image] : images) {
    kept.push_back({lsn, image.kind, image.bytes.size()});
    out.ops.emplace_back(std::move(image));
  }
  std::ranges::sort(kept, std::greater<>(), &VersionInfo::lsn);
  return Keep(page, kept, out);
}

PageGc::Versions PageGc::Free(PageNo page, const Versions& kept, StoreBatch& out) const {
  INVARIANT(plan_.head.empty());
  INVARIANT(page != kChainPage);
  const std::string hole = Encode(Hole::kFreed);
  std::map<Lsn, PutVersion> holes;
  for (const Reader& reader : readers_) {
    const VersionInfo* newest = NewestUsed(page, kept, reader);
    if (newest == nullptr || newest->bytes <= hole.size()) continue;
    SOMETIMES(sweep_frees_an_inherited_page);
    holes[newest->lsn] = {plan_.pg, page, plan_.timeline, newest->lsn, VersionKind::kImage, hole};
  }
  return PutImages(page, kept, std::move(holes), out);
}

std::span<const PageGc::Reader> PageGc::LiveReaders() const {
  return std::span(readers_).subspan(plan_.head.empty() ? 1 : 0);
}

bool PageGc::IsReplaced(PageNo page, const Versions& kept) const {
  const auto has_own_base = [&](const Reader& reader) {
    bool found = reader.TruncatedAt(page) > plan_.inherited_up_to.value();
    ForEachUsed(page, kept, reader, [&](size_t i) { found = found || IsImage(kept[i].kind); });
    return found;
  };
  return !LiveReaders().empty() && std::ranges::all_of(LiveReaders(), has_own_base);
}

quorum::PageSet PageGc::TruncatedPages() const {
  uint32_t first = LiveReaders().empty() ? quorum::PageSet::kEnd : 0;
  for (const Reader& reader : LiveReaders()) {
    uint32_t lowest = quorum::PageSet::kEnd;
    for (const TruncateMark& mark : reader.truncates) {
      if (mark.lsn > plan_.inherited_up_to.value()) lowest = mark.from_page.value();
    }
    first = std::max(first, lowest);
  }
  quorum::PageSet pages;
  pages.Append({first, quorum::PageSet::kEnd});
  return pages;
}

void PageGc::Count(PageNo page, const Versions& kept, SweepResult& result) const {
  TimelineUsage& usage = result.usage;
  // The first cause counts, so most pages need no look at the forks.
  absl::FixedArray<uint64_t*> cause(kept.size(), &usage.held_bytes);
  size_t unexplained = kept.size();
  const auto charge = [&](size_t i, uint64_t& counter) {
    if (cause[i] != &usage.held_bytes) return;
    cause[i] = &counter;
    --unexplained;
  };
  ForEachUsed(page, kept, head_, [&](size_t i) { charge(i, usage.live_bytes); });
  ForEachUsed(page, kept, oldest_retained_, [&](size_t i) { charge(i, usage.history_bytes); });
  for (size_t i = 0; !plan_.head.empty() && i < kept.size() && kept[i].lsn > plan_.pgmrpl; ++i) {
    charge(i, usage.history_bytes);
  }
  for (const Reader& fork : forks_) {
    if (unexplained == 0) break;
    ForEachUsed(page, kept, fork, [&](size_t i) { charge(i, usage.clone_bytes); });
  }
  for (size_t i = 0; i < kept.size(); ++i) {
    *cause[i] += kept[i].bytes;
    if (kept[i].lsn > floor_) ++result.above_floor;
  }
  result.versions += kept.size();
}

void PageGc::Forecast(const Versions& kept, GarbageForecast& forecast) const {
  Lsn next_image = Lsn::Max();
  for (const VersionInfo& version : kept) {
    const bool was_undone = !InRanges(plan_.head, plan_.timeline, version.lsn);
    forecast.Add(version.bytes, was_undone ? version.lsn : next_image);
    if (!was_undone && IsImage(version.kind)) next_image = version.lsn;
  }
}

}  // namespace hexad::storage_node
