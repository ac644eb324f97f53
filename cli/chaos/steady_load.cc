#include "cli/chaos/steady_load.h"

#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <utility>

#include "cli/bench/bench_volume.h"
#include "cli/bench/load_trace.h"
#include "launcher/faults.h"
#include "process/wait.h"

namespace hexad::chaos {
namespace {

constexpr std::chrono::milliseconds kLookEvery{25};
constexpr std::chrono::milliseconds kAfterError{300};

std::string ErrorIn(const std::string& log_file) {
  constexpr std::string_view kPrefix = "hexad: ";
  std::ifstream log(log_file);
  std::string error = "the writer died without a message";
  for (std::string line; std::getline(log, line);) {
    if (line.starts_with(kPrefix)) error = line.substr(kPrefix.size());
  }
  return error;
}

}  // namespace

SteadyLoad::SteadyLoad(const launcher::Launcher& launcher, Options options)
    : options_(std::move(options)),
      command_{{launcher.options().bin_dir + "/hexad", "bench", "write", "--dir",
                launcher.dir().folder(), "--seconds", "1d", "--pages", options_.pages, "--depth",
                options_.depth, "--records-per-mtr", "3", "--ack-log", options_.ack_log},
               launcher.dir().log_file(launcher::kBench),
               launcher::EnvironmentOf(launcher, launcher::kBench)},
      trace_file_(launcher.dir().folder() + "/logs/bench.trace"),
      thread_([this] { Run(); }) {}

SteadyLoad::~SteadyLoad() {
  stop_.Raise();
  thread_.join();
}

void SteadyLoad::Run() {
  for (std::chrono::milliseconds pause{0}; !stop_.Await(pause);) {
    std::error_code absent;
    std::filesystem::remove(trace_file_, absent);
    std::filesystem::remove(command_.log_file, absent);
    const auto writer = launcher::Spawn(command_);
    const bool has_failed = !writer.ok() || FollowWriter(*writer);
    if (has_failed)
      AddEnd(writer.ok() ? ErrorIn(command_.log_file) : std::string(writer.status().message()));
    pause = has_failed ? kAfterError : std::chrono::milliseconds(0);
  }
}

bool SteadyLoad::FollowWriter(const launcher::ProcessIdentity& writer) {
  {
    const absl::MutexLock lock(&mutex_);
    writer_ = writer;
    is_killed_ = false;
  }
  cli::LoadTraceReader trace(trace_file_);
  while (launcher::StateOf(writer) != launcher::ProcessState::kDown) {
    if (stop_.Await(kLookEvery)) {
      Signal(SIGKILL);
      std::this_thread::sleep_for(kLookEvery);
    }
    CountAcks();
    const cli::LoadWindow window = trace.TakeNew();
    if (options_.timeline == nullptr || window.acked == 0) continue;
    compute::Histogram latencies;
    for (const auto& [micros, count] : window.commit_us) {
      for (uint64_t i = 0; i < count; ++i) latencies.Add(micros);
    }
    options_.timeline->AddCommits(latencies, static_cast<double>(window.millis) / 1'000);
  }
  const absl::MutexLock lock(&mutex_);
  return !is_killed_;
}

// Whole lines only: a writer that is killed may leave half of one.
void SteadyLoad::CountAcks() {
  std::ifstream in(options_.ack_log, std::ios::binary);
  in.seekg(counted_);
  for (std::string line; std::getline(in, line) && !in.eof(); ++acked_)
    counted_ += std::ssize(line) + 1;
}

void SteadyLoad::AddEnd(const std::string& why) {
  if (options_.timeline != nullptr) return options_.timeline->AddError(why);
  const absl::MutexLock lock(&mutex_);
  ends_.push_back({why});
}

void SteadyLoad::Signal(int signal) {
  const absl::MutexLock lock(&mutex_);
  is_killed_ = is_killed_ || signal == SIGKILL;
  launcher::Signal(writer_, signal).IgnoreError();  // it has ended
}

bool SteadyLoad::AwaitMore(uint64_t mtrs, double seconds) const {
  const uint64_t goal = acked_ + mtrs;
  return process::WaitUntil(
             {"more acknowledged MTRs", process::Millis(static_cast<int64_t>(seconds * 1000)), ""},
             [&]() -> absl::StatusOr<bool> { return acked_ >= goal; })
      .ok();
}

std::vector<WriterEnd> SteadyLoad::TakeEnds() {
  const absl::MutexLock lock(&mutex_);
  return std::exchange(ends_, {});
}

absl::Status RecoverBenchVolume(launcher::Launcher& launcher) {
  return cli::BenchVolume::Open(launcher, "bench", /*force=*/false).status();
}

}  // namespace hexad::chaos
