#include "compute/core/page_reads.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::compute {

uint64_t PageReads::Start(const quorum::ReadPage& question, bool awaited, Instant now,
                          Effects& out) {
  const uint64_t read = ++last_;
  const auto at = reads_.try_emplace(read, sources_, question, awaited, now).first;
  constexpr size_t kManyGaps = 16;
  Run run{.at = now, .pg = question.to.pg, .last = question.page, .unjoined = read};
  if (run_.has_value() && run_->at == now && run_->pg == question.to.pg) {
    const bool is_next = run_->last.value() + 1 == question.page.value();
    run.gaps = run_->gaps + (is_next ? 0 : 1);
    run.unjoined = run_->unjoined;
    if (is_next || run.gaps >= kManyGaps) at->second.Prefer(run_->member);
  }
  const size_t first = out.asks.size();
  Step(at, PageReadTick{}, now, out);
  if (out.asks.size() == first) return read;
  if (run.gaps >= kManyGaps) {
    for (auto joins = reads_.lower_bound(run.unjoined); joins != reads_.end(); ++joins)
      joins->second.JoinScatteredRun();
    run.unjoined = read + 1;
  }
  run.member = out.asks[first].member;
  run_ = run;
  return read;
}

void PageReads::Await(uint64_t read, Instant now) {
  const auto at = reads_.find(read);
  if (at != reads_.end()) at->second.Await(now);
}

void PageReads::Answered(uint64_t read, const SegmentAnswered& answered, Instant now,
                         Effects& out) {
  const auto at = reads_.find(read);
  if (at != reads_.end()) Step(at, answered, now, out);
}

void PageReads::Tick(Instant now, Effects& out) {
  for (auto at = reads_.begin(); at != reads_.end();) {
    const auto read = at++;  // it may end
    if (read->second.NextDeadline() <= now) Step(read, PageReadTick{}, now, out);
  }
}

void PageReads::Step(Reads::iterator at, const PageReadInput& input, Instant now, Effects& out) {
  const uint64_t read = at->first;
  PageReadCore::Effects effects;
  at->second.Step(input, now, effects);
  for (auto& effect : effects) {
    if (auto* ask = std::get_if<AskSegment>(&effect)) {
      hedged_ += ask->hedges ? 1 : 0;
      out.asks.push_back({read, ask->member, std::move(ask->node), at->second.question()});
    } else if (auto* refused = std::get_if<ReadRefused>(&effect)) {
      out.refused.push_back(std::move(*refused));
    } else if (auto* done = std::get_if<PageReadDone>(&effect)) {
      from_home_ += done->page.ok() && done->is_from_home ? 1 : 0;
      out.ended.push_back({read, std::move(done->page)});
      reads_.erase(at);  // the last effect
    }
  }
}

Instant PageReads::NextDeadline() const {
  Instant next = Instant::Never();
  for (const auto& [id, read] : reads_) next = std::min(next, read.NextDeadline());
  return next;
}

void PageReads::CheckInvariants() const {
  for (const auto& [id, read] : reads_) read.CheckInvariants();
}

}  // namespace hexad::compute
