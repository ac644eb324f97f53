#include "storage-node/host/scrub_work.h"

#include <memory>
#include <utility>

#include "spdlog/spdlog.h"
#include "storage-node/host/refusals.h"
#include "storage-node/work/scrub_runner.h"

namespace hexad::storage_node {
namespace {

// This node's own questions, and those of its peers: each asks one thing at a time.
constexpr size_t kScrubQueue = 64;
constexpr int kScrubberNice = 19;

}  // namespace

ScrubWork::ScrubWork(Site site)
    : site_(std::move(site)),
      thread_(WorkThreadsOptions{"hexad-scrub", /*threads=*/1, kScrubQueue, kScrubberNice}) {}

absl::StatusOr<quorum::ScrubFill> ScrubWork::Read(const ScrubPlan& plan) {
  auto fill = RunScrub(site_.store, plan);
  // The coalescer may have merged away meanwhile what the plan was made for.
  bool may_serve = false;
  site_.driver.Look([&](const NodeCore& core, Instant) { may_serve = core.MayServe(plan); });
  if (!may_serve) return absl::OutOfRangeError("the GC floor has risen meanwhile");
  return fill;
}

void ScrubWork::On(ServeScrub serve) {
  const CallId call = serve.call;
  const quorum::Envelope envelope = serve.plan.envelope;
  auto shared = std::make_shared<ServeScrub>(std::move(serve));
  if (thread_.Post([this, shared] { CarryOut(*shared); })) return;
  site_.router.Answer(
      call, proto::ScrubAnswer(Refusal(envelope, quorum::RefusalReason::kOverloaded, "busy")));
}

void ScrubWork::CarryOut(const ServeScrub& serve) {
  if (site_.stopping) return;
  auto fill = Read(serve.plan);
  if (fill.ok()) {
    site_.router.Answer(serve.call, proto::ScrubAnswer(*std::move(fill)));
  } else {
    site_.router.Answer(serve.call, proto::ScrubAnswer(Refusal(
                                        serve.plan.envelope, quorum::RefusalReason::kOverloaded,
                                        std::string(fill.status().message()))));
  }
}

void ScrubWork::Tell(uint64_t question, std::optional<quorum::ScrubFill> fill) {
  if (!site_.stopping) site_.driver.Step(Scrubbed{question, {}, std::move(fill)});
}

void ScrubWork::On(ScrubOwn own) {
  const uint64_t question = own.question;
  auto shared = std::make_shared<ScrubOwn>(std::move(own));
  if (!thread_.Post([this, shared] { CarryOut(*shared); })) {
    Tell(question, std::nullopt);
  }
}

void ScrubWork::CarryOut(const ScrubOwn& own) {
  if (site_.stopping) return;
  auto fill = Read(own.plan);
  if (!fill.ok()) return Tell(own.question, std::nullopt);
  for (size_t i = 0; i < fill->digests.size(); ++i) {
    if (fill->digests[i].state != quorum::PageDigest::State::kDamaged) continue;
    site_.metrics.damaged.Increment();
    spdlog::error("{}: PG {:x}: scrub finds page {} damaged; peers are asked for it", site_.node,
                  own.plan.envelope.pg.value(), own.plan.pages[i].page.value());
  }
  Tell(own.question, *std::move(fill));
}

void ScrubWork::On(Repair repair) {
  auto shared = std::make_shared<Repair>(std::move(repair));
  if (!thread_.Post([this, shared] { CarryOut(*shared); }) && !site_.stopping) {
    site_.driver.Step(Repaired{absl::ResourceExhaustedError("too busy to repair")});
  }
}

void ScrubWork::CarryOut(const Repair& repair) {
  if (site_.stopping) return;
  const absl::Status status = site_.store.Write({&repair.batch}, Durability::kOrdered);
  if (!status.ok() && !IsPassing(status)) site_.fail_stop(status);
  if (!site_.stopping) site_.driver.Step(Repaired{status});
}

}  // namespace hexad::storage_node
