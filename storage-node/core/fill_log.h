// The steps of a fill that copy one timeline's log (docs/internals/repair.md, "Filling").
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <vector>

#include "storage-node/core/fill_site.h"
#include "storage-node/core/fill_target.h"

namespace hexad::storage_node {

// Asks one member after the other for a part, writes it, and goes on until nothing is lacking.
class LogStep : public FillStep {
 public:
  absl::StatusOr<bool> Advance(FillSite& site) final;

 protected:
  explicit LogStep(const WantedTimeline& wanted) : wanted_(wanted) {}  // which outlives the step

  const WantedTimeline& wanted() const { return wanted_; }
  size_t source() const { return source_; }  // among wanted().holders
  void NextSource() { source_ = (source_ + 1) % wanted_.holders.size(); }

 private:
  // What to ask source() for. Nothing: the step is done.
  virtual absl::StatusOr<std::optional<quorum::AskLog>> Lacking(FillSite& site) = 0;
  // Starts the write of a part. An error: the next member is asked.
  virtual absl::StatusOr<FillSite::Task> Store(FillSite& site, const quorum::AskLog& asked,
                                               const quorum::FillPart& part) = 0;
  // May another member give what source() could not?
  virtual bool AnySourceWillDo() const { return true; }
  // No member has what was asked for. True: the step goes on without it.
  virtual bool DoWithout(const FillSite& /*site*/, const quorum::AskLog& /*asked*/) {
    return false;
  }
  absl::Status Take(FillSite& site, const FillSite::Ended& ended);

  const WantedTimeline& wanted_;
  size_t source_ = 0;
  size_t failed_in_a_row_ = 0;
  absl::Status failures_;
  quorum::AskLog asked_;
  std::optional<FillSite::Task> fetch_;
  std::optional<FillSite::Task> write_;
};

// The log below the mark that a member which stays may still ask for. It goes to the disk alone.
class CopyOldLog final : public LogStep {
 public:
  explicit CopyOldLog(const WantedTimeline& wanted) : LogStep(wanted) {}

 private:
  absl::StatusOr<std::optional<quorum::AskLog>> Lacking(FillSite& site) override;
  absl::StatusOr<FillSite::Task> Store(FillSite& site, const quorum::AskLog& asked,
                                       const quorum::FillPart& part) override;
};

// The log above the mark: along the head, along every branch, and as far as clones see it. From here on
// the timeline is coalesced like any other.
class CopyLog final : public LogStep {
 public:
  explicit CopyLog(const WantedTimeline& wanted) : LogStep(wanted) {}

 private:
  absl::StatusOr<std::optional<quorum::AskLog>> Lacking(FillSite& site) override;
  absl::StatusOr<FillSite::Task> Store(FillSite& site, const quorum::AskLog& asked,
                                       const quorum::FillPart& part) override;
  bool DoWithout(const FillSite& site, const quorum::AskLog& asked) override;

  std::set<EpochId> lost_branches_;  // after a lost quorum: no survivor has them whole
  Lsn deleted_to_;                   // at some source, perhaps since the survey
};

// While the newest epoch may be only half begun, the next opening may continue another one, with
// records that no history here has. Each member gives all that it holds of these.
class CopyTails final : public LogStep {
 public:
  explicit CopyTails(const WantedTimeline& wanted) : LogStep(wanted) {}

 private:
  absl::StatusOr<std::optional<quorum::AskLog>> Lacking(FillSite& site) override;
  absl::StatusOr<FillSite::Task> Store(FillSite& site, const quorum::AskLog& asked,
                                       const quorum::FillPart& part) override;
  bool AnySourceWillDo() const override { return false; }

  size_t done_ = 0;  // members
  Lsn given_;        // the first LSN of the last boxcar that source() gave
};

}  // namespace hexad::storage_node
