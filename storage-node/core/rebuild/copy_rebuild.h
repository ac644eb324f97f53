// Rebuilds one timeline on a member that keeps serving (docs/internals/repair.md).
//
//   stored here:  history --> log --> done
//                    |         | peers deleted that log, or pages are damaged
//                    v         v
//   missing:  ---->  prepare --> indexes --> pages --> log --> install
//
// Adopting a peer's history equals a delayed Begin, and copying its log equals volume recovery's
// catch-up. The second row is Raft's InstallSnapshot. `prepare` raises the GC floor to the peers'.
// From then on the copy looks as after a crash during coalescing: some pages hold more than its mark
// says. `install` moves the mark, or makes a missing timeline visible, in one write. If only pages
// are damaged, just these are replaced and the mark stays.
#pragma once

#include <cstdint>
#include <optional>

#include "quorum/node_messages.h"
#include "storage-node/core/fill_log.h"
#include "storage-node/core/rebuild/replace_pages.h"
#include "storage-node/core/rebuild/snapshot.h"

namespace hexad::storage_node {

// However it ends, the caller waits for the site's writes, and then clears the timeline's `held`
// and the site's staged timeline.
class CopyRebuild final : public FillStep {
 public:
  // `wanted.clones`: what the clones that are rebuilt next see of it. `survey` outlives the step.
  CopyRebuild(WantedTimeline wanted, const Survey& survey, size_t attempt);
  CopyRebuild(const CopyRebuild&) = delete;  // its steps point to its members
  CopyRebuild& operator=(const CopyRebuild&) = delete;

  // FAILED_PRECONDITION: an ancestor is incomplete here, and no source was tried.
  absl::StatusOr<bool> Advance(FillSite& site) override;
  const WantedTimeline& wanted() const { return wanted_; }
  quorum::FillProgress Progress() const;

 private:
  // What starts when the current write or step has ended.
  enum class Next : uint8_t {
    kHistory,
    kCatchUp,
    kCaughtUp,
    kPrepare,
    kIndexes,
    kPages,
    kLog,
    kInstall,
    kDone
  };
  enum class Scope : uint8_t { kAllPages, kDamagedPages };

  absl::StatusOr<bool> AdvanceCurrent(FillSite& site);
  bool MustWait(FillSite& site) const;
  absl::Status StartNext(FillSite& site);
  void AdoptHistory(FillSite& site);
  void CatchUp(FillSite& site);
  absl::Status AfterFailedCatchUp(FillSite& site, absl::Status why);
  absl::Status CheckSources(const SegmentTimelines& here) const;
  absl::Status Prepare(FillSite& site);
  void PrepareMissing(FillSite& site);
  void StartPages(FillSite& site);
  absl::Status Install(FillSite& site);
  void Finish(FillSite& site) const;
  void RefreshClones(const SegmentTimelines& here);

  WantedTimeline wanted_;
  const Survey& survey_;
  const size_t attempt_;
  Next next_ = Next::kHistory;
  Scope scope_ = Scope::kAllPages;
  bool was_stored_ = false;
  std::vector<NodeId> sources_;
  StoreBatch indexes_;  // they match only the snapshot's mark, so they are written with it
  uint64_t page_count_ = 0;

  // At most one is under way.
  std::optional<FillSite::Task> write_;
  std::optional<CopyLog> log_;
  std::optional<ReplacePages> pages_;
};

}  // namespace hexad::storage_node
