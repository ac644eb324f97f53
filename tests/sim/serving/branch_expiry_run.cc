// The third part of --endpoint: three runners judge a branch, slowly and with wrong clocks, while
// clients, readers, backups, children and protections come and go. It checks that a branch is dropped only
// without any of them, and that it is dropped in the end (I30).
#include <array>
#include <optional>

#include "servers/core/branch_expiry.h"
#include "tests/sim/serving/standalone_run.h"
#include "tests/sim/serving/workloads.h"

namespace hexad::sim {
namespace {

class ExpiryWorld {
 public:
  ExpiryWorld(Prng& random, StandaloneRun& run, CaseCounts& counts)
      : random_(random), run_(run), counts_(counts) {
    for (Runner& runner : runners_) runner.clock_error_ms = random.OneIn(3) ? 1'000'000 : 0;
  }

  void Run() {
    constexpr int64_t kUsedUntilMs = 300'000;
    for (; !is_dropped_ && ms_ < 3'000'000; ms_ += 1'000) {
      for (Use* use : {&client_, &reader_, &backup_, &child_}) Step(*use, ms_ < kUsedUntilMs);
      if (random_.OneIn(20)) policy_.is_protected = ms_ < kUsedUntilMs && random_.OneIn(4);
      for (Runner& runner : runners_) {
        if (random_.OneIn(60)) runner.sees_holds = ms_ >= kUsedUntilMs || !random_.OneIn(3);
        if (!is_dropped_ && random_.OneIn(3)) Step(runner);
      }
    }
    run_.Expect(is_dropped_, "an unused branch does not expire");
  }

 private:
  using Expiry = servers::BranchExpiry;
  enum class Use : uint8_t { kNone, kVisible, kAcknowledged };
  struct Runner {
    Expiry expiry;
    int64_t clock_error_ms = 0;
    bool sees_holds = true;  // false while too few nodes respond
    std::optional<compute::VolumePolicy> read;
    std::optional<Expiry::Verdict> verdict;
  };

  void Step(Use& use, bool may_begin) {
    if (use == Use::kNone) {
      if (may_begin && random_.OneIn(40)) use = Use::kVisible;
    } else if (use == Use::kVisible && random_.OneIn(2)) {
      policy_.NoteUse(random_.OneIn(4) ? 0 : ms_);
      use = Use::kAcknowledged;
    } else if (random_.OneIn(30)) {
      use = Use::kNone;
    }
  }

  void Step(Runner& runner) {
    const Instant now = Instant() + Duration::Millis(ms_);
    const int64_t wall_ms = ms_ + runner.clock_error_ms;
    if (!runner.read) {
      runner.read = policy_;
    } else if (!runner.verdict) {
      Expiry::Facts facts{client_ != Use::kNone, backup_ != Use::kNone, child_ != Use::kNone};
      if (reader_ != Use::kNone) facts.readers = servers::GuardState::kObjects;
      if (!runner.sees_holds) facts.readers = servers::GuardState::kUnknown;
      runner.verdict = runner.expiry.Judge(*runner.read, facts, wall_ms, now);
    } else {
      if (runner.verdict == Expiry::Verdict::kRecordUse) policy_.NoteUse(wall_ms);
      if (runner.verdict == Expiry::Verdict::kDrop) Drop(*runner.read, now);
      runner.read.reset();
      runner.verdict.reset();
    }
  }

  void Drop(const compute::VolumePolicy& judged, Instant now) {
    is_dropped_ = compute::CheckMayDrop(policy_, "branch", judged).ok();
    ++counts_[is_dropped_ ? "expired" : "used_just_in_time"];
    if (!is_dropped_) return;
    run_.Note(now, "a branch expires");
    run_.Expect(client_ != Use::kAcknowledged, "a branch with a client expires");
    run_.Expect(reader_ != Use::kAcknowledged, "a branch with a reader expires");
    run_.Expect(backup_ != Use::kAcknowledged, "a branch with a backup expires");
    run_.Expect(child_ != Use::kAcknowledged, "a branch with a child expires");
    run_.Expect(!policy_.is_protected, "a protected branch expires");
  }

  Prng& random_;
  StandaloneRun& run_;
  CaseCounts& counts_;
  compute::VolumePolicy policy_{.expire_ms = 10'000};
  std::array<Runner, 3> runners_;
  Use client_ = Use::kNone;
  Use reader_ = Use::kNone;
  Use backup_ = Use::kNone;
  Use child_ = Use::kNone;
  int64_t ms_ = 0;
  bool is_dropped_ = false;
};

}  // namespace

void RunBranchExpiries(uint64_t seed, StandaloneRun& run, CaseCounts& counts) {
  Prng random(seed);
  for (int i = 0; i < 100 && !run.failed(); ++i) ExpiryWorld(random, run, counts).Run();
}

}  // namespace hexad::sim
