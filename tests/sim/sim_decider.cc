#include "tests/sim/sim_decider.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/io/register_client.h"

namespace hexad::sim {
namespace {

constexpr uint64_t kBusyNames = 2;  // changed all the time; they are the first ones
constexpr uint64_t kNames = 6;
constexpr Duration kNameTimeout = Duration::Seconds(2);
constexpr Duration kErrandsEvery = Duration::Millis(50);

std::string NameKey(uint64_t name) { return absl::StrCat("volumes/name-", name); }

}  // namespace

SimDecider::SimDecider(Machine machine, RepairLoad load, Say say, uint64_t seed)
    : machine_(std::move(machine)),
      load_(load),
      say_(std::move(say)),
      prng_(seed),
      process_(machine_.fabric->scheduler()) {}

// ---- life ---------------------------------------------------------------------------------------

bool SimDecider::Start() {
  if (calls_ != nullptr) return false;
  process_.Start();
  calls_ = std::make_shared<SimNodeCalls>(machine_, process_, prng_.Next());
  return true;
}

void SimDecider::StartDeciding() {
  if (!Start()) return;
  calls_->fibers().Run([this] { UseNames(); });
  calls_->fibers().Run([this] { Decide(); });
}

void SimDecider::StartAsClient() {
  if (Start()) calls_->fibers().Run([this] { RunErrands(); });
}

void SimDecider::StartAsPerson() {
  if (!Start()) return;
  calls_->fibers().Run([this] { UseNames(); });
  for (uint64_t name = kBusyNames; name < kNames; ++name) {
    errands_.emplace_back([this, name] { return AppendTo(NameKey(name), Caller(1)); });
  }
  calls_->fibers().Run([this] { RunErrands(); });
}

void SimDecider::Stop() {
  if (calls_ == nullptr) return;
  process_.Stop();
  calls_->fibers().End();
  calls_.reset();
}

void SimDecider::DieAfter(uint64_t messages) {
  if (calls_ == nullptr) return;
  calls_->TripAfter(messages, /*mute=*/true, [this] {
    say_("dies");
    Stop();
  });
}

void SimDecider::SleepAfter(uint64_t messages) {
  if (calls_ == nullptr) return;
  calls_->TripAfter(messages, /*mute=*/false, [this] {
    say_("sleeps");
    process_.Pause();
  });
}

void SimDecider::Spare() {
  if (calls_ != nullptr) calls_->TripAfter(0, /*mute=*/false, nullptr);
  process_.Resume();
}

// ---- fibers -------------------------------------------------------------------------------------

void SimDecider::Decide() {
  compute::Repairer repairer(calls_, load_.watch);
  for (;;) {
    const compute::RepairTurn turn = repairer.Turn();
    if (calls_->stopped()) return;
    last_turn_.clear();
    for (const compute::TakenStep& taken : turn.taken) {
      const std::string line = absl::StrCat(Describe(taken.step), ": ", taken.status.ToString());
      say_(line);
      absl::StrAppend(&last_turn_, line, "; ");
    }
    for (const auto& wait : turn.state.plan.waits)
      absl::StrAppend(&last_turn_, Describe(wait), "; ");
    if (!calls_->fibers().Pause(turn.pause)) return;
  }
}

void SimDecider::RunErrands() {
  do {
    while (!calls_->stopped() && !errands_.empty() && errands_.front()()) errands_.pop_front();
  } while (calls_->fibers().Pause(kErrandsEvery));
}

void SimDecider::Order(Edit edit) {
  errands_.emplace_back([this, edit = std::move(edit)] {
    const auto change = [&](compute::NodeOrders& orders) {
      edit(orders);
      return absl::OkStatus();
    };
    return compute::Repairer(calls_).ChangeOrders(change).ok();
  });
}

// ---- names --------------------------------------------------------------------------------------

void SimDecider::ReadEveryName() {
  for (uint64_t name = 0; name < kNames; ++name) {
    errands_.emplace_back([this, name] { return Read(NameKey(name), Caller(1)); });
  }
}

void SimDecider::UseNames() {
  const auto mean = static_cast<uint64_t>(load_.name_every.nanos());
  while (calls_->fibers().Pause(Duration::Nanos(static_cast<int64_t>(prng_.Below(2 * mean))))) {
    const std::string key = NameKey(prng_.Below(kBusyNames));
    prng_.OneIn(2) ? AppendTo(key, Caller(0)) : Read(key, Caller(0));
  }
}

bool SimDecider::AppendTo(const std::string& key, ProcessId caller) {
  const std::string word = absl::StrCat("(", machine_.self, ".", ++appended_, ")");
  machine_.tell(NameAsked{caller, &key});
  const auto value = compute::RegisterClient(calls_).Change(
      key, kNameTimeout, [&](const std::string& current) -> absl::StatusOr<std::string> {
        return current.find(word) == std::string::npos ? current + word : current;
      });
  if (value.ok()) machine_.tell(NameTold{caller, &key, &*value});
  return value.ok();
}

bool SimDecider::Read(const std::string& key, ProcessId caller) {
  machine_.tell(NameAsked{caller, &key});
  compute::RegisterClient registers(calls_);
  const auto value = registers.Read(key, kNameTimeout);
  if (value.ok()) machine_.tell(NameTold{caller, &key, &*value});
  if (absl::IsAborted(value.status())) {
    const auto peeked = registers.Peek(key, kNameTimeout);
    if (peeked.ok()) machine_.tell(NamePeeked{caller, &key, &*peeked});
  }
  return value.ok();
}

}  // namespace hexad::sim
