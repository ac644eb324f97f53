#include "process/messages/explain.h"

#include <cstdio>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"

namespace hexad::process {
namespace {

// The payload's key; its value is the exit code as a digit.
constexpr char kExitCodeKey[] = "hexad/exit-code";
constexpr char kWhy[] = "\n  why:  ";
constexpr char kNext[] = "\n  next: ";

std::string Lines(const Problem& problem) {
  std::string lines = problem.what;
  if (!problem.why.empty()) absl::StrAppend(&lines, kWhy, problem.why);
  if (!problem.next.empty()) absl::StrAppend(&lines, kNext, problem.next);
  return lines;
}

// Cuts off what follows the last `mark`, and the mark.
std::string TakeAfter(const char* mark, std::string& lines) {
  const size_t at = lines.rfind(mark);
  if (at == std::string::npos) return "";
  const std::string after = lines.substr(at + std::string(mark).size());
  lines.resize(at);
  return after;
}

absl::Status WithExitCode(absl::Status status, ExitCode code) {
  status.SetPayload(kExitCodeKey, absl::Cord(absl::StrCat(static_cast<int>(code))));
  return status;
}

}  // namespace

absl::Status Failed(absl::StatusCode code, const Problem& problem) {
  return WithExitCode(absl::Status(code, Lines(problem)), ExitCode::kFailed);
}

absl::Status WrongUsage(const Problem& problem) {
  return WithExitCode(absl::InvalidArgumentError(Lines(problem)), ExitCode::kUsage);
}

absl::Status Refused(const Problem& problem) {
  return WithExitCode(absl::FailedPreconditionError(Lines(problem)), ExitCode::kRefused);
}

absl::Status WaitedInVain(double seconds, const std::string& what_for, const std::string& next) {
  char waited[32];
  std::snprintf(waited, sizeof waited, "%.1f s", seconds);
  return Failed(absl::StatusCode::kDeadlineExceeded,
                {absl::StrCat("waited ", waited, " for ", what_for), "", next});
}

Problem ProblemOf(const absl::Status& status) {
  Problem problem;
  std::string lines(status.message());
  problem.next = TakeAfter(kNext, lines);
  problem.why = TakeAfter(kWhy, lines);
  problem.what = std::move(lines);
  return problem;
}

ExitCode ExitCodeOf(const absl::Status& status) {
  if (status.ok()) return ExitCode::kDone;
  const auto payload = status.GetPayload(kExitCodeKey);
  if (payload == absl::Cord("2")) return ExitCode::kUsage;
  if (payload == absl::Cord("3")) return ExitCode::kRefused;
  return ExitCode::kFailed;
}

}  // namespace hexad::process
