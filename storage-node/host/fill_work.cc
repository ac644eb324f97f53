#include "storage-node/host/fill_work.h"

#include <chrono>
#include <memory>
#include <thread>
#include <utility>

#include "spdlog/spdlog.h"
#include "storage-node/host/refusals.h"
#include "storage-node/work/fill_runner.h"

namespace hexad::storage_node {
namespace {

constexpr size_t kFillQueue = 64;
constexpr int kFillNice = 10;
constexpr std::chrono::milliseconds kLongestRest{200};

quorum::FillAnswer AnswerOf(const FillPlan& plan, absl::StatusOr<quorum::FillPart> part) {
  if (part.ok()) return *std::move(part);
  return CannotServe(plan.envelope, part.status());
}

}  // namespace

FillWork::FillWork(ScrubWork::Site site)
    : site_(std::move(site)),
      giving_(WorkThreadsOptions{"hexad-fill-give", /*threads=*/1, kFillQueue, kFillNice}),
      checking_(WorkThreadsOptions{"hexad-fill-test", /*threads=*/1, kFillQueue, kFillNice}) {}

void FillWork::Stop() {
  giving_.Stop();
  checking_.Stop();
}

void FillWork::On(ServeFill serve) {
  const auto shared = std::make_shared<ServeFill>(std::move(serve));
  if (giving_.Post([this, shared] { CarryOut(*shared); })) return;
  site_.router.Answer(shared->call,
                      quorum::FillAnswer(Refusal(shared->plan.envelope,
                                                 quorum::RefusalReason::kOverloaded, "busy")));
}

// While commits wait for this node it rests after each part for as long as that took.
void FillWork::CarryOut(const ServeFill& serve) {
  if (site_.stopping) return;
  const auto began = std::chrono::steady_clock::now();
  auto part = RunFill(site_.store, serve.plan);
  if (absl::IsDataLoss(part.status())) {
    site_.metrics.damaged.Increment();
    spdlog::error("{}: a joining disk gets these pages from another member: {}", site_.node,
                  part.status().ToString());
  }
  site_.driver.Look([&](const NodeCore& core, Instant /*now*/) {
    if (!core.MayServe(serve.plan))
      part = absl::UnavailableError("the segment has changed meanwhile");
  });
  site_.router.Answer(serve.call, AnswerOf(serve.plan, std::move(part)));
  if (!site_.driver.takes_commits()) return;
  const std::chrono::nanoseconds took = std::chrono::steady_clock::now() - began;
  std::this_thread::sleep_for(std::min<std::chrono::nanoseconds>(took, kLongestRest));
}

void FillWork::On(CheckFill check) {
  const auto shared = std::make_shared<CheckFill>(std::move(check));
  if (checking_.Post([this, shared] { CarryOut(*shared); }) || site_.stopping) return;
  site_.driver.Step(FillAnswered{shared->question, std::nullopt});
}

void FillWork::CarryOut(const CheckFill& check) {
  if (site_.stopping) return;
  quorum::FillAnswer answer = AnswerOf(check.plan, RunFill(site_.store, check.plan));
  if (!site_.stopping) site_.driver.Step(FillAnswered{check.question, std::move(answer)});
}

}  // namespace hexad::storage_node
