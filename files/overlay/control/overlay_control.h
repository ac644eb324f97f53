// The control socket of `hexad-mount --overlay DIR`, at DIR/control (docs/internals/replication.md).
//
// A connection carries one request line and one response line:
//
//   status | check | hold | move BASE_LSN MESSAGE_LSN
//   ok NAME=NUMBER... | error CODE TEXT
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "files/overlay/core/base_mover.h"
#include "quorum/base/instant.h"

namespace hexad::compute::overlay {

inline constexpr char kControlSocket[] = "control";

struct OverlayStatus {
  Lsn base_lsn;
  Duration base_age;
  uint64_t local_bytes = 0;
  uint64_t moves = 0;
  // Both are final: the replica needs a new overlay.
  bool hold_lost = false;    // a read has found that the base's versions are gone
  bool backtracked = false;  // since the first base, as of the last Check or Move
  std::optional<Candidate> candidate;
};

// Thread-safe; every call blocks, on a connection of its own. UNAVAILABLE: the mount is not serving,
// or has no read quorum. DEADLINE_EXCEEDED: the mount may still complete the request.
class OverlayClient {
 public:
  // The path may be of any length.
  explicit OverlayClient(std::string directory) : directory_(std::move(directory)) {}

  // From memory, also during a move.
  absl::StatusOr<OverlayStatus> Status(Duration timeout) const;
  // Polls a read quorum after the call has begun, and updates `backtracked`.
  absl::StatusOr<OverlayStatus> Check(Duration timeout) const;
  // Holds a new snapshot in place of the last candidate. On success `candidate` is set.
  absl::StatusOr<OverlayStatus> Hold(Duration timeout) const;
  // Makes the candidate the base. This reads a page for each block that it frees.
  // FAILED_PRECONDITION: `base` is not the candidate, or the volume was backtracked.
  // REQUIRES: `message` was inserted after Hold returned, and the standby has replayed it.
  absl::StatusOr<OverlayStatus> Move(Lsn base, WalLsn message, Duration timeout) const;

 private:
  absl::StatusOr<OverlayStatus> Call(const std::string& request, Duration timeout) const;

  std::string directory_;
};

// For the server.
struct ControlRequest {
  enum class Kind : uint8_t { kStatus, kCheck, kHold, kMove };
  Kind kind = Kind::kStatus;
  Lsn base;
  WalLsn message;
};
absl::StatusOr<ControlRequest> ParseRequest(std::string_view line);
std::string FormatResponse(const absl::StatusOr<OverlayStatus>& response);
absl::StatusOr<OverlayStatus> ParseResponse(std::string_view line);

// Returns a listening socket. REQUIRES: the directory has no control socket.
absl::StatusOr<int> ListenForControl(const std::string& directory);
// Without the newline. Lines over 4 KiB are refused.
absl::StatusOr<std::string> ReceiveLine(int socket, Duration timeout);
absl::Status SendLine(int socket, std::string line);

}  // namespace hexad::compute::overlay
