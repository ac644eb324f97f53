// Copies pages of a snapshot over a member's own, one chunk at a time:
//
//   fetch --> compare the source's digests with another peer's --> write --> scan --> build
//
// A chunk is held in memory until it is confirmed, and one atomic write replaces its pages. So each
// page has either all its old versions or all the new ones, whenever the rebuild stops.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <vector>

#include "storage-node/core/fill_site.h"

namespace hexad::storage_node {

// REQUIRES: the site's staged timeline has the snapshot's mark.
class ReplacePages final : public FillStep {
 public:
  struct Range {
    uint64_t first = 0;
    uint64_t end = 0;
  };

  // With `indexes`, which outlives the step, the writes are added to it instead of being stored.
  ReplacePages(TimelineId timeline, std::vector<NodeId> sources, std::deque<Range> ranges,
               StoreBatch* indexes = nullptr);
  absl::StatusOr<bool> Advance(FillSite& site) override;
  uint64_t PagesLeft() const;

 private:
  enum class Phase : uint8_t { kFetching, kDigesting, kComparing, kWriting, kScanning, kBuilding };
  // No digest shows a lost version below a newer image. So one is refused until every source has
  // been tried for its page alone.
  enum class LostVersion : uint8_t { kNotSeen, kRefused, kAccepted };

  // One attempt at the next pages, from one source.
  struct Chunk {
    NodeId source;
    uint64_t end = 0;
    std::vector<quorum::FilledVersion> versions = {};
    size_t bytes = 0;
    std::optional<Lsn> floor = {};
    uint64_t generation = 0;
    std::vector<quorum::ForkPoint> forks = {};     // at which its pages are compared
    std::vector<quorum::PageDigest> digests = {};  // the source's
    std::set<size_t> unconfirmed = {};
    std::set<size_t> contradicted = {};
    std::set<NodeId> asked = {};
    NodeId witness = {};
    absl::Status witness_failure = {};
  };

  absl::Status StartChunk(FillSite& site);
  absl::Status Take(FillSite& site, const FillSite::Ended& ended);
  // An error of these three is the source's.
  absl::Status TakeVersions(FillSite& site, const quorum::FillPart& part);
  absl::Status TakeDigests(FillSite& site, const quorum::FillPart& part);
  absl::Status AskWitness(FillSite& site);
  void Compare(const FillSite::Ended& theirs);
  void Write(FillSite& site);
  absl::Status ReadBack(FillSite& site, const FillSite::Ended& ended);
  std::set<PageNo> Differences(FillSite& site, const std::vector<quorum::PageDigest>& own) const;
  static void MarkDamaged(FillSite& site, const std::set<PageNo>& pages);
  void FinishChunk(FillSite& site);

  quorum::AskVersions NextVersions(FillSite& site) const;
  quorum::AskDigests Digests(FillSite& site) const;
  std::optional<NodeId> FirstExcept(const std::set<NodeId>& excluded) const;
  void Demote(const NodeId& peer);
  PageNo first() const { return PageNo(static_cast<uint32_t>(ranges_.front().first)); }
  uint32_t count() const { return static_cast<uint32_t>(chunk_->end - ranges_.front().first); }

  const TimelineId timeline_;
  std::vector<NodeId> sources_;  // the most recent failure last
  std::deque<Range> ranges_;     // still to do
  StoreBatch* const indexes_;
  uint32_t chunk_pages_ = quorum::kMaxFillPages;
  std::optional<Chunk> chunk_;
  Phase phase_ = Phase::kFetching;
  std::optional<FillSite::Task> task_;

  // Since the last chunk was finished:
  std::set<NodeId> failed_;
  absl::Status failure_;
  bool is_failure_transient_ = false;  // of some source in `failed_`
  LostVersion lost_version_ = LostVersion::kNotSeen;
  int retries_ = 0;
  Instant retry_at_;
};

}  // namespace hexad::storage_node
