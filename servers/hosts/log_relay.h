// Copies a server's log file to the candidate's output. The server does not write there itself: the
// supervisor needs the last lines, and a full pipe would block the server.
#pragma once

#include <sys/types.h>

#include <deque>
#include <functional>
#include <string>

#include "process/unique_fd.h"

namespace hexad::servers {

class LogRelay {
 public:
  using Sink = std::function<void(const std::string& line)>;

  LogRelay(std::string path, Sink sink);

  // Passes on the complete lines among the next megabyte, and frees their space. False at the end.
  bool Relay();
  // Passes on the rest and deletes the file. Returns its last lines. REQUIRES: nothing writes to it.
  std::string Finish();
  // Passes on what is there now, and returns the last lines.
  std::string LastLines();

 private:
  void Emit();

  const std::string path_;
  const Sink sink_;
  process::UniqueFd fd_;
  off_t offset_ = 0;
  std::string line_;
  std::deque<std::string> last_lines_;
};

}  // namespace hexad::servers
