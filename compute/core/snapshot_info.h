// A snapshot is a clone that nobody writes to, under a volume name that users never type
// (docs/internals/forks.md, "Snapshots"). So repairs, rebuilds and drops need not know of snapshots.
//
// A list of kept points in the manifest would save a timeline each, but the sweep, the scrub and
// rebuilds would all have to learn about it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "quorum/base/strong.h"
#include "quorum/base/types.h"

namespace hexad::compute {

// Tells a volume from the earlier and later ones of its name. A reset, a move or a recovery gives the
// name another timeline, and keeps the id. 0: unknown.
using VolumeId = Strong<struct VolumeIdTag, uint64_t>;

enum class SnapshotKind : uint8_t {
  kNamed = 0,
  kAutomatic = 1,
  kUndo = 2,     // the last state before the name moved to another timeline
  kDropped = 3,  // the last state of a dropped volume
};
const char* NameOf(SnapshotKind kind);  // "named", "automatic", "undo", "dropped"

// Why an automatic snapshot is kept although its age does not call for it.
enum class Burst : uint8_t {
  kNone = 0,
  kOverLimit = 1,  // more log followed it than the volume retains
  kSudden = 2,     // much more log followed it than preceded it
};

// Times are Unix times.
struct SnapshotInfo {
  SnapshotKind kind = SnapshotKind::kNamed;
  std::string name = {};    // unique within `volume_id`
  VolumeId volume_id = {};  // its owner
  std::string volume = {};  // the owner's name
  int64_t time_ms = 0;      // it has the state of this moment
  int64_t expires_ms = 0;   // 0: never
  // The commit that it ends with. Cluster::Clone sets these.
  TimelineId timeline = {};
  Lsn lsn = {};
  int64_t commit_us = 0;

  // Of an automatic one. `sequence` orders those of a volume, whatever the clock did.
  uint64_t sequence = 0;
  uint64_t log_bytes = 0;         // that the volume had written in all
  uint64_t recent_log_bytes = 0;  // since the one before
  Burst burst = Burst::kNone;

  // Of a dropped volume.
  std::string group = {};   // of shards, which were all dropped at `time_ms`
  std::string server = {};  // its ServerValue, without options

  bool operator==(const SnapshotInfo&) const = default;
};

// The volume name under which a snapshot is registered. It is stored, so it must never change.
std::string SnapshotVolumeName(VolumeId owner, std::string_view name);
bool IsSnapshotVolumeName(std::string_view volume);
// "auto-20270108-114000" or "undo-20270108-114007-250", in UTC. REQUIRES: `kind` is not kNamed.
std::string GeneratedSnapshotName(SnapshotKind kind, int64_t time_ms);

}  // namespace hexad::compute
