#include "bench/workload/write_workload.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/workload/ack_log.h"
#include "bench/workload/run_start.h"
#include "bench/workload/tally.h"
#include "bench/workload/workload_record.h"

namespace hexad::workload {
namespace {

using std::chrono::steady_clock;

class WriteRun {
 public:
  WriteRun(compute::Volume& volume, const WriteOptions& options, uint32_t write_quorum)
      : volume_(volume),
        options_(options),
        write_quorum_(write_quorum),
        count_at_(options.count_at == 0 ? write_quorum : options.count_at),
        tally_(std::make_shared<Tally>(Tally::Rules{
            .depth = options.depth,
            .count_at = counts_acks() ? count_at_ : 0,
            .ack_timeout = options.ack_timeout,
            .keeps_acks = !options.ack_log.empty(),
            // The driver writes the ack log, and keeps the schedule.
            .hands_on = options.depth == 1 && options.ack_log.empty() && options.rate == 0,
            .timeline = options.timeline})) {}

  absl::StatusOr<WriteResult> Run() {
    if (!options_.ack_log.empty()) {
      auto log = AckLogWriter::Open(options_.ack_log);
      if (!log.ok()) return log.status();
      ack_log_ = *std::move(log);
    }
    if (options_.rate > 0) schedule_.emplace(options_.rate, options_.duration, options_.count);
    if (absl::Status heard = ListenToAcks(); !heard.ok()) return heard;
    const bool started = Start();
    const compute::VolumeStatistics before = volume_.Statistics();
    start_ = last_progress_ = steady_clock::now();
    while (started && WaitForPlannedTime(next_) && WaitForRoom(next_)) {
      if (!Submit()) break;
    }
    stopped_ = Since(start_);
    const absl::Status log_status = WaitForLastAnswers();
    if (counts_acks()) volume_.ListenToAcks(nullptr);
    if (!log_status.ok()) return log_status;
    return Summarize(before);
  }

 private:
  bool counts_acks() const { return count_at_ != write_quorum_; }

  absl::Status ListenToAcks() {
    if (!counts_acks()) return absl::OkStatus();
    const PgId pg = volume_.Status().manifest.pgs.front().pg;
    const bool heard =
        volume_.ListenToAcks([tally = tally_, run = this, pg](const quorum::AckTimed& ack) {
          if (ack.pg == pg && tally->Acked(ack.node, ack.up_to)) run->HandOn();
        });
    return heard ? absl::OkStatus()
                 : absl::InvalidArgumentError("count at: this volume does not tell its acks");
  }

  // False if the run is over.
  bool Start() {
    const auto started = StartRun(volume_, options_);
    if (!started.ok()) {
      if (!options_.interrupted()) tally_->Refused(started.status(), /*had_place=*/false);
      return false;
    }
    run_ = started->run;
    last_lsn_ = started->table_lsn;
    return true;
  }

  bool IsOver(uint64_t n) const {
    if (options_.interrupted()) return true;
    if (schedule_.has_value()) return schedule_->IsOver(n, Since(start_));
    if (options_.count > 0) return n >= options_.count;
    return Since(start_) >= options_.duration;
  }

  steady_clock::time_point PlannedTime(const RateSchedule& schedule, uint64_t n) const {
    return start_ + std::chrono::nanoseconds(schedule.StartOf(n).nanos());
  }

  // False if the run is over.
  bool WaitForPlannedTime(uint64_t n) {
    if (!schedule_.has_value()) return true;
    const auto planned = PlannedTime(*schedule_, n);
    while (!IsOver(n)) {
      const auto now = steady_clock::now();
      if (now >= planned) return true;
      std::this_thread::sleep_until(std::min(planned, now + kLook));
      MaybeProgress();
    }
    return false;
  }

  // False if the run is over.
  bool WaitForRoom(uint64_t n) {
    // Time is looked at now and then: a run is much longer than its MTRs.
    for (bool looks = n % 64 == 0 || options_.count > 0; !looks || !IsOver(n); looks = true) {
      const Tally::Room room = tally_->AwaitRoom();
      if (room.ended) return false;
      Log(room.acks);
      MaybeProgress();
      if (room.is_free) return true;
    }
    return false;
  }

