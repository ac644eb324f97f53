#include "compute/files/mount/write_calls.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"

namespace hexad::compute::files {

std::optional<uint64_t> WriteCallsOf(pid_t thread) {
  constexpr std::string_view kName = "syscw: ";
  const std::string path = absl::StrCat("/proc/", thread, "/task/", thread, "/io");
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return std::nullopt;
  std::array<char, 256> bytes{};
  const ssize_t length = read(file, bytes.data(), bytes.size());
  close(file);
  const std::string_view text(bytes.data(), length < 0 ? 0 : static_cast<size_t>(length));
  const size_t at = text.find(kName);
  if (at == text.npos) return std::nullopt;
  uint64_t calls = 0;
  const auto parsed =
      std::from_chars(text.data() + at + kName.size(), text.data() + text.size(), calls);
  return parsed.ec == std::errc() ? std::optional(calls) : std::nullopt;
}

}  // namespace hexad::compute::files
