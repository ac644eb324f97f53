#include "process/server_process.h"

#include <pthread.h>
#include <sys/resource.h>

#include <cstdlib>

#include "absl/synchronization/mutex.h"
#include "process/log_rotation.h"
#include "spdlog/sinks/stdout_sinks.h"
#include "spdlog/spdlog.h"

namespace hexad::process {
namespace {

constexpr uint64_t kFewFiles = 4096;

}  // namespace

void SetUpLibraries() {
  // Debian builds Abseil with its detector of lock cycles, which costs every lock of gRPC.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  setenv("GRPC_VERBOSITY", "NONE", /*overwrite=*/0);  // the program says what is wrong itself
}

std::vector<std::string> LogLevels() { return {"trace", "debug", "info", "warn", "error", "off"}; }

void StartLog(const std::string& program, const std::string& level) {
  spdlog::set_default_logger(spdlog::stderr_logger_mt(program));
  spdlog::set_pattern("%Y-%m-%dT%H:%M:%S.%eZ %l %v", spdlog::pattern_time_type::utc);
  spdlog::set_level(spdlog::level::from_str(level));
  if (const char* const log = std::getenv(kLogFileVariable)) RotateWhileLogging(log);
}

sigset_t BlockStopSignals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  signal(SIGPIPE, SIG_IGN);
  return signals;
}

uint64_t RaiseFileLimit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  limit.rlim_cur = limit.rlim_max;
  (void)setrlimit(RLIMIT_NOFILE, &limit);
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  if (limit.rlim_cur < kFewFiles) {
    spdlog::warn("only {} open files are allowed; raise the limit (ulimit -n) to {} or more",
                 limit.rlim_cur, kFewFiles);
  }
  return limit.rlim_cur;
}

}  // namespace hexad::process
