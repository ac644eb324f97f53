#include "cli/snapshots/bisection.h"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <utility>

#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using Kind = BisectionResult::Kind;

constexpr int kDoublings = 7;  // the first step is this power of two below the whole window
constexpr size_t kMaxSkipped = 16;

class Bisection {
 public:
  Bisection(const BisectionPast& past, Moment bad) : past_(past), bad_(std::move(bad)) {}

  absl::StatusOr<BisectionResult> Run(const std::optional<Moment>& good) {
    ASSIGN_OR_RETURN(const CheckVerdict newest, Verdict(bad_));
    if (newest == CheckVerdict::kGood) return Result(Kind::kBadEndPasses);
    RETURN_IF_ERROR(good ? Visit(*good) : StepBack());
    if (!good_) return Result(good ? Kind::kGoodEndFails : Kind::kPassesNowhere);
    RETURN_IF_ERROR(Narrow());
    ASSIGN_OR_RETURN(const CheckVerdict good_again, past_.check(*good_));
    ASSIGN_OR_RETURN(const CheckVerdict bad_again, past_.check(bad_));
    const bool is_flaky = good_again == CheckVerdict::kBad || bad_again == CheckVerdict::kGood;
    return Result(is_flaky ? Kind::kFlaky : Kind::kFound);
  }

 private:
  BisectionResult Result(Kind kind) const {
    return {kind, good_.value_or(Moment()), bad_, skipped_.size()};
  }

  // A backtrack makes one commit the state at several times.
  absl::StatusOr<CheckVerdict> Verdict(const Moment& moment) {
    if (!verdicts_.contains(moment.when)) {
      ASSIGN_OR_RETURN(verdicts_[moment.when], past_.check(moment));
    }
    return verdicts_.at(moment.when);
  }

  absl::Status Visit(const Moment& moment) {
    ASSIGN_OR_RETURN(const CheckVerdict verdict, Verdict(moment));
    if (verdict == CheckVerdict::kSkipped) skipped_.emplace(moment.time_us, moment);
    if (verdict == CheckVerdict::kGood) good_ = moment;
    if (verdict == CheckVerdict::kBad) bad_ = moment;
    std::erase_if(skipped_, [this](const auto& one) {
      return one.first >= bad_.time_us || (good_ && one.first <= good_->time_us);
    });
    return absl::OkStatus();
  }

  // The result lies in (after_us, time_us]. REQUIRES: there is a state at `time_us`.
  absl::StatusOr<Moment> MomentAt(int64_t time_us, int64_t after_us) const {
    if (time_us < past_.oldest_commit_us && !past_.snapshots.empty()) {
      const auto next = std::ranges::upper_bound(past_.snapshots, time_us, {}, &Moment::time_us);
      return next == past_.snapshots.begin() ? *next : *std::prev(next);
    }
    ASSIGN_OR_RETURN(Moment moment, past_.locate(time_us));
    if (moment.time_us <= after_us) moment.time_us = time_us;
    moment.next_us = std::max(moment.next_us, time_us + 1);
    return moment;
  }

  absl::Status StepBack() {
    const int64_t end_us = bad_.time_us;
    const int64_t window_us = end_us - past_.oldest_commit_us;
    for (int shift = kDoublings; shift >= 0 && window_us > 0 && !good_; --shift) {
      ASSIGN_OR_RETURN(const Moment moment, MomentAt(end_us - (window_us >> shift), 0));
      if (moment.time_us < bad_.time_us) RETURN_IF_ERROR(Visit(moment));
    }
    // Their distances double already.
    for (auto snapshot = past_.snapshots.rbegin(); snapshot != past_.snapshots.rend() && !good_;
         ++snapshot) {
      if (snapshot->time_us < bad_.time_us) RETURN_IF_ERROR(Visit(*snapshot));
    }
    return absl::OkStatus();
  }

  // Commits come in bursts, so this halves the log between the two where it can, and else the time.
  absl::StatusOr<Moment> Between(const Moment& from, const Moment& to) const {
    int64_t low_us = from.next_us;
    int64_t high_us = to.time_us - 1;
    const uint64_t half = std::midpoint(from.log_position, to.log_position);
    const bool has_log = from.log_position != 0 && from.log_position < to.log_position;
    while (true) {
      ASSIGN_OR_RETURN(Moment middle, MomentAt(std::midpoint(low_us, high_us), from.time_us));
      if (middle.log_position < half) low_us = middle.next_us;
      if (middle.log_position > half) high_us = middle.time_us - 1;
      if (!has_log || middle.log_position == half || low_us > high_us) return middle;
    }
  }

  // Skipped states split the range, and the widest part comes next.
  absl::Status Narrow() {
    while (skipped_.size() < kMaxSkipped) {
      const Moment* widest = nullptr;
      const Moment* widest_end = nullptr;
      int64_t widest_us = 0;
      const Moment* from = &*good_;
      const auto consider = [&](const Moment& to) {
        if (to.time_us - from->next_us > widest_us) {
          widest = from;
          widest_end = &to;
          widest_us = to.time_us - from->next_us;
        }
        from = &to;
      };
      for (const auto& [time_us, moment] : skipped_) consider(moment);
      consider(bad_);
      if (widest == nullptr) break;
      ASSIGN_OR_RETURN(const Moment middle, Between(*widest, *widest_end));
      if (middle.time_us <= widest->time_us) break;  // a given end that is older than all others
      RETURN_IF_ERROR(Visit(middle));
    }
    return absl::OkStatus();
  }

  const BisectionPast& past_;
  std::optional<Moment> good_;
  Moment bad_;
  std::map<int64_t, Moment> skipped_;  // by time; all lie between the two
  std::map<std::string, CheckVerdict> verdicts_;
};

}  // namespace

absl::StatusOr<BisectionResult> Bisect(const BisectionPast& past, const std::optional<Moment>& good,
                                       const Moment& bad) {
  return Bisection(past, bad).Run(good);
}

}  // namespace hexad::cli
