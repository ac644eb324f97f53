// Warns if a command leaves a server open to more clients than before.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/session.h"
#include "control/server_register.h"

namespace hexad::cli {

class AccessWatch {
 public:
  // Before the command. `launcher` outlives it. It has no effect on a volume without a server.
  AccessWatch(const launcher::Launcher& launcher, std::string volume);

  // After the command has printed its result. With --json, these add `warnings` to that.
  void Report(const Session& session) const { Report(session, {}); }
  void ReportBacktrack(const Session& session) const;
  void ReportReset(const Session& session) const;

 private:
  // `notes` are printed as ordinary output.
  void Report(const Session& session, std::vector<std::string> notes) const;

  const launcher::Launcher& launcher_;
  std::string volume_;
  std::optional<control::ServerSpec> before_;
  bool needed_password_ = false;  // false if that is unknown
};

}  // namespace hexad::cli