  absl::StatusOr<compute::Mtr> NextMtr(AckLine& line) {
    const uint64_t n = next_;
    compute::Mtr mtr = volume_.BeginMtr();
    for (uint32_t position = 0; position < run_.records_per_mtr; ++position) {
      WorkloadRecord record = run_.RecordOf(n, position);
      EncodeRecord(record, bytes_);
      const absl::Status status = mtr.Write(record.page, record.offset, bytes_);
      if (!status.ok()) return status;
      if (record.position == 0) line.record = record;
    }
    return mtr;
  }

  // Each MTR must directly follow the previous one. Otherwise a writer that reopened the volume and
  // lost commits would continue, and overwrite the evidence.
  absl::StatusOr<Lsn> CommitLogged(compute::Mtr mtr, AckLine& line) {
    absl::StatusOr<Lsn> lsn = volume_.CommitAfter(last_lsn_, std::move(mtr));
    if (!lsn.ok()) return lsn;
    const bool same_epoch = next_ > 0 && lsn->value() == last_lsn_.value() + run_.records_per_mtr;
    if (!same_epoch) claimant_ = volume_.Status().epoch.claimant;
    last_lsn_ = *lsn;
    line.run = run_.id;
    line.claimant = claimant_;
    return lsn;
  }

  // One MTR. False if it was refused for good.
  bool Submit() {
    AckLine line;
    absl::StatusOr<compute::Mtr> mtr = NextMtr(line);
    if (!mtr.ok()) {
      tally_->Refused(mtr.status(), /*had_place=*/false);
      return false;
    }
    tally_->TakePlace();
    auto start = steady_clock::now();
    if (schedule_.has_value()) {
      start = PlannedTime(*schedule_, next_);
      start_lag_us_.Add(static_cast<uint64_t>(Since(start).micros()));
    }
    const absl::StatusOr<Lsn> lsn =
        ack_log_ == nullptr ? volume_.Commit(*std::move(mtr)) : CommitLogged(*std::move(mtr), line);
    if (!lsn.ok()) {
      tally_->Refused(lsn.status(), /*had_place=*/true);
      return false;
    }
    AwaitDurable(*lsn, start, line);
    return true;
  }

  // Completions only: the next MTR takes the place in flight of the one before it. What must wait
  // or was refused is left to the driver.
  void HandOn() {
    AckLine line;
    std::optional<Lsn> lsn;
    const auto start = steady_clock::now();
    if (options_.count == 0 || next_ < options_.count) {
      const auto mtr = NextMtr(line);
      const auto submitted = mtr.ok() ? volume_.TryCommit(*mtr) : mtr.status();
      if (submitted.ok()) lsn = *submitted;
    }
    if (lsn.has_value()) AwaitDurable(*lsn, start, line);
    tally_->HandedOn(lsn.has_value());
  }

  void AwaitDurable(Lsn lsn, steady_clock::time_point start, AckLine line) {
    ++next_;
    line.lsn = lsn;
    if (!counts_acks()) {
      volume_.OnDurable(lsn, [tally = tally_, run = this, start, line](const absl::Status& status) {
        if (tally->Completed(status, start, line)) run->HandOn();
      });
    } else if (tally_->Ordered(line, start)) {
      volume_.OnDurable(
          lsn, [tally = tally_, lsn](const absl::Status& status) { tally->Durable(lsn, status); });
    }
  }

  void Log(const std::vector<AckLine>& acks) {
    if (ack_log_ == nullptr || acks.empty()) return;
    for (const AckLine& line : acks) ack_log_->Add(line);
    const absl::Status status = ack_log_->Flush();
    if (!status.ok()) tally_->Refused(status, /*had_place=*/false);
  }

  absl::Status WaitForLastAnswers() {
    const std::vector<AckLine> acks = tally_->AwaitLastAnswers();
    elapsed_ = Since(start_);
    Log(acks);
    return ack_log_ == nullptr ? absl::OkStatus() : ack_log_->Flush();
  }

  void MaybeProgress() {
    if (!options_.progress) return;
    const Duration interval = Since(last_progress_);
    if (interval < options_.progress_every) return;
    WriteProgress progress;
    progress.elapsed = Since(start_);
    progress.interval = interval;
    progress.vdl = volume_.vdl();
    tally_->Fill(progress);
    last_progress_ = steady_clock::now();
    options_.progress(progress);
  }

