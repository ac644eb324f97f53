#include "files/mount/serving.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "files/mount/housekeeping.h"

namespace hexad::compute::files {
namespace {

constexpr int kKilled = 128 + SIGKILL;
constexpr std::chrono::seconds kCommandMayTake{60};  // to end
constexpr std::chrono::milliseconds kDyingMayTake{500};
constexpr std::chrono::seconds kOpenFilesMayTake{2};
constexpr std::chrono::seconds kWritesMayTake{3};  // to arrive whole
constexpr std::chrono::seconds kStoringIsWorthSaying{2};
constexpr std::chrono::seconds kStoringAfterAKillMayTake{10};
constexpr std::chrono::seconds kWriteBackTimeout{30};
constexpr timespec kLookEvery{0, 200'000'000};

// A program that never calls msync gets no error itself.
absl::Status CheckWriteBack(MountedFiles& files) {
  bool refused = false;
  // It needs no pages, so it is answered at once.
  files.Read([](MountState& state) { return Answer<bool>{0, state.refused_write_back}; },
             [&refused](const Answer<bool>& answer) { refused = answer.value; });
  if (!refused) return absl::OkStatus();
  return absl::DataLossError(
      "unsynced changes to memory maps were lost while there was no space for them; all other "
      "changes are stored");
}

}  // namespace

void Events::Wake() { kill(getpid(), SIGUSR1); }

bool Events::Pause() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int signal : {SIGTERM, SIGINT, SIGUSR1}) sigaddset(&signals, signal);
  const int signal = sigtimedwait(&signals, nullptr, &kLookEvery);
  return signal == SIGTERM || signal == SIGINT;
}

absl::Status Events::WhyOver() {
  const absl::MutexLock lock(&mutex);
  return over;
}

Ending Serving::Run(const sigset_t& signals) {
  // No signal tells of a command that was killed while it waits for an fsync.
  constexpr timespec kLookAtCommandEvery{1, 0};
  for (;;) {
    const timespec* pause =
        is_ending_ || dying_since_.has_value() ? &kLookEvery : &kLookAtCommandEvery;
    const int signal = sigtimedwait(&signals, nullptr, has_command_ ? pause : nullptr);
    if (const absl::Status why = Failure(); !why.ok()) return GiveUp(why);
    if (signal == SIGTERM || signal == SIGINT) Stop();
    if (has_command_) {
      if (const auto code = command_.Ended()) return Finish(code);
      if (CommandHangsDying() || (is_ending_ && Clock::now() >= kill_at_)) return Finish({});
    } else if (is_ending_) {
      return Finish(0);
    }
    // By umount(8). A command that still runs has lost its files.
    if (events_.unmounted) return Finish(0);
  }
}

absl::Status Serving::Failure() {
  absl::Status over = events_.WhyOver();
  if (!over.ok() || command_.lease() == nullptr || !command_.lease()->HasExpired()) return over;
  return MakeUserError(UserError::kFenced,
                       "its lease expired, because the mount hung or lost its write quorum");
}

// For a moment a command also looks so when it calls exec() with several threads.
bool Serving::CommandHangsDying() {
  if (!command_.IsDying()) {
    dying_since_.reset();
    return false;
  }
  if (!dying_since_.has_value()) dying_since_ = Clock::now();
  return Clock::now() - *dying_since_ >= kDyingMayTake;
}

void Serving::Stop() {
  if (std::exchange(is_ending_, true)) {
    kill_at_ = Clock::now();
    return;
  }
  kill_at_ = Clock::now() + kCommandMayTake;
  command_.RequestStop();
}

