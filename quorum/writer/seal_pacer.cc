#include "quorum/writer/seal_pacer.h"

#include <algorithm>

namespace hexad::quorum {
namespace {

constexpr int kMaxRoundsWithout = 64;

}  // namespace

void SealPacer::QuorumReached(size_t arrived, size_t open, Instant sealed_at, Instant now) {
  since_ = now;
  round_ = now - sealed_at;
  arrived_ = arrived;
  open_ = open;
  if (longest_wait_ <= Duration() || open + arrived <= 1) return;  // a client alone is never held
  if (rounds_without_ > 0) {
    --rounds_without_;
    return;
  }
  enough_ = open + arrived - arrived / 8;
  worth_it_ = open + (arrived + 1) / 2;
  until_ = now + std::min(longest_wait_, round_);
}

// As many as come anyway in such a time: those that came while the last round was on its way.
bool SealPacer::CameByChance(size_t open, Instant now) const {
  const auto came = static_cast<int64_t>(open - open_);
  const auto waited = (now - since_).nanos();
  return 2 * came * round_.nanos() < 3 * static_cast<int64_t>(open_) * waited;
}

// A boxcar leaves so that the line ends just when its answers come. Those who are answered then are
// the line, until the next commit tells how long it really is.
Instant SealPacer::EndOf(const CommitLine& line, size_t open) const {
  if (!left_a_line_ || open != open_ || arrived_ == 0) return line.ends();
  return std::max(line.ends(), since_) + line.gap() * static_cast<int64_t>(arrived_);
}

// The line must not run dry while the boxcar is on its way.
bool SealPacer::WaitsForLine(Instant line_ends, Instant now) {
  const Duration wait = std::min(line_ends - now - round_, since_ + longest_wait_ - now);
  line_until_ = wait > Duration() ? now + wait : Instant::Never();
  return wait > Duration();
}

bool SealPacer::MayLeave(size_t open, const CommitLine& line, Instant now) {
  if (line.stands()) {
    Left();
    left_a_line_ = false;
    return true;
  }
  if (WaitsForLine(EndOf(line, open), now)) return false;
  if (open > 0) left_a_line_ = line.ends() > now;
  if (until_ == Instant::Never()) return true;
  if (open < enough_ && now < until_) return false;
  if (open >= worth_it_ && !CameByChance(open, now)) {
    next_without_ = 1;
  } else {
    rounds_without_ = next_without_;
    next_without_ = std::min(2 * next_without_, kMaxRoundsWithout);
  }
  until_ = Instant::Never();
  return true;
}

}  // namespace hexad::quorum
