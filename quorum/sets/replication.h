// Who may write a volume, and which of its states may be read (docs/internals/replication.md).
//
// It is part of the manifest, so only the volume's current writer changes it, and every volume
// recovery sees the last change that reached a write quorum.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "quorum/base/bytes.h"
#include "quorum/base/types.h"

namespace hexad::quorum {

// How far a consumer has read a volume's log.
struct LogPosition {
  TimelineId timeline;
  Lsn lsn;          // the commit whose state the consumer has; None(): the empty volume
  CommitTime time;  // of that commit; it tells two copies of a cluster apart
  Lsn read_to;      // the log up to here is consumed; above `lsn` after a backtrack

  bool HasStateOf(const LogPosition& other) const {
    return timeline == other.timeline && lsn == other.lsn && time == other.time;
  }
  friend bool operator==(const LogPosition&, const LogPosition&) = default;
};

enum class VolumeRole : uint8_t {
  kPrimary = 0,    // clients write it
  kMirror = 1,     // a replayer writes it, from a primary's log
  kDemoted = 2,    // nobody writes it; its last commits may exist nowhere else
  kRestoring = 3,  // a replayer writes it, from an archive; it cannot be read
};
const char* NameOf(VolumeRole role);  // "primary", "mirror", "demoted", "restoring"

struct ReplicationState {
  VolumeRole role = VolumeRole::kPrimary;
  uint64_t term = 0;     // raised by each switch and promotion
  TimelineId family;     // shared by a primary and its mirrors; 0: this volume's own timeline
  TimelineId successor;  // the mirror that a switch hands over to; 0: none
  // The commits in this range are complete states, and may be read or forked. A replayer's other
  // commits can hold part of a source commit or of an image. None(): there is no complete state.
  Lsn complete_from;
  Lsn complete_to = Lsn::Max();
  std::optional<LogPosition> source = std::nullopt;  // whose pages `complete_to` has
  bool copying = false;  // the commits above `complete_to` are an unfinished image

  // Of a new volume that a replayer will write.
  static ReplicationState Empty(VolumeRole role);

  bool is_primary() const { return role == VolumeRole::kPrimary; }
  // Never replicated.
  bool is_default() const { return *this == ReplicationState(); }
  bool is_readable() const { return role != VolumeRole::kRestoring && !complete_to.IsNone(); }
  // R must not pass the last complete state, because a promotion returns to it.
  Lsn RetentionLimit() const { return complete_to.IsNone() ? Lsn::Max() : complete_to; }
  // The state of a copy that `hexad recover` has cut at `fork`.
  ReplicationState CutAt(Lsn fork) const;
  absl::Status Check() const;

  friend bool operator==(const ReplicationState&, const ReplicationState&) = default;
};

// What a writer expects of the volume that it opens. The default is a client's.
struct RoleClaim {
  VolumeRole role = VolumeRole::kPrimary;
  std::optional<uint64_t> term = std::nullopt;  // nothing: any

  static RoleClaim Of(const ReplicationState& state) { return {state.role, state.term}; }
};

// Marks the refusals of the next two functions, which are FAILED_PRECONDITION.
inline constexpr char kVolumeRolePayload[] = "hexad/volume-role";
absl::Status CheckWriter(const ReplicationState& state, const RoleClaim& claim,
                         const std::string& volume);
absl::Status CheckReadable(const ReplicationState& state, const std::string& volume);
// OUT_OF_RANGE unless the commit is a complete state.
absl::Status CheckComplete(const ReplicationState& state, Lsn commit, const std::string& volume);

// The same bytes are stored and sent (docs/reference/formats.md).
void AppendPosition(std::string& out, const LogPosition& position);
LogPosition ReadPosition(ByteReader& in);
std::string EncodeReplication(const ReplicationState& state);  // the default is empty
absl::StatusOr<ReplicationState> DecodeReplication(std::string_view bytes);

}  // namespace hexad::quorum
