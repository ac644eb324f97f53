#include "cli/bench/backtrack_command.h"

#include <chrono>
#include <thread>

#include "absl/strings/str_cat.h"
#include "control/admin_client.h"
#include "control/volume_view.h"
#include "launcher/machine/process.h"
#include "launcher/time_travel.h"
#include "process/wait.h"

namespace hexad::cli {
namespace {

constexpr std::chrono::microseconds kPollEvery{200};
constexpr std::chrono::seconds kLongest{30};
constexpr process::Millis kCommit{10'000};

}  // namespace

absl::StatusOr<uint64_t> BacktrackByCommand(launcher::Launcher& launcher, const std::string& volume,
                                            uint64_t lsn) {
  const auto before = control::OpenInCompute(launcher.cluster(), volume);
  if (!before.ok()) return before.status();
  v1::WritePagesRequest write;
  write.set_volume(volume);
  v1::PageRange* range = write.add_ranges();
  range->set_page(0);
  range->set_data("after");

  const auto begin = std::chrono::steady_clock::now();
  const auto command =
      launcher::Spawn({.argv = {launcher::OwnExecutable(), "backtrack", volume, "--to",
                                absl::StrCat(lsn), "--dir", launcher.dir().folder()},
                       .log_file = launcher.dir().folder() + "/logs/bench.log"});
  if (!command.ok()) return command.status();
  while (launcher::StateOf(*command) != launcher::ProcessState::kDown) {
    if (std::chrono::steady_clock::now() - begin > kLongest) {
      return absl::DeadlineExceededError("the backtrack does not end");
    }
    std::this_thread::sleep_for(kPollEvery);
  }
  const auto written = launcher.client().WritePages(write, kCommit);
  const auto passed = std::chrono::steady_clock::now() - begin;
  if (!written.ok()) return written.status();

  const auto after = control::OpenInCompute(launcher.cluster(), volume);
  if (!after.ok()) return after.status();
  if (after->epoch_number() == before->epoch_number()) {
    return absl::InternalError(absl::StrCat("the backtrack of ", volume, " to LSN ", lsn,
                                            " failed: see ", launcher.dir().folder(),
                                            "/logs/bench.log"));
  }
  return static_cast<uint64_t>(
      std::chrono::duration_cast<std::chrono::microseconds>(passed).count());
}

}  // namespace hexad::cli
