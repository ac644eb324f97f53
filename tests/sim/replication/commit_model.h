// The reference model of backups and mirrors: every commit of every timeline, with all of its pages.
// It learns them from the writers' events, never from the log.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "quorum/log/record.h"
#include "tests/sim/event.h"

namespace hexad::sim {

// The writers that a SimSite opens.
inline constexpr ProcessId kClientId = uint64_t{1} << 40;
inline constexpr ProcessId kReplayerId = kClientId + 1;

// One state of a volume. Copies share their pages.
class ModelPages {
 public:
  static constexpr uint32_t kPageSize = 4096;

  // Equal for equal pages; 0 if all are zeros.
  uint64_t digest() const;
  std::string Get(PageNo page) const;
  void Set(PageNo page, std::string bytes);
  void Truncate(PageNo first);
  void Apply(const PageWrite& write);
  void Apply(quorum::RecordView record);

 private:
  struct Page {
    std::shared_ptr<const std::string> bytes;  // null: zeros
    uint64_t digest = 0;
  };
  std::vector<Page> pages_;
};

struct ModelCommit {
  enum class Fate : uint8_t { kIssued, kDurable, kAnnulled };

  TimelineId timeline;
  Lsn lsn;
  EpochId epoch;
  CommitTime time;  // its writer's clock, until FixTime
  Fate fate = Fate::kDurable;
  const ModelCommit* parent = nullptr;  // null only for the empty volume
  size_t most_log_bytes = 0;
  ModelPages pages;
  bool is_time_fixed = false;
  Lsn first = {};  // its first record
};

class CommitModel {
 public:
  // `confirming_copies`: a commit is also durable once so many disks have synced its log and all
  // before it. Nothing: readers rely on the writer's VDL.
  explicit CommitModel(std::optional<int> confirming_copies = std::nullopt)
      : confirming_copies_(confirming_copies) {}

  void See(const Event& event);
  // A writer adjusts its clock's time, and no event tells the result. The first call sets it.
  void FixTime(const ModelCommit& commit, CommitTime time);

  // Also of the timeline's ancestors. None() is the empty volume. Null if there is no such commit.
  const ModelCommit* Find(TimelineId timeline, Lsn lsn) const;
  // Its own, by LSN.
  const std::map<Lsn, ModelCommit>& CommitsOf(TimelineId timeline) const;
  // Its writer has said so, a volume recovery that may have found it has begun an epoch, or enough
  // disks have it.
  bool MayBeDurable(const ModelCommit& commit) const;
  bool WasBacktracked(TimelineId timeline) const { return Of(timeline).backtracked; }
  // The commit of kClientId that has these pages, or the empty volume; null if there is none.
  // REQUIRES: no two of its commits have the same pages.
  const ModelCommit* ClientCommitWith(uint64_t digest) const;

 private:
  struct Timeline {
    TimelineId parent;
    Lsn forked_at;
    std::map<Lsn, ModelCommit> commits;
    std::map<EpochId, const ModelCommit*> heads;
    std::vector<ModelCommit*> undecided;
    EpochId begun;
    EpochId opened;
    bool backtracked = false;
    std::map<Lsn, std::set<NodeIndex>> disks;  // by a boxcar's first LSN
    std::set<Lsn> on_enough_disks;             // records
  };

  const Timeline& Of(TimelineId timeline) const;
  void See(TimelineId id, const Event& event);
  void Add(TimelineId id, const MtrIssued& issued);
  void Open(TimelineId id, const quorum::WriterStart& start);
  void Count(const BatchPersisted& persisted);
  void Count(const NodeStarted& started);
  void Count(NodeIndex node, TimelineId id, Lsn first, const BytesRef& bytes);
  bool IsOnEnoughDisks(const ModelCommit& commit) const;

  const std::optional<int> confirming_copies_;
  const ModelCommit empty_ = {};
  const Timeline unknown_ = {};
  std::map<TimelineId, Timeline> timelines_;
  std::map<uint64_t, const ModelCommit*> by_client_;
};

}  // namespace hexad::sim
