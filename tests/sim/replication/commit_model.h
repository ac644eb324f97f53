// The reference model of backups and mirrors: every commit of every timeline, with all of its pages.
// It learns them from the writers' events, never from the log.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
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
};

class CommitModel {
 public:
  void See(const Event& event);
  // A writer adjusts its clock's time, and no event tells the result. The first call sets it.
  void FixTime(const ModelCommit& commit, CommitTime time);

  // Also of the timeline's ancestors. None() is the empty volume. Null if there is no such commit.
  const ModelCommit* Find(TimelineId timeline, Lsn lsn) const;
  // Its own, by LSN.
  const std::map<Lsn, ModelCommit>& CommitsOf(TimelineId timeline) const;
  // Its writer has said so, or a volume recovery that may have found it has begun an epoch.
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
  };

  const Timeline& Of(TimelineId timeline) const;
  void See(TimelineId id, const Event& event);
  void Add(TimelineId id, const MtrIssued& issued);
  void Open(TimelineId id, const quorum::WriterStart& start);

  const ModelCommit empty_ = {};
  const Timeline unknown_ = {};
  std::map<TimelineId, Timeline> timelines_;
  std::map<uint64_t, const ModelCommit*> by_client_;
};

}  // namespace hexad::sim
