// Decides which versions of a page survive a sweep (docs/internals/storage.md). Pure.
//
// Everything above the GC floor stays. At or below it, a version stays if a reader uses it. The
// readers are the head at the floor and each fork, like snapshots in RocksDB. A reader uses the
// versions that its history sees, from the newest down to an image or a truncate.
#pragma once

#include <functional>
#include <map>
#include <span>
#include <vector>

#include "absl/status/statusor.h"
#include "storage-node/log/plans.h"
#include "storage-node/log/timeline_usage.h"

namespace hexad::storage_node {

// Older releases listed cleared pages under this page number. Nothing reads those entries.
inline constexpr PageNo kObsoleteIndexPage{0xfffffffe};

// The log that one read sees, newest first.
using ReadView = std::vector<LsnRange>;

// The readers at or below `floor`, the head first. A fork above the floor reads at the floor: a new
// clone may still fork between the two.
std::vector<ReadView> ReadersAt(Lsn floor, const ReadView& head,
                                const std::vector<ForkView>& forks);

// Removes the truncates at or below `floor` that are no reader's last one for any page.
void KeepTruncates(Lsn floor, const std::vector<ReadView>& readers,
                   std::vector<TruncateMark>& truncates);

// The last truncate of `page` at or below `up_to` that `visible` sees; None() if there is none.
Lsn LastTruncate(const CoalescePlan& plan, PageNo page, Lsn up_to, const ReadView& visible);

class GarbageForecast;

class PageGc {
 public:
  // One page's versions under the plan's timeline, newest first.
  using Versions = std::vector<VersionInfo>;
  using Read = std::function<absl::StatusOr<std::vector<PageVersion>>(const ReadView&)>;

  // `plan` must outlive it.
  explicit PageGc(const CoalescePlan& plan);

  // Returns the versions that stay, and appends drops of the others to `out`. It is safe to leave
  // unreadable versions out of `versions`.
  Versions Keep(PageNo page, const Versions& versions, StoreBatch& out) const;

  // Whose chains are much larger than one image per reader.
  enum class LongChains : uint8_t { kNone, kHead, kForks };
  LongChains FindLongChains(PageNo page, const Versions& kept) const;

  // Appends an atomic write that gives each reader one image, and returns the versions after it.
  // Appends nothing if that saves no space, or if a run reaches above the floor.
  // DATA_LOSS: a chain is damaged, or continues records that an ancestor has not coalesced.
  absl::StatusOr<Versions> Collapse(PageNo page, const Versions& kept, const Read& read,
                                    StoreBatch& out) const;

  // Appends an atomic write that gives each reader a hole, and returns the versions after it.
  // REQUIRES: the timeline is dropped, and no clone reads the page.
  Versions Free(PageNo page, const Versions& kept, StoreBatch& out) const;

  // Whether no reader goes on to an ancestor's versions of the page.
  // These two REQUIRE that the plan has `inherited_up_to`.
  bool IsReplaced(PageNo page, const Versions& kept) const;
  // The pages for which the timeline's own truncates ensure that.
  quorum::PageSet TruncatedPages() const;

  void Count(PageNo page, const Versions& kept, SweepResult& result) const;
  void Forecast(const Versions& kept, GarbageForecast& forecast) const;

 private:
  struct Reader {
    Reader(ReadView visible, const CoalescePlan& plan);
    Lsn TruncatedAt(PageNo page) const;

    ReadView view;
    std::vector<TruncateMark> truncates;  // those that count; pages and LSNs both fall
  };

  // Calls `use` with the index of each version that the reader uses, newest first.
  template <class Use>
  void ForEachUsed(PageNo page, const Versions& versions, const Reader& reader, Use use) const;
  const VersionInfo* NewestUsed(PageNo page, const Versions& versions, const Reader& reader) const;
  // `readers_` without the head of a dropped timeline.
  std::span<const Reader> LiveReaders() const;
  // Appends the images and the drops that they allow, and returns the versions after that.
  Versions PutImages(PageNo page, Versions kept, std::map<Lsn, PutVersion> images,
                     StoreBatch& out) const;

  const CoalescePlan& plan_;
  // A crash or a rebuild can leave the plan's floor above what is coalesced; this one never is.
  const Lsn floor_;
  std::vector<Reader> readers_;  // at or below the floor
  std::vector<Reader> forks_;
  const Reader head_;
  const Reader oldest_retained_;  // the head at the PGMRPL
};

}  // namespace hexad::storage_node
