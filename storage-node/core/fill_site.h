// What the steps of a fill work with (fill.h): the segment, the fill record, and the questions and
// writes that are under way. A step starts such a task, and looks for its end whenever it is advanced.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "quorum/fill_messages.h"
#include "storage-node/core/fill_share.h"
#include "storage-node/core/segment_clones.h"
#include "storage-node/core/segment_outlet.h"
#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

// What the node tells a segment that fills, or lets go, during one step.
struct FillTurn {
  Instant now;
  SegmentOutlet& out;
  FillShare& share;
  bool may_copy = false;  // fewer than kFillsAtOnce other segments copy pages
  bool pressed = false;   // the coalescer is behind: more log should wait
  // Neither the coalescer nor the scrub writes to this segment.
  absl::FunctionRef<bool()> is_at_rest;
};

// The batch after which a segment holds nothing but its config, and the same in memory.
StoreBatch AllButConfigGoes(const SegmentConfig& config);
void EraseAll(SegmentTimelines& timelines);

class FillSite {
 public:
  using Task = uint64_t;
  using Question = decltype(quorum::FillAsk::what);
  // An empty part for a write. OUT_OF_RANGE: that member does not have what was asked for.
  // NOT_FOUND: it has no segment of this PG. DEADLINE_EXCEEDED: it did not answer.
  // DATA_LOSS: the data is corrupt there. Others: not now.
  using Ended = absl::StatusOr<quorum::FillPart>;

  FillSite(SegmentTimelines& timelines, SegmentClones& clones, FillRecord record)
      : timelines_(timelines), clones_(clones), record_(std::move(record)) {}

  SegmentTimelines& timelines() { return timelines_; }
  const SegmentTimelines& timelines() const { return timelines_; }
  SegmentClones& clones() { return clones_; }
  // A rebuild assembles a snapshot here, where no request sees it.
  std::optional<SegmentTimeline>& staged() { return staged_; }
  // Where copied log goes.
  SegmentTimeline& At(TimelineId id) { return staged_.has_value() ? *staged_ : timelines_.At(id); }
  FillRecord& record() { return record_; }
  const FillRecord& record() const { return record_; }
  uint64_t bytes() const { return bytes_; }  // that members have given

  // --- during Fill::Advance
  void Enter(FillTurn& turn);
  void Leave() { turn_ = nullptr; }
  FillTurn& turn() { return *turn_; }
  void WakeAt(Instant at) { wake_at_ = std::min(wake_at_, at); }
  // Does the node's rate allow another part now? If not, the fill is advanced when it does.
  bool MayFetch();

  Task Ask(const NodeId& member, TimelineId timeline, Question question);
  Task Check(FillPlan plan);
  // `then` changes the memory as the batch changed the disk, if it was stored. It outlives the step.
  Task Write(StoreBatch batch, std::function<void(bool stored)> then = nullptr);
  // The same with a fill record, which becomes record() once it is stored.
  Task WriteRecord(StoreBatch batch, FillRecord next, std::function<void()> stored = nullptr);
  // Nothing while the task is under way. Gives its end once.
  std::optional<Ended> Take(Task task);

  // --- at any time
  void Answered(const FillAnswered& answered, Instant now, FillShare& share);
  void ForgetTasks() { tasks_.clear(); }
  bool is_writing() const { return writes_ > 0; }
  Instant wake_at() const { return wake_at_; }

 private:
  Task Open();

  SegmentTimelines& timelines_;
  SegmentClones& clones_;
  FillRecord record_;
  std::optional<SegmentTimeline> staged_;
  FillTurn* turn_ = nullptr;
  std::map<Task, std::optional<Ended>> tasks_;
  int writes_ = 0;
  uint64_t bytes_ = 0;
  Instant wake_at_;
};

// One part of a fill's round. It may be destroyed at any time.
class FillStep {
 public:
  virtual ~FillStep() = default;
  // Does what can be done now. True: it is done. An error ends the round; OUT_OF_RANGE says that no
  // member has what is needed, and ABORTED that an ancestor's pages may be damaged on this disk.
  virtual absl::StatusOr<bool> Advance(FillSite& site) = 0;
};

// Why a question failed at every member: OUT_OF_RANGE only if all of them said so.
void NoteFailure(absl::Status& all, absl::Status one);

}  // namespace hexad::storage_node
