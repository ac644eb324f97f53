// How a command ends: what it held back goes to stdout, an error to stderr, or with --json both as
// one object to stdout; and its exit code.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "cli/session.h"

namespace hexad::cli {

// Prints what Session::Print holds and how the command ended. Returns the exit code.
int Report(const Session& session, const absl::Status& ended);

// The first line of a CANCELLED status, or "interrupted" for whatever else failed on the way out.
absl::Status AsInterrupted(const absl::Status& ended);

// The same from a thread that ends the process while the command may be printing: it takes no lock
// of a stream, and gives up on a reader that does not read.
void SayInterrupted(bool json);

// While it lives, `text` replaces "interrupted", for a command that cannot stop in time to explain.
class InterruptMessage {
 public:
  explicit InterruptMessage(std::string text);
  ~InterruptMessage();
  InterruptMessage(const InterruptMessage&) = delete;
  InterruptMessage& operator=(const InterruptMessage&) = delete;
};

}  // namespace hexad::cli
