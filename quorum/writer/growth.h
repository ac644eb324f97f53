// Decides when and where a writer adds its next PG.
//
//   [idle] --a PG is needed--> [listing] --NodesListed--> [placed] --added, or timeout--> [idle]
//
// The host supplies the cluster file's nodes and the operator's commands. The writer's own connections
// show which nodes run, and with which disks, so a hung node does not delay the placement.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <variant>

#include "absl/status/status.h"
#include "quorum/base/instant.h"
#include "quorum/writer/volume_writer.h"

namespace hexad::quorum {

// An effect. The host must respond with NodesListed, once.
struct NodesWanted {};

struct NodesListed {
  struct Node {
    AzId az;
    bool drained = false;
    Incarnation replaced = {};  // not 0: this disk of the node is being replaced
  };
  std::map<NodeId, Node> nodes;
};

class Growth {
 public:
  // PGs that are added in quick succession share one list.
  static constexpr Duration kListLifetime = Duration::Millis(200);
  // The chosen nodes may never return. After this time, the PG is placed again.
  static constexpr Duration kTimeout = Duration::Seconds(2);

  void Want(size_t pgs) { target_ = std::max(target_, pgs); }
  void Listed(NodesListed listed, Instant now);
  // The placed PG was added, its deadline has passed, or its epoch has ended.
  void EndAttempt() { deadline_ = Instant::Never(); }
  Instant deadline() const { return deadline_; }

  // What to do now: nothing, one of two requests, or report why no placement exists.
  using Action = std::variant<std::monostate, NodesWanted, Grow, absl::Status>;
  Action Next(const Manifest& manifest, const std::map<NodeId, Incarnation>& connected,
              Instant now);

 private:
  size_t target_ = 0;
  bool listing_ = false;
  NodesListed listed_;
  std::optional<Instant> listed_at_;
  Instant deadline_ = Instant::Never();  // set while a PG is placed
};

}  // namespace hexad::quorum
