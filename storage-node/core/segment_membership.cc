#include "storage-node/core/segment_membership.h"

#include <iterator>
#include <utility>

#include "quorum/base/marks.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {

void SegmentMembership::StartFill(FillRecord record) {
  fill_ = std::make_unique<Fill>(timelines_, clones_, std::move(record));
  timelines_.Become(timelines_.config().membership, /*filling=*/true);
}

bool SegmentMembership::JoinsAnew(const quorum::Membership& next) const {
  const auto place = next.IndexOf(timelines_.self(), timelines_.disk());
  if (!place.has_value()) return false;
  const quorum::Replacement* change = next.Joining(*place);
  if (change == nullptr) return !timelines_.place().has_value();
  return timelines_.config().membership.epoch < change->since;
}

void SegmentMembership::Install(const quorum::Membership& membership, SegmentOutlet& out,
                                uint32_t fill_from) {
  const PgId pg = timelines_.pg();
  if (installing_ || membership.epoch <= timelines_.config().membership.epoch) return;
  if (membership.pg != pg || !membership.Check().ok()) return;
  SegmentConfig config = timelines_.config();
  config.membership = membership;
  StoreBatch batch;
  batch.ops.emplace_back(PutMeta{ConfigKey(pg), Encode(config)});
  const bool is_member = membership.IndexOf(timelines_.self(), timelines_.disk()).has_value();
  std::optional<FillRecord> fill;
  if (JoinsAnew(membership) || (is_member && fill_from != 0)) {
    SOMETIMES(disk_joins_a_pg_that_it_has_held);
    fill = FillRecord{.stale = true, .fill_from = fill_from};
    batch.ops.emplace_back(PutMeta{FillKey(pg), Encode(*fill)});
  } else if (!is_member) {
    batch.ops.emplace_back(DropMeta{FillKey(pg)});
  }
  installing_ = true;
  const auto then = [this, membership, fill](bool stored) {
    installing_ = false;
    if (stored) Installed(membership, fill);
  };
  out.Persist(pg, std::move(batch), {AfterRepair{then}});
}

// No write of the fill is under way: it has started none since the membership came.
void SegmentMembership::Installed(quorum::Membership membership, std::optional<FillRecord> fill) {
  letting_go_ = false;
  timelines_.Become(std::move(membership), /*filling=*/fill_ != nullptr);
  if (fill.has_value()) {
    StartFill(*std::move(fill));
  } else if (!timelines_.place().has_value()) {
    fill_.reset();
  } else if (fill_ != nullptr) {
    fill_->MembershipChanged();
  }
}

std::optional<SegmentMembership::Deferred> SegmentMembership::TakeDeferred() {
  if (installing_ || deferred_.empty()) return std::nullopt;
  Deferred oldest = std::move(deferred_.front());
  deferred_.pop_front();
  return oldest;
}

// Under a later epoch this disk may have held its place again, and lost it in a step not yet in force.
void SegmentMembership::LetGo(MembershipEpoch epoch) {
  if (epoch != timelines_.config().membership.epoch || timelines_.place().has_value()) return;
  letting_go_ = !timelines_.empty();
}

void SegmentMembership::Advance(FillTurn& turn) {
  if (installing_) return;
  if (letting_go_) GiveDataUp(turn);
  if (fill_ == nullptr) return;
  if (!fill_->is_whole()) return fill_->Advance(turn);
  SOMETIMES(joining_disk_is_whole);
  fill_.reset();
  timelines_.Become(timelines_.config().membership, /*filling=*/false);
}

void SegmentMembership::GiveDataUp(FillTurn& turn) {
  if (erasing_ || !turn.is_at_rest()) return;
  SOMETIMES(disk_that_is_out_lets_go);
  erasing_ = true;
  const auto then = [this](bool stored) {
    erasing_ = letting_go_ = false;
    if (stored) EraseAll(timelines_);
  };
  turn.out.Persist(timelines_.pg(), AllButConfigGoes(timelines_.config()), {AfterRepair{then}});
}

quorum::SegmentReport SegmentMembership::Report(Instant now) const {
  const SegmentConfig& config = timelines_.config();
  quorum::SegmentReport report;
  report.membership = config.membership;
  report.shape = {config.page_size, config.first_page, config.page_count};
  report.timelines = static_cast<uint32_t>(timelines_.size());
  if (fill_ != nullptr) report.fill = fill_->Progress(now);
  if (fill_ == nullptr) reporter_.Report(timelines_, now, report);
  return report;
}

}  // namespace hexad::storage_node
