#include "storage-node/core/fill_site.h"

#include <variant>

#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {
namespace {

FillSite::Ended EndOf(const std::optional<quorum::FillAnswer>& answer) {
  if (!answer.has_value()) return absl::DeadlineExceededError("a member does not answer");
  if (const auto* part = std::get_if<quorum::FillPart>(&*answer)) return *part;
  const auto& refused = std::get<quorum::Refused>(*answer);
  switch (refused.reason) {
    case quorum::RefusalReason::kOutOfRange:
      return absl::OutOfRangeError(refused.message);
    case quorum::RefusalReason::kUnknownSegment:
      return absl::NotFoundError(refused.message);
    case quorum::RefusalReason::kDamaged:
      return absl::DataLossError(refused.message);
    default:
      return absl::UnavailableError(refused.message);
  }
}

}  // namespace

StoreBatch AllButConfigGoes(const SegmentConfig& config) {
  const PgId pg = config.membership.pg;
  return {{DropSegment{pg}, PutMeta{ConfigKey(pg), Encode(config)}}};
}

void EraseAll(SegmentTimelines& timelines) {
  while (!timelines.empty()) timelines.Erase(timelines.begin()->first);
  timelines.partial().clear();
}

void NoteFailure(absl::Status& all, absl::Status one) {
  if (all.ok() || absl::IsOutOfRange(all)) all = std::move(one);
}

void FillSite::Enter(FillTurn& turn) {
  turn_ = &turn;
  wake_at_ = Instant::Never();
}

bool FillSite::MayFetch() {
  const Instant paid_at = turn_->share.paid_at();
  if (paid_at > turn_->now) WakeAt(paid_at);
  return paid_at <= turn_->now;
}

FillSite::Task FillSite::Open() {
  const Task task = turn_->share.NextQuestion();
  tasks_.try_emplace(task);
  return task;
}

FillSite::Task FillSite::Ask(const NodeId& member, TimelineId timeline, Question question) {
  const quorum::Membership& membership = timelines_.config().membership;
  const quorum::Envelope to{timeline, membership.pg, EpochId::Root(), membership.epoch};
  const Task task = Open();
  turn_->out.Emit(AskFill{task, member, {to, membership, std::move(question)}});
  return task;
}

FillSite::Task FillSite::Check(FillPlan plan) {
  const Task task = Open();
  turn_->out.Emit(CheckFill{task, std::move(plan)});
  return task;
}

FillSite::Task FillSite::Write(StoreBatch batch, std::function<void(bool stored)> then) {
  const Task task = Open();
  ++writes_;
  const auto end = [this, task, then = std::move(then)](bool stored) {
    --writes_;
    if (then != nullptr) then(stored);
    const auto open = tasks_.find(task);
    if (open == tasks_.end()) return;
    open->second =
        stored ? Ended(quorum::FillPart())
               : Ended(absl::ResourceExhaustedError(
                     timelines_.serves() ? "the disk is full" : "the joining disk is full"));
  };
  turn_->out.Persist(timelines_.pg(), std::move(batch), {AfterRepair{end}});
  return task;
}

FillSite::Task FillSite::WriteRecord(StoreBatch batch, FillRecord next,
                                     std::function<void()> stored) {
  batch.ops.emplace_back(PutMeta{FillKey(timelines_.pg()), Encode(next)});
  return Write(std::move(batch),
               [this, next = std::move(next), stored = std::move(stored)](bool is_stored) {
                 if (!is_stored) return;
                 record_ = next;
                 if (stored != nullptr) stored();
               });
}

std::optional<FillSite::Ended> FillSite::Take(Task task) {
  const auto open = tasks_.find(task);
  if (open == tasks_.end() || !open->second.has_value()) return std::nullopt;
  std::optional<Ended> ended = std::move(open->second);
  tasks_.erase(open);
  return ended;
}

void FillSite::Answered(const FillAnswered& answered, Instant now, FillShare& share) {
  const auto open = tasks_.find(answered.question);
  if (open == tasks_.end() || open->second.has_value()) return;
  Ended ended = EndOf(answered.answer);
  const size_t bytes = ended.ok() && ended->disk != timelines_.disk() ? CopiedBytes(*ended) : 0;
  if (bytes > 0) share.Spend(bytes, now);
  bytes_ += bytes;
  open->second = std::move(ended);
}

}  // namespace hexad::storage_node
