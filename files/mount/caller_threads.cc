#include "files/mount/caller_threads.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "process/unique_fd.h"

namespace hexad::compute::files {
namespace {

// After `unshare --pid`, /proc may show unrelated threads under the ids that FUSE reports.
bool ProcMatchesPidNamespace() {
  std::error_code error;
  return std::filesystem::read_symlink("/proc/self", error).string() == absl::StrCat(getpid());
}

// Empty if it cannot be read. One read() only: this runs for each unaligned write.
std::string ReadThreadFile(pid_t thread, const char* name) {
  static const bool is_usable = ProcMatchesPidNamespace();
  if (thread == 0 || !is_usable) return "";
  const std::string path = absl::StrCat("/proc/", thread, "/task/", thread, "/", name);
  const process::UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.is_open()) return "";
  std::array<char, 1024> bytes{};
  const ssize_t length = read(file.get(), bytes.data(), bytes.size());
  return {bytes.data(), length < 0 ? 0 : static_cast<size_t>(length)};
}

// `field` is numbered as in proc(5). Field 2 is the name, which may contain spaces.
std::optional<uint64_t> ThreadStatField(pid_t thread, size_t field) {
  const std::string text = ReadThreadFile(thread, "stat");
  const size_t name_end = text.rfind(')');
  if (name_end == std::string::npos) return std::nullopt;
  const std::vector<std::string> fields = absl::StrSplit(text.substr(name_end), ' ');
  uint64_t value = 0;
  if (field - 2 >= fields.size() || !absl::SimpleAtoi(fields[field - 2], &value))
    return std::nullopt;
  return value;
}

// splice() is not listed: a thread that sleeps in it is usually waiting for its pipe.
bool SleepsOutsideWrite(pid_t thread) {
  constexpr std::array kWriteCalls = {SYS_write,     SYS_writev,         SYS_pwrite64,
                                      SYS_pwritev,   SYS_pwritev2,       SYS_sendfile,
                                      SYS_io_submit, SYS_copy_file_range};
  // "running", or the call's number, its arguments, the stack pointer and the program counter.
  const std::vector<std::string> words = absl::StrSplit(ReadThreadFile(thread, "syscall"), ' ');
  int number = 0;
  uint64_t stack = 0;
  if (words.size() < 3 || !absl::SimpleAtoi(words.front(), &number) ||
      !absl::SimpleHexAtoi(words[words.size() - 2], &stack)) {
    return false;
  }
  // An io_uring worker has no user stack, and a 32-bit program has other call numbers.
  if (stack <= UINT32_MAX) return ReadThreadFile(thread, "wchan") == "io_wq_worker";
  return std::ranges::count(kWriteCalls, number) == 0;
}

}  // namespace

std::optional<uint64_t> WriteCallsOf(pid_t thread) {
  constexpr std::string_view kName = "syscw: ";
  const std::string text = ReadThreadFile(thread, "io");
  const size_t at = text.find(kName);
  if (at == std::string::npos) return std::nullopt;
  uint64_t calls = 0;
  const auto parsed =
      std::from_chars(text.data() + at + kName.size(), text.data() + text.size(), calls);
  return parsed.ec == std::errc() ? std::optional(calls) : std::nullopt;
}

ThreadActivity ActivityOf(pid_t thread) {
  constexpr size_t kUserTime = 14;
  return {.left_call = SleepsOutsideWrite(thread),
          .user_ticks = ThreadStatField(thread, kUserTime)};
}

// The kernel turns a fatal signal into a pending SIGKILL for every thread of the process.
bool HasFatalSignal(pid_t thread) {
  constexpr size_t kPendingSignals = 31;
  return ((ThreadStatField(thread, kPendingSignals).value_or(0) >> (SIGKILL - 1)) & 1) != 0;
}

}  // namespace hexad::compute::files