  WriteResult Summarize(const compute::VolumeStatistics& before) {
    const compute::VolumeStatistics after = volume_.Statistics();
    WriteResult result;
    result.write_quorum = write_quorum_;
    result.count_at = count_at_;
    result.elapsed = elapsed_;
    if (schedule_.has_value()) {
      result.offered = schedule_->Offered(next_, stopped_, options_.interrupted());
      result.start_lag_us = start_lag_us_;
      result.elapsed = std::max(elapsed_, schedule_->StartOf(next_));  // the last MTR's share
    }
    tally_->Fill(result);
    result.records = result.acked * options_.records_per_mtr;
    const auto of_acked = [&result](uint64_t sent) {  // all MTRs of a run are of one size
      if (result.unknown == 0) return sent;
      return static_cast<uint64_t>(static_cast<double>(sent) * static_cast<double>(result.acked) /
                                   static_cast<double>(result.acked + result.unknown));
    };
    result.boxcars = of_acked(after.boxcar_bytes.count() - before.boxcar_bytes.count());
    result.log_bytes = of_acked(after.boxcar_bytes.sum() - before.boxcar_bytes.sum());
    result.sent_bytes = of_acked(after.log_bytes_sent - before.log_bytes_sent);
    for (size_t i = 0; i < result.ack_us.size(); ++i) {
      result.ack_us[i] = after.ack_us[i].Since(before.ack_us[i]);
    }
    for (const auto& [node, count] : after.fourth_ack) {
      const auto earlier = before.fourth_ack.find(node);
      const uint64_t gained = count - (earlier == before.fourth_ack.end() ? 0 : earlier->second);
      if (gained > 0) result.fourth_ack[node] = gained;
    }
    return result;
  }

  compute::Volume& volume_;
  const WriteOptions& options_;
  const uint32_t write_quorum_;
  const uint32_t count_at_;
  const std::shared_ptr<Tally> tally_;
  std::unique_ptr<AckLogWriter> ack_log_;
  workload::Run run_;
  Lsn last_lsn_;                   // of the newest commit, with an ack log
  uint64_t claimant_ = 0;          // of its epoch
  std::atomic<uint64_t> next_{0};  // the next MTR's number; the driver may look at it any time
  std::string bytes_;              // of whoever submits: the driver, or a completion that hands on
  steady_clock::time_point start_;
  steady_clock::time_point last_progress_;
  Duration stopped_;  // no MTR was started after it
  Duration elapsed_;
  std::optional<RateSchedule> schedule_;
  compute::Histogram start_lag_us_;
};

absl::Status CheckCountAt(const quorum::Manifest& manifest, const WriteOptions& options) {
  if (options.count_at == 0) return absl::OkStatus();
  const auto refuse = [&options](auto&&... parts) {
    return absl::InvalidArgumentError(absl::StrCat("count at ", options.count_at, ": ", parts...));
  };
  if (manifest.pgs.empty()) return refuse("the volume has no segments");
  const quorum::Membership& pg = manifest.pgs.front();
  if (options.count_at > pg.copies()) return refuse("the volume has ", pg.copies(), " copies");
  if (options.count_at < pg.write && !options.ack_log.empty()) {
    return refuse("below the write quorum, ", pg.write, ", there is no promise for an ack log");
  }
  if (options.count_at != pg.write && options.pages > manifest.pages_per_pg) {
    return refuse("acks are counted in one PG, which has ", manifest.pages_per_pg, " pages");
  }
  return absl::OkStatus();
}

absl::Status Check(const compute::Volume& volume, const WriteOptions& options) {
  const auto refuse = [](auto&&... parts) {
    return absl::InvalidArgumentError(absl::StrCat(parts...));
  };
  if (options.depth == 0) return refuse("depth must be 1 or more");
  if (options.record_bytes < kMinRecordBytes || options.record_bytes > volume.page_size()) {
    return refuse("record bytes ", options.record_bytes, ": from ", kMinRecordBytes,
                  " to the page size, ", volume.page_size());
  }
  if (options.records_per_mtr == 0 || options.records_per_mtr > kMaxRecordsPerMtr ||
      options.records_per_mtr > options.pages) {
    return refuse("records per MTR ", options.records_per_mtr, ": from 1 to the number of pages, ",
                  options.pages);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<WriteResult> RunWriteWorkload(compute::Volume& volume, const WriteOptions& options) {
  if (const absl::Status status = Check(volume, options); !status.ok()) return status;
  const quorum::Manifest manifest = volume.Status().manifest;
  if (const absl::Status status = CheckCountAt(manifest, options); !status.ok()) return status;
  const uint32_t write_quorum =
      manifest.pgs.empty() ? quorum::Membership().write : manifest.pgs.front().write;
  return WriteRun(volume, options, write_quorum).Run();
}

}  // namespace hexad::workload
