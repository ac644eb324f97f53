// Decides when a standby compute takes over, and when a replaced writer steps down.
//
//              the writer is unreachable or unhealthy, and its segments get no heartbeats
//   [standby] --------------------------------------------------------------------------> [writer]
//       ^-----------------------------------------------------------------------------------/
//              a peer writes to one of its volumes in a higher epoch
//
// Reports from peers are only hints. A takeover is an automatic volume recovery, which refuses to
// fence a live writer. Epochs then fence the old writer's commits, and its lease ends its reads. So
// computes that cannot reach each other are safe too. The standby with the lowest id goes first.
//
// At most one request is outstanding. After each Step the driver either executes the request and
// passes in its result, or passes in a Tick at NextDeadline().
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "compute/failover/core/roles.h"
#include "quorum/base/core.h"

namespace hexad::compute {

class Failover {
 public:
  struct Options {
    std::string id;
    std::vector<std::string> volumes;  // taken over if no writer has listed any
    bool standby = true;
  };

  // Each request is followed by its result.

  // A long poll, which returns early if the peer dies or its role differs from `changes`.
  struct WatchWriter {
    std::string id;
    uint64_t changes = 0;
  };
  struct WriterWatched {
    std::optional<PeerRole> role;  // empty if it is unreachable
  };
  struct AskPeers {};
  struct PeersAsked {
    PeerRoles roles;  // of those that responded
  };
  struct CheckVolume {
    ServedVolume volume;
  };
  struct VolumeChecked {
    absl::Status status;  // NOT_FOUND if it was dropped, FAILED_PRECONDITION if it holds files
  };
  // Open the first volume automatically, and the others only if that succeeds.
  struct TakeOver {
    std::vector<ServedVolume> volumes;
  };
  struct TakeoverEnded {
    absl::Status status;
  };
  struct SampleVolumes {};
  struct Progress {
    uint64_t received = 0;  // any counter of responses from storage
    Lsn vdl = {};
    Lsn last_issued = {};
  };
  struct VolumesSampled {
    std::vector<ServedVolume> volumes;
    std::optional<Progress> progress;  // of the first volume that accepts writes
  };
  // Close all volumes and sessions.
  struct StepDown {
    std::string successor;
  };
  struct SteppedDown {};
  struct Tick {};

  using Request =
      std::variant<AskPeers, WatchWriter, CheckVolume, TakeOver, SampleVolumes, StepDown>;
  using Input = std::variant<Tick, WriterWatched, PeersAsked, VolumeChecked, TakeoverEnded,
                             VolumesSampled, SteppedDown>;
  struct Effects {
    std::optional<Request> request;
    std::vector<std::string> log;
  };

  // What this compute reports to its peers.
  struct Report {
    Instant healthy_until;  // as a writer
    bool reaches_nodes = true;
    bool taking_over = false;
    std::vector<ServedVolume> followed;  // as a standby: the writer's volumes, sorted by name
  };

  explicit Failover(Options options);

  void Step(const Input& input, Instant now, Effects& out);
  Instant NextDeadline() const { return state_ == State::kIdle ? wake_at_ : Instant::Never(); }
  void CheckInvariants() const;

  bool is_standby() const { return standby_; }
  const Report& report() const { return report_; }

 private:
  enum class State : uint8_t {
    kIdle,
    kWatching,
    kAsking,
    kChecking,
    kTakingOver,
    kSampling,
    kSteppingDown
  };

  void On(const Tick&);
  void On(const WriterWatched& watched);
  void On(const PeersAsked& asked);
  void On(const VolumeChecked& checked);
  void On(const TakeoverEnded& ended);
  void On(const VolumesSampled& sampled);
  void On(const SteppedDown&);

  void Follow(const std::string& id, const PeerRole& role);
  void StepDownIfReplaced(const PeerRoles& roles);
  void CheckNextVolume();
  void TakeOverFrom(size_t first);
  void BackOff();
  void Issue(State state, Request request);
  void Sleep(Duration duration);
  void LogOnce(const std::string& line);

  Options options_;
  bool standby_;
  State state_ = State::kIdle;
  Instant wake_at_;
  Report report_;
  std::string last_logged_;
  Instant now_;
  Effects* out_ = nullptr;  // during Step

  // As a standby.
  std::string writer_;  // the last one that it followed
  bool writer_responds_ = false;
  uint64_t writer_changes_ = 0;
  std::optional<Instant> unhealthy_since_;  // the writer, while this standby reaches the nodes
  std::vector<ServedVolume> inherited_;     // in the order in which they are tried
  std::set<std::string> failed_;            // of those, the ones that failed to open
  bool yields_ = false;                     // to another standby, in this round
  size_t cursor_ = 0;                       // in inherited_: the volume being checked or opened
  std::optional<size_t> found_;             // in inherited_: the result of the first pass
  Instant takeover_began_;
  Duration backoff_;

  // As the writer.
  std::vector<ServedVolume> own_;
  Progress progress_;
  Instant received_at_;
  Instant durable_at_;  // when the VDL last advanced, or no commit waited for it
};

static_assert(Core<Failover>);

}  // namespace hexad::compute
