#include "cli/report.h"

#include <poll.h>
#include <unistd.h>

#include <iostream>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "cli/table.h"
#include "process/messages/explain.h"

namespace hexad::cli {
namespace {

using process::ExitCode;

absl::Mutex interrupt_mutex(absl::kConstInit);
std::optional<std::string> interrupt_message ABSL_GUARDED_BY(interrupt_mutex);

nlohmann::ordered_json ErrorJson(const absl::Status& ended) {
  const process::Problem story = process::ProblemOf(ended);
  nlohmann::ordered_json error = {{"what", story.what}};
  if (!story.why.empty()) error["why"] = story.why;
  if (!story.next.empty()) error["next"] = story.next;
  error["exit_code"] = static_cast<int>(process::ExitCodeOf(ended));
  return error;
}

void PrintError(const absl::Status& ended) {
  const bool refused = process::ExitCodeOf(ended) == ExitCode::kRefused;
  std::cerr << Paint(refused ? "hexad: refused: " : "hexad: ", Colour::kBad,
                     ShowsColour(STDERR_FILENO))
            << ended.message() << "\n";
}

// As `head` does: no error.
bool ReaderHasLeft() {
  pollfd out{STDOUT_FILENO, POLLOUT, 0};
  return poll(&out, 1, 0) == 1 && (out.revents & POLLERR) != 0;
}

}  // namespace

int Report(const Session& session, const absl::Status& ended) {
  if (session.json && !ended.ok()) session.Add("error", ErrorJson(ended));
  session.Flush();
  if (!session.json && !ended.ok()) PrintError(ended);
  std::cout.flush();
  if (!std::cout && !ReaderHasLeft()) {
    std::cerr << "hexad: cannot write to standard output: the output is incomplete\n";
    return static_cast<int>(ExitCode::kFailed);
  }
  return static_cast<int>(process::ExitCodeOf(ended));
}

void SayInterrupted(bool json) {
  constexpr int kPatienceMillis = 100;
  const absl::Status ended = AsInterrupted(absl::OkStatus());
  const std::string text = json ? nlohmann::ordered_json({{"error", ErrorJson(ended)}}).dump(2)
                                : absl::StrCat("hexad: ", ended.message());
  pollfd reader{json ? STDOUT_FILENO : STDERR_FILENO, POLLOUT, 0};
  if (poll(&reader, 1, kPatienceMillis) != 1) return;
  const ssize_t said = write(reader.fd, (text + "\n").data(), text.size() + 1);
  static_cast<void>(said);  // nobody is left who could be told
}

absl::Status AsInterrupted(const absl::Status& ended) {
  if (absl::IsCancelled(ended)) return absl::CancelledError(process::ProblemOf(ended).what);
  const absl::MutexLock lock(&interrupt_mutex);
  return absl::CancelledError(interrupt_message.value_or("interrupted"));
}

InterruptMessage::InterruptMessage(std::string text) {
  const absl::MutexLock lock(&interrupt_mutex);
  interrupt_message = std::move(text);
}

InterruptMessage::~InterruptMessage() {
  const absl::MutexLock lock(&interrupt_mutex);
  interrupt_message.reset();
}

}  // namespace hexad::cli
