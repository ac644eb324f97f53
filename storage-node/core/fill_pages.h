// The steps of a fill that copy one timeline's page store (docs/internals/repair.md, "Filling").
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "storage-node/core/fill_site.h"
#include "storage-node/core/fill_target.h"

namespace hexad::storage_node {

// Some pages of a timeline, from the question for their versions until a second member confirms them.
//
//   [waiting] --> [fetching] --> [writing] --> [building] --> [comparing] --> [done]
//       ^              |             | more    [scanning]          |
//       +--------------+-------------+-------------+---------------+  failed: from another source
class Stretch {
 public:
  // What the stretches of one copy share.
  struct Copy {
    FillSite& site;
    const WantedTimeline& wanted;
    const std::vector<NodeId>& members;  // that may be asked, the best first
    std::map<NodeId, Instant>& resting;  // those that failed, and until when others are preferred
    TimelineCopy& progress;
  };

  // `turn`: which of the best sources is asked first. Indexes are no pages, and have no digests.
  Stretch(uint64_t first, uint32_t count, size_t turn)
      : first_(first), count_(count), turn_(turn), page_(first) {}

  // True: its pages are on the disk, and checked.
  absl::StatusOr<bool> Advance(Copy& copy);
  uint64_t end() const { return first_ + count_; }

 private:
  enum class Phase : uint8_t {
    kWaiting,
    kFetching,
    kWriting,
    kBuilding,
    kScanning,
    kComparing,
    kDone
  };

  absl::Status Fetch(Copy& copy);
  absl::Status Take(Copy& copy, FillSite::Ended ended);
  absl::Status TakeOwnDigests(Copy& copy, const std::vector<quorum::PageDigest>& digests);
  quorum::AskVersions NextPart(const Copy& copy) const;
  quorum::AskDigests Digests(const Copy& copy) const;
  void Write(Copy& copy, const quorum::FillPart& part);
  void Build(Copy& copy);
  // Pages that cannot be built are the source's fault only if this disk returns what it was given.
  void Scan(Copy& copy);
  void BlameSource(Copy& copy);
  void Compare(Copy& copy, const FillSite::Ended& theirs);
  // Asks the next member for its digests, or decides without one.
  absl::Status AskWitness(Copy& copy);
  void SourceFailed(Copy& copy, const absl::Status& why);

  const uint64_t first_;
  const uint32_t count_;
  const size_t turn_;
  Phase phase_ = Phase::kWaiting;
  FillSite::Task task_ = 0;
  std::set<NodeId> failed_;
  absl::Status failures_;
  bool written_ = false;  // some versions of it are on the disk
  bool has_met_damage_ = false;
  absl::Status timeout_;  // of a source, which may have the pages intact
  // After a lost quorum, once every source has failed: holes stand in for what is unreadable.
  bool with_holes_ = false;

  // Of the source that is tried:
  std::optional<NodeId> source_;
  std::optional<Lsn> floor_;  // of its first part; the others must be of the same page store
  uint64_t page_;             // where its next part begins
  Lsn up_to_ = Lsn::Max();
  bool more_ = false;
  uint64_t generation_ = 0;
  std::vector<quorum::ForkPoint> forks_;                        // at which its pages are compared
  std::vector<std::optional<quorum::PageDigest>> unconfirmed_;  // by page: what it is here
  std::vector<bool> contradicted_;
  std::set<NodeId> witnesses_;  // that were asked
  NodeId witness_;
  absl::Status unsure_;  // why one of them could not say now
};

// The pages from the fill record's cursor on, several stretches at a time.
class CopyPages final : public FillStep {
 public:
  explicit CopyPages(const WantedTimeline& wanted);  // which outlives the step
  absl::StatusOr<bool> Advance(FillSite& site) override;

 private:
  static constexpr size_t kStretchesAtOnce = 6;  // two per source

  // Drops what an earlier try left unchecked.
  void Resume(FillSite& site);
  FillSite::Task Finish(FillSite& site) const;

  const WantedTimeline& wanted_;
  std::vector<NodeId> members_;
  std::map<NodeId, Instant> resting_;
  std::optional<TimelineCopy> progress_;  // ahead of the record
  std::map<uint64_t, Stretch> stretches_;
  uint64_t next_ = 0;  // the first page of the next stretch
  size_t started_ = 0;
  std::optional<FillSite::Task> write_;
  bool finished_ = false;
};

// Takes one member's coalesced mark for the timeline, and the indexes that go with that mark: the chain
// index and the lists of cleared pages.
class TakeMark final : public FillStep {
 public:
  // `attempt`: how often this failed; retries take the members in turn. `wanted` outlives the step.
  TakeMark(const WantedTimeline& wanted, size_t attempt) : wanted_(wanted), attempt_(attempt) {}
  absl::StatusOr<bool> Advance(FillSite& site) override;

 private:
  absl::Status Choose(FillSite& site);

  const WantedTimeline& wanted_;
  const size_t attempt_;
  std::vector<NodeId> base_;  // the one member
  std::map<NodeId, Instant> resting_;
  std::optional<Stretch> indexes_;  // until they are here
  std::optional<FillSite::Task> write_;
};

// Is `part` a valid response to `ask`? `floor`: that of the source's earlier parts of these pages.
absl::Status CheckVersionsPart(const quorum::AskVersions& ask, const quorum::FillPart& part,
                               std::optional<Lsn> floor, uint32_t page_size);

// One more than the last page of a timeline that may have versions.
uint64_t EndOfPages(const SegmentTimelines& timelines, const TimelineLog& log);

}  // namespace hexad::storage_node
