#include "compute/host/volume_watch.h"

#include <algorithm>
#include <utility>

#include "compute/io/clocks.h"

namespace hexad::compute {
namespace {

constexpr Duration kSecond = Duration::Seconds(1);
constexpr Duration kForget = Duration::Seconds(3'600);  // what is not open any more
constexpr size_t kMostEpochs = 1'024;
constexpr size_t kFewPgs = 8;  // a status describes every segment

void ReceiptToWire(const CommitReceipt& receipt, CommitTime ordered, v1::CommitReceipt* out) {
  out->set_lsn(receipt.lsn.value());
  out->set_epoch_number(receipt.epoch.number);
  out->set_time_us(ordered.value());
  if (receipt.durable_after.has_value()) {
    out->set_durable_us(static_cast<uint64_t>(receipt.durable_after->micros()));
  }
  for (const CommitReceipt::Ack& ack : receipt.acks) {
    v1::CommitReceipt::Ack* told = out->add_acks();
    told->set_node(ack.node.value());
    told->set_after_us(static_cast<uint64_t>(ack.after.micros()));
    told->set_pg(ack.pg.value());
  }
}

void SecondToWire(const CommitSecond& second, v1::CommitSecond* out) {
  out->set_t_ms(second.t_ms);
  out->set_commits(second.commits);
  out->set_p50_us(second.p50_us);
  out->set_p99_us(second.p99_us);
  for (const uint64_t rank : second.rank_us) out->add_rank_us(rank);
  out->set_epoch_number(second.epoch);
  out->set_vdl(second.vdl.value());
}

}  // namespace

void VolumeWatch::NoteEpoch(const VolumeStatus& status, Watched& watched) {
  if (!status.epoch_began.has_value()) return;
  watched.epochs[status.epoch.number] = status.epoch_began->value() / 1'000;
  if (watched.epochs.size() > kMostEpochs) watched.epochs.erase(watched.epochs.begin());
}

void VolumeWatch::LookAt(const std::shared_ptr<Volume>& volume, Instant now, int64_t wall_ms,
                         Watched& watched) {
  if (watched.large_and_idle && now < watched.due) return;
  const VolumeStatus status = volume->Status();
  watched.large_and_idle =
      std::exchange(watched.last_vdl, status.vdl) == status.vdl && status.pgs.size() > kFewPgs;
  if (watched.volume.lock() != volume) {
    watched.volume = volume;
    watched.counted = Instant(now.nanos() - kSecond.nanos());
    watched.due = now;
    watched.seconds.Restart();
    watched.refills = {};
    watched.ack_times = {};
  }
  watched.seen = now;
  watched.refills.Look(status, now, wall_ms);
  watched.ack_times.Look(status, now);
  NoteEpoch(status, watched);
  if (now < watched.due) return;
  watched.seconds.Add(volume->Statistics(), {.t_ms = wall_ms,
                                             .passed = now - watched.counted,
                                             .epoch = status.epoch.number,
                                             .vdl = status.vdl});
  watched.counted = now;
  watched.due = std::max(watched.due + kSecond, now);
}

void VolumeWatch::Look(const std::map<std::string, std::shared_ptr<Volume>>& open, Instant now,
                       CommitTime wall) {
  const absl::MutexLock lock(&mutex_);
  for (const auto& [name, volume] : open) LookAt(volume, now, wall.value() / 1'000, volumes_[name]);
  std::erase_if(volumes_, [&](const auto& entry) { return now - entry.second.seen >= kForget; });
}

std::vector<CommitSecond> VolumeWatch::SecondsAfter(const std::string& volume, int64_t t_ms) const {
  const absl::MutexLock lock(&mutex_);
  const auto watched = volumes_.find(volume);
  return watched == volumes_.end() ? std::vector<CommitSecond>()
                                   : watched->second.seconds.After(t_ms);
}

void VolumeWatch::ReportCommits(const Volume& volume, const v1::RecentCommitsRequest& request,
                                v1::RecentCommitsAnswer* answer) const {
  const size_t most = std::min(request.receipts(), kMaxReceipts);
  const Instant now = MonotonicNow();
  const CommitTime wall = WallClockNow();
  if (most > 0) {
    for (const CommitReceipt& receipt : volume.ReceiptsAfter(Lsn(request.after_lsn()), most)) {
      ReceiptToWire(receipt, CommitTime(wall.value() - (now - receipt.ordered).micros()),
                    answer->add_receipts());
    }
  }
  for (const CommitSecond& second : SecondsAfter(request.volume(), request.after_ms())) {
    SecondToWire(second, answer->add_seconds());
  }
  const VolumeStatistics statistics = volume.Statistics();
  answer->mutable_fourth_ack()->insert(statistics.fourth_ack.begin(), statistics.fourth_ack.end());
}

void VolumeWatch::AddTo(const VolumeStatus& status, v1::VolumeState& described) {
  const absl::MutexLock lock(&mutex_);
  Watched& watched = volumes_[status.name];
  NoteEpoch(status, watched);  // it may have begun since the last look
  for (v1::PgState& pg : *described.mutable_pgs()) {
    for (v1::SegmentState& segment : *pg.mutable_segments()) {
      if (const auto acks = watched.ack_times.Of(PgId(pg.pg()), NodeId(segment.node()))) {
        segment.set_fastest_ack_us(static_cast<uint64_t>(acks->fastest.micros()));
        segment.set_median_ack_us(static_cast<uint64_t>(acks->median.micros()));
      }
      const auto refill = watched.refills.Of(PgId(pg.pg()), NodeId(segment.node()));
      if (!refill.has_value()) continue;
      v1::SegmentRefill* told = segment.mutable_refill();
      told->set_records(refill->records);
      told->set_left(refill->left);
      told->set_began_ms(refill->began_ms);
      told->set_ended_ms(refill->ended_ms);
    }
  }
  const auto add_times = [&](auto* steps) {
    for (v1::HistoryStep& step : *steps) {
      const auto began = watched.epochs.find(step.epoch_number());
      const bool own = step.timeline() == described.timeline();
      if (own && began != watched.epochs.end()) step.set_began_ms(began->second);
    }
  };
  add_times(described.mutable_history()->mutable_steps());
  for (v1::HistoryBranch& branch : *described.mutable_history()->mutable_branches()) {
    add_times(branch.mutable_steps());
  }
}

}  // namespace hexad::compute
