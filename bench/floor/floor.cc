#include "bench/floor/floor.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "bench/floor/floor_client.h"
#include "process/spawn.h"
#include "process/unique_fd.h"
#include "quorum/base/check.h"

namespace hexad::floor {
namespace {

std::string BinaryBeside() {
  std::error_code error;
  const auto self = std::filesystem::read_symlink("/proc/self/exe", error);
  return error ? "hexad-bench-floor" : (self.parent_path() / "hexad-bench-floor").string();
}

// The line that a node says when it listens: its port. Empty if it ended without one.
std::string ReadLine(int fd) {
  std::string line;
  char c = 0;
  while (line.size() < 16 && read(fd, &c, 1) == 1 && c != '\n') line.push_back(c);
  return line;
}

// Children that were not waited for have their clocks, also when they have ended.
double ProcessorMicros(const std::vector<pid_t>& children) {
  double micros = 0;
  for (const pid_t pid : children) {
    clockid_t clock = 0;
    timespec used{};
    INVARIANT(clock_getcpuclockid(pid, &clock) == 0 && clock_gettime(clock, &used) == 0);
    micros += static_cast<double>(used.tv_sec) * 1e6 + static_cast<double>(used.tv_nsec) / 1e3;
  }
  return micros;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Floor>> Floor::Start(const FloorOptions& options) {
  std::unique_ptr<Floor> floor(new Floor());
  std::error_code error;
  std::string folder = options.folder;
  if (folder.empty()) {
    folder = (std::filesystem::temp_directory_path() / "hexad-floor-XXXXXX").string();
    if (mkdtemp(folder.data()) == nullptr) error.assign(errno, std::generic_category());
  } else if (!std::filesystem::create_directories(folder, error) && !error) {
    return absl::FailedPreconditionError(
        absl::StrCat("the floor's folder ", folder, " exists; name one that does not"));
  }
  if (error) return absl::FailedPreconditionError(absl::StrCat(folder, ": ", error.message()));
  floor->folder_ = folder;
  for (int i = 0; i < options.nodes; ++i) {
    if (auto status = floor->StartNode(options, i); !status.ok()) return status;
  }
  return floor;
}

absl::Status Floor::StartNode(const FloorOptions& options, int index) {
  const std::string binary = options.node_binary.empty() ? BinaryBeside() : options.node_binary;
  const std::string folder = absl::StrCat(folder_, "/", index);
  const std::string fsync = options.fsync ? "--fsync" : "--no-fsync";
  const char* pages = options.pages ? "--pages" : "--no-pages";
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) {
    return absl::ResourceExhaustedError(absl::StrCat("pipe: ", std::strerror(errno)));
  }
  const process::UniqueFd reader(ends[0]);
  process::UniqueFd writer(ends[1]);
  const auto [error, pid] = process::Spawn(
      {.argv = {binary, "node", "--folder", folder, fsync, pages}, .output = writer.get()});
  writer.Reset();
  std::string port;
  if (error == 0) {
    pids_.push_back(pid);
    port = ReadLine(reader.get());
  }
  int number = 0;
  if (error != 0 || !absl::SimpleAtoi(port, &number)) {
    return absl::UnavailableError(absl::StrCat("cannot start ", binary, " node",
                                               error != 0 ? ": " : "; its message is above",
                                               error != 0 ? std::strerror(error) : ""));
  }
  addresses_.push_back(absl::StrCat("127.0.0.1:", number));
  return absl::OkStatus();
}

Floor::~Floor() {
  for (pid_t pid : pids_) kill(pid, SIGKILL);
  for (pid_t pid : pids_) waitpid(pid, nullptr, 0);
  std::error_code ignored;
  std::filesystem::remove_all(folder_, ignored);
}

absl::StatusOr<FloorResult> Floor::Run(const FloorLoad& load) {
  const double before = ProcessorMicros(pids_);
  auto result = DriveFloor(addresses_, load);
  if (!result.ok() || result->boxcars == 0) return result;
  result->node_cpu_us =
      (ProcessorMicros(pids_) - before) / static_cast<double>(pids_.size() * result->boxcars);
  return result;
}

}  // namespace hexad::floor
