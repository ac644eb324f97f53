#include "storage-node/host/read_work.h"

#include <algorithm>
#include <memory>
#include <span>
#include <thread>
#include <utility>

#include "proto/read_codec.h"
#include "spdlog/spdlog.h"
#include "storage-node/host/refusals.h"
#include "storage-node/work/plan_runner.h"

namespace hexad::storage_node {
namespace {

WorkThreadsOptions ScanThreadOptions() {
  const auto half_the_cpus = static_cast<int>(std::thread::hardware_concurrency() / 2);
  return {.name = "hexad-scan",
          .threads = std::clamp(half_the_cpus, 1, 4),
          .max_queue = 16384,
          .nice = 10};
}

}  // namespace

ReadWork::ReadWork(ScrubWork::Site site, WorkThreads& threads)
    : site_(std::move(site)), threads_(threads), scan_threads_(ScanThreadOptions()) {}

void ReadWork::On(std::vector<ServeRead> reads) {
  std::ranges::sort(reads, {}, [](const ServeRead& read) {
    return std::pair(read.plan.envelope.pg, read.plan.page);
  });
  const auto batch = std::make_shared<Batch>();
  batch->calls.reserve(reads.size());
  batch->plans.reserve(reads.size());
  for (ServeRead& read : reads) {
    batch->calls.push_back(read.call);
    batch->plans.push_back(std::move(read.plan));
  }
  WorkThreads& threads = ReadCalls::IsOfScan(reads.front().call) ? scan_threads_ : threads_;
  if (threads.Post([this, batch] { Serve(*batch); }, reads.size())) return;
  for (size_t i = 0; i < reads.size(); ++i) {
    site_.router.Answer(batch->calls[i], proto::ReadAnswer(Busy(batch->plans[i].envelope)));
  }
}

void ReadWork::Serve(const Batch& batch) const {
  for (size_t at = 0; at < batch.plans.size();) {
    const auto rest = std::span(batch.plans).subspan(at);
    for (auto& page : RunReads(site_.store, rest.first(PlansReadTogether(rest)))) {
      Answer(batch.calls[at], batch.plans[at], std::move(page));
      ++at;
    }
  }
}

void ReadWork::Answer(CallId call, const ReadPlan& plan,
                      absl::StatusOr<quorum::PageRead> page) const {
  const auto answer = [&](proto::ReadAnswer with) { site_.router.Answer(call, std::move(with)); };
  // The coalescer may have merged away, while this read waited, what the plan was made for.
  bool may_serve = false;
  site_.driver.Look([&](const NodeCore& core, Instant) { may_serve = core.MayServe(plan); });
  if (!may_serve) {
    return answer(
        Refusal(plan.envelope, quorum::RefusalReason::kOutOfRange, "below the GC floor by now"));
  }
  if (!page.ok()) {
    if (!IsPassing(page.status())) site_.metrics.damaged.Increment();
    spdlog::error("{}: PG {:x}: page {} cannot be served: {}", site_.node, plan.envelope.pg.value(),
                  plan.page.value(), page.status().ToString());
    if (absl::IsDataLoss(page.status()) && !site_.stopping) {
      site_.driver.Step(PageUnreadable{plan.envelope, plan.page});
    }
    return answer(CannotServe(plan.envelope, page.status()));
  }
  if (!ReadCalls::IsOfScan(call)) {
    site_.metrics.sent_page_bytes.Increment(static_cast<double>(page->page.size()));
  }
  answer(*std::move(page));
}

}  // namespace hexad::storage_node
