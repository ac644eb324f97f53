// Errors for people: what happened, why, and what to do next.
//
// Every error that control/, the launcher or the CLI reports is an absl::Status whose message has up
// to three lines in this order. The exit code travels in the status, so that a library function
// decides it once and main() only obeys.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "process/messages/paste.h"  // for what to do next
#include "process/messages/problem.h"

namespace hexad::process {

enum class ExitCode : int {
  kDone = 0,
  kFailed = 1,
  kUsage = 2,    // the command line (or a file that it names) is wrong: nothing was tried
  kRefused = 3,  // it would break a promise; --force does it
};

absl::Status Failed(absl::StatusCode code, const Problem& problem);
absl::Status WrongUsage(const Problem& problem);
absl::Status Refused(const Problem& problem);

// "waited 10.0 s for n3 to answer at 127.0.0.1:7003": DEADLINE_EXCEEDED.
absl::Status WaitedInVain(double seconds, const std::string& what_for, const std::string& next);

// What the status tells, taken apart again.
Problem ProblemOf(const absl::Status& status);

// kDone for OK; kFailed for every status that was not made here.
ExitCode ExitCodeOf(const absl::Status& status);

}  // namespace hexad::process
