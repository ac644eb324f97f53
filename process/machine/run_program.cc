#include "process/machine/run_program.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "absl/strings/ascii.h"
#include "process/spawn.h"
#include "process/unique_fd.h"

namespace hexad::process {
namespace {

std::string ReadToEnd(int fd) {
  std::string text;
  std::array<char, 4096> bytes{};
  for (;;) {
    const ssize_t size = read(fd, bytes.data(), bytes.size());
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) return text;
    text.append(bytes.data(), static_cast<size_t>(size));
  }
}

}  // namespace

ProgramResult RunProgram(const std::vector<std::string>& argv) {
  std::array<int, 2> pipe{};
  if (pipe2(pipe.data(), O_CLOEXEC) != 0)
    return {false, "cannot create a pipe: too many open files?"};
  const UniqueFd reader(pipe[0]);
  UniqueFd writer(pipe[1]);
  const Spawned child = Spawn({.argv = argv, .output = writer.get(), .errors_to_output = true});
  writer.Reset();
  if (child.error != 0) return {false, "cannot run " + argv.front()};
  const std::string text = ReadToEnd(reader.get());
  return {WaitForExit(child.pid), std::string(absl::StripAsciiWhitespace(text))};
}

}  // namespace hexad::process
