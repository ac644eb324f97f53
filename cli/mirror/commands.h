// hexad mirror start|stop|switch|promote (docs/guides/mirrors.md). Each can be interrupted, and run again.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "cli/session.h"

namespace hexad::cli {

struct MirrorArguments {
  std::string volume;
  std::string from;     // a cluster directory or cluster file; empty: the registered source
  std::string tls_dir;  // for `from`
  std::string timeout = "1m";
  std::optional<int> port;
  bool no_wait = false;
  bool no_server = false;
  bool force = false;
};

void AddMirror(CLI::App& app, Session& session);

absl::Status RunMirrorStart(const Session& session, const MirrorArguments& arguments);
absl::Status RunMirrorStop(const Session& session, const MirrorArguments& arguments);
absl::Status RunMirrorSwitch(const Session& session, const MirrorArguments& arguments);
absl::Status RunMirrorPromote(const Session& session, const MirrorArguments& arguments);

}  // namespace hexad::cli
