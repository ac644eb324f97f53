// Runs a short-lived program and waits for it.
#pragma once

#include <string>
#include <vector>

namespace hexad::process {

struct ProgramResult {
  bool ok = false;   // it exited with 0
  std::string text;  // its stdout and stderr, or why it did not start
};

// `argv[0]` is looked up in PATH unless it has a slash. No shell is involved.
ProgramResult RunProgram(const std::vector<std::string>& argv);

}  // namespace hexad::process
