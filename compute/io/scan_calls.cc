#include "compute/io/scan_calls.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/core/page_read.h"
#include "compute/io/clocks.h"
#include "proto/read_codec.h"

namespace hexad::compute {

void ScanCalls::Start(const PageScan& scan, Source source, PageScans::Done done) {
  auto run = std::make_shared<Run>();
  run->done = std::move(done);
  run->request.set_program(*scan.program);
  proto::ToWire(source.question, run->request.mutable_run()->mutable_read());
  for (const PageNo page : scan.pages) run->request.mutable_run()->add_pages(page.value());
  Step([&](Instant now, ScanDispatch::Effects& out) {
    mutex_.AssertHeld();
    runs_.emplace(++last_run_, std::move(run));
    dispatch_.Add(last_run_, std::move(source.members), now, out);
  });
}

void ScanCalls::Step(absl::FunctionRef<void(Instant, ScanDispatch::Effects&)> step) {
  ScanDispatch::Effects effects;
  std::vector<std::shared_ptr<const Run>> asked;
  std::vector<std::shared_ptr<const Run>> failed;
  absl::Status failure;
  {
    const absl::MutexLock lock(&mutex_);
    step(MonotonicNow(), effects);
    for (const ScanDispatch::Ask& ask : effects.asks) asked.push_back(runs_.at(ask.run));
    for (const ScanDispatch::RunId id : effects.failed)
      failed.push_back(runs_.extract(id).mapped());
    failure = last_failure_;
    ArmTimer();
  }
  for (size_t i = 0; i < asked.size(); ++i) Send(effects.asks[i], *asked[i]);
  for (const auto& run : failed) run->done(failure);
}

void ScanCalls::ArmTimer() {
  const Instant next = dispatch_.NextDeadline();
  if (next >= armed_at_) return;
  armed_at_ = next;
  nodes_->timer->At(next, [weak = weak_from_this(), next] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->Step([&calls = *self, next](Instant now, ScanDispatch::Effects& out) {
      calls.mutex_.AssertHeld();
      if (calls.armed_at_ == next) calls.armed_at_ = Instant::Never();
      calls.dispatch_.Tick(now, out);
    });
  });
}

void ScanCalls::Send(const ScanDispatch::Ask& ask, const Run& run) {
  const auto channel = nodes_->ChannelOf(ask.node);
  if (!channel.ok()) return Answered(ask, channel.status());
  (*channel)->ScanRun(run.request, PageReadCore::kAskDeadline,
                      [self = shared_from_this(), ask](absl::StatusOr<v1::ScanRunAnswer> answer) {
                        self->Answered(ask, std::move(answer));
                      });
}

void ScanCalls::Answered(const ScanDispatch::Ask& ask, absl::StatusOr<v1::ScanRunAnswer> answer) {
  if (answer.ok() && answer->has_refused())
    answer = absl::UnavailableError(answer->refused().message());
  std::shared_ptr<const Run> ended;
  uint16_t node = 0;
  Step([&](Instant now, ScanDispatch::Effects& out) {
    mutex_.AssertHeld();
    if (!answer.ok()) {
      last_failure_ = {answer.status().code(),
                       absl::StrCat(ask.node.value(), ": ", answer.status().message())};
      dispatch_.Failed(ask, now, out);
    } else if (dispatch_.Succeeded(ask, now, out)) {
      ended = runs_.extract(ask.run).mapped();
      node = node_numbers_.try_emplace(ask.node, node_numbers_.size()).first->second;
    }
  });
  if (ended != nullptr) ended->done(ScannedPages{std::move(*answer->mutable_result()), node});
}

}  // namespace hexad::compute
