// What the candidate of a clone does beyond any other: it obeys the host's bundle, has a password of
// its own, and exits when its manager can stand in. Not thread-safe.
//
// It swaps listening sockets with the manager through that one's Unix socket. Its message is
// "VOLUME GENERATION", with the generation that is paused, or 0 when the candidate starts.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "control/server_register.h"
#include "process/wait.h"
#include "servers/hosts/candidate_options.h"
#include "servers/listeners.h"
#include "servers/settings/clone_policy.h"

namespace hexad::servers {

// In the manager's state directory.
inline constexpr char kManagerSocket[] = "manager.socket";
inline std::string CloneDirectory(const std::string& state_dir, const std::string& volume) {
  return state_dir + "/volumes/" + volume;
}

// For any other candidate: marks `spec` as stopped while this host's clone manager runs it.
absl::Status LeaveToCloneManager(const CandidateOptions& options, control::ServerSpec& spec);

class CloneLink {
 public:
  // REQUIRES: the state directory is a CloneDirectory.
  static absl::StatusOr<CloneLink> Open(const CandidateOptions& options);

  std::string secrets_dir() const { return options_.state_dir + "/secrets"; }
  // Call it at every step. Marks `spec` as stopped if this candidate must not run it.
  absl::Status Admit(control::ServerSpec& spec, bool has_mount);
  absl::Status TakeListeners(Listeners& listeners) const;
  // Returns the listeners to the manager.
  absl::Status Pause(uint64_t generation, Listeners& listeners);
  bool is_finished() const { return is_finished_; }

 private:
  explicit CloneLink(CandidateOptions options) : options_(std::move(options)) {}
  absl::Status Reload();
  absl::Status Swap(uint64_t generation, Listeners& listeners) const;

  CandidateOptions options_;
  ClonePolicy policy_;
  std::string group_;      // shards share a password
  uint64_t clone_id_ = 0;  // the first that it saw; a new volume of the name gets a new candidate
  absl::Status reloaded_;
  process::Millis reload_at_{};
  process::Millis needed_at_{};
  bool is_finished_ = false;
};

}  // namespace hexad::servers
