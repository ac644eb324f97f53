#include "storage-node/host/read_work.h"

#include <memory>
#include <utility>

#include "proto/read_codec.h"
#include "spdlog/spdlog.h"
#include "storage-node/host/refusals.h"
#include "storage-node/work/plan_runner.h"

namespace hexad::storage_node {
namespace {

// A shorter run is no scan: its pages are read one by one, which keeps them in the store's cache.
constexpr size_t kShortestScan = 8;

}  // namespace

ReadWork::ReadWork(ScrubWork::Site site, WorkThreads& threads)
    : site_(std::move(site)), threads_(threads) {}

void ReadWork::On(std::vector<ServeRead> reads) {
  for (auto read = reads.begin(); read != reads.end();) {
    const auto run = std::make_shared<Run>();
    do {
      run->calls.push_back(read->call);
      run->plans.push_back(std::move(read->plan));
      ++read;
    } while (read != reads.end() && Continues(run->plans.back(), read->plan));
    if (threads_.Post([this, run] { Serve(*run); }, run->plans.size())) continue;
    for (size_t i = 0; i < run->plans.size(); ++i) {
      site_.router.Answer(run->calls[i], proto::ReadAnswer(Busy(run->plans[i].envelope)));
    }
  }
}

void ReadWork::Serve(const Run& run) const {
  if (run.plans.size() < kShortestScan) {
    for (size_t i = 0; i < run.plans.size(); ++i) {
      Answer(run.calls[i], run.plans[i], RunRead(site_.store, run.plans[i]));
    }
    return;
  }
  auto pages = RunReads(site_.store, run.plans);
  for (size_t i = 0; i < pages.size(); ++i) Answer(run.calls[i], run.plans[i], std::move(pages[i]));
}

void ReadWork::Answer(CallId call, const ReadPlan& plan,
                      absl::StatusOr<quorum::PageRead> page) const {
  const auto answer = [&](const proto::ReadAnswer& with) { site_.router.Answer(call, with); };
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
  site_.metrics.sent_page_bytes.Increment(static_cast<double>(page->page.size()));
  answer(*std::move(page));
}

}  // namespace hexad::storage_node