Ending Serving::GiveUp(const absl::Status& why) {
  command_.Signal(SIGKILL);
  // The keeper may kill this process before it reports its ending.
  if (command_.lease() != nullptr) spdlog::warn("command killed: {}", std::string(why.message()));
  const std::vector<Ino> cached = files_.Close();
  // One that waits for an fsync exits when the volume is closed. A keeper does not wait that long
  // once the lease has expired.
  command_.KillAll(command_.lease() == nullptr ? kDyingMayTake : std::chrono::milliseconds(0));
  mount_.Fail(cached, why);
  if (UserErrorOf(why) != UserError::kFenced) return {kFailed, why};
  return {kFenced, absl::AbortedError(
                       absl::StrCat("this mount can no longer write its volume: ", why.message(),
                                    "; nothing that was synced here is lost"))};
}

// Before anybody is killed: the kernel does not send the rest of a killed process's write().
void Serving::EndChanges() {
  files_.RefuseChanges();
  const auto give_up = Clock::now() + kWritesMayTake;
  while (!files_.WritesAreWhole() && Clock::now() < give_up) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
}

Ending Serving::Finish(std::optional<int> code) {
  if (has_command_) {
    EndChanges();
    command_.KillAll(kDyingMayTake);
  }
  mount_.Detach();
  const auto patience = Clock::now() + kOpenFilesMayTake;
  while (!events_.unmounted && !is_hurried_ && Clock::now() < patience) {
    is_hurried_ = Events::Pause();
  }
  if (!events_.unmounted) spdlog::warn("files are still open, and cannot be used any more");
  const auto give_up =
      code.has_value() ? Clock::time_point::max() : Clock::now() + kStoringAfterAKillMayTake;
  const bool is_in_use = !events_.unmounted && !has_command_;
  // Wait for a write quorum first, because the write-back cannot be interrupted.
  absl::Status stored = is_in_use ? StoreAll(give_up) : absl::OkStatus();
  if (is_in_use && stored.ok()) stored = WriteBackMappedPages();
  EndChanges();
  if (stored.ok()) stored = StoreAll(give_up);
  stored.Update(CheckWriteBack(files_));
  if (const absl::Status why = Failure(); !why.ok()) return GiveUp(why);
  if (is_in_use) mount_.DropCaches(files_.Close());
  if (!stored.ok()) return {kFailed, stored};
  return {code.has_value() ? *code : command_.Ended().value_or(kKilled), absl::OkStatus()};
}

absl::Status Serving::WriteBackMappedPages() {
  std::vector<Ino> cached;
  // It needs no pages, so it is answered at once.
  files_.Read([](MountState& state) { return Answer<std::vector<Ino>>{0, state.lookups.All()}; },
              [&cached](const Answer<std::vector<Ino>>& known) { cached = known.value; });
  std::atomic<bool> is_done = false;
  const std::jthread write_back([&] {
    mount_.DropCaches(cached);
    is_done = true;
    Events::Wake();
  });
  const auto deadline = Clock::now() + kWriteBackTimeout;
  while (!is_done && Clock::now() < deadline && !Events::Pause()) {
  }
  if (is_done) return absl::OkStatus();
  files_.Close();  // fails the requests that the thread waits for
  return absl::DataLossError(
      "the write-back of open files did not finish: unsynced changes to memory maps may be lost");
}

// A further signal ends the wait.
absl::Status Serving::StoreAll(Clock::time_point give_up) {
  constexpr int kNotYet = -1;
  const auto error = std::make_shared<std::atomic<int>>(kNotYet);
  SyncWithTimes(files_, [error](int synced) {
    *error = synced;
    Events::Wake();
  });
  auto say_at = Clock::now() + kStoringIsWorthSaying;
  if (is_hurried_) give_up = std::min(give_up, say_at);
  while (*error == kNotYet && Clock::now() < give_up && Failure().ok() && !Events::Pause()) {
    if (Clock::now() < say_at) continue;
    say_at = Clock::time_point::max();
    spdlog::warn("waiting until all that was written is durable; Ctrl-C or SIGTERM gives that up");
  }
  if (*error == 0) return absl::OkStatus();
  return absl::DataLossError(
      "the volume takes no writes, and the mount has ended without waiting for it: what nobody "
      "synced may be lost");
}

}  // namespace hexad::compute::files
