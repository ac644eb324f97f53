// When one timeline of a segment is worth a sweep. A sweep scans all its keys, so under load it waits
// for enough garbage to pay for that. At rest it runs once: at once if the timeline is small or much
// has changed, and otherwise later. Nothing here is stored: a node sweeps each timeline after it starts.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "storage-node/log/plans.h"
#include "storage-node/log/timeline_usage.h"

namespace hexad::storage_node {

enum class SweepTrigger : uint8_t { kCoalesced, kTimer };

// Of all page versions, whoever reads them.
uint64_t VersionBytes(const TimelineUsage& usage);

class SweepSchedule {
 public:
  // What the outcome of a sweep depends on.
  struct Inputs {
    Lsn floor;
    Lsn coalesced;
    Lsn pgmrpl;
    Lsn log_needed_above;
    Lsn last_truncate;       // at or below the floor
    std::vector<Lsn> forks;  // sorted
    uint64_t hot_mib = 0;
    EpochId epoch;
    uint64_t freeable_pages = 0;  // it never falls
    bool dropped = false;
    bool parent_dropped = false;
    bool disk_low = false;
    friend bool operator==(const Inputs&, const Inputs&) = default;
  };

  // Unless it returns kNone, a sweep is running until Finish.
  SweepMode Start(const Inputs& now, SweepTrigger trigger);
  // Without a result it has failed, and the timer starts another.
  void Finish(const std::optional<SweepResult>& result);

  void CountCoalescing(const CoalescePlan& plan);
  // A peer's versions may include garbage.
  void VersionsReplaced() {
    swept_.reset();
    replaced_ = {};
  }

  bool running() const { return running_.has_value(); }
  // The last timer found the timeline as the last sweep left it, and that left no work.
  bool is_settled() const;
  // At the last timer, the timeline kept coalesced log for a peer or a follower.
  bool keeps_log() const { return !checked_ || checked_->log_needed_above < checked_->coalesced; }
  // The timeline is dropped, and the page store is known to have no version of this page in it.
  bool FoundNoVersion(PageNo page, Lsn coalesced) const;
  const std::optional<SweepResult>& last() const { return last_; }
  // Of the last sweep, unless versions were replaced since.
  const quorum::PageSet& replaced_pages() const { return replaced_; }

 private:
  SweepMode Choose(const Inputs& now, SweepTrigger trigger) const;
  // These REQUIRE that a sweep has finished.
  uint64_t RecordsPassed(const Inputs& now) const;
  uint64_t NewRecordsPassed(const Inputs& now) const;
  uint64_t LogReleased(const Inputs& now) const;
  bool IsWorthItUnderLoad(const Inputs& now) const;
  bool IsWorthItAtRest(const Inputs& now) const;

  std::optional<Inputs> checked_;  // at the last timer
  std::optional<Inputs> running_;
  std::optional<Inputs> swept_;
  std::optional<SweepResult> last_;  // without its `replaced`
  quorum::PageSet replaced_;
  uint64_t new_records_ = 0;  // coalesced since the last sweep
  uint64_t new_bytes_ = 0;
  uint64_t retries_ = 0;        // checks on a low disk that found nothing changed
  uint64_t checks_ = 0;         // since the last sweep
  bool is_under_load_ = false;  // of the running sweep
  uint32_t in_vain_ = 0;        // costly sweeps in a row that freed next to nothing
  uint64_t busy_in_vain_ = 0;   // the last of those that ran under load
};

}  // namespace hexad::storage_node
