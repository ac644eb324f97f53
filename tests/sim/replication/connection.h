// An actor's streams to the nodes of one cluster, and a timer: what a core needs from its host.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <type_traits>
#include <variant>

#include "compute/core/volume_core.h"
#include "compute/engine.h"
#include "compute/follow/core/follower.h"
#include "tests/sim/fabric.h"
#include "tests/sim/replication/actor.h"

namespace hexad::sim {

// What the actors share of one cluster. Names are a map instead of registers.
struct SimCluster {
  Fabric* fabric = nullptr;
  std::vector<quorum::RosterNode> roster;
  std::map<std::string, compute::VolumeEntry> names;
  compute::VolumeCoreOptions core;  // the sizes and times of volumes
  Fabric::Tell tell;                // gets the events of writers, as OfClone, and of disks
  // The fabric serves one connection per endpoint. These are free.
  std::deque<Endpoint> near;
  std::deque<Endpoint> far;  // in the other region
  Duration distance;
  int partitions = 0;  // that cut off the other region now

  bool only_announced() const { return core.freshness == backtrack::Freshness::kAnnounced; }
};

// Where an actor reaches a cluster from.
struct Access {
  Actor& actor;
  SimCluster& cluster;
  bool is_far = false;
};

class Connection : public StreamOwner {
 public:
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  ~Connection() override { Hangup(); }

 protected:
  explicit Connection(const Access& access) : access_(access) {}

  // A tick, or news of a node.
  virtual void Take(const follow::FollowerInput& input) = 0;
  // The same as another core's input.
  template <class Input, class Tick>
  static Input As(const follow::FollowerInput& input) {
    return std::visit(
        [](const auto& each) -> Input {
          if constexpr (std::is_same_v<decltype(each), const follow::FollowerTick&>) {
            return Tick();
          } else {
            return each;
          }
        },
        input);
  }

  void Dial();
  // No input and no callback comes after it.
  void Hangup();
  void Send(const quorum::Send& send);
  void Read(const NodeId& node, const quorum::ReadPage& read, Fabric::PageDone done);
  void TickAt(Instant deadline);
  void At(Instant when, Task task);

  Actor& actor() const { return access_.actor; }
  SimCluster& cluster() const { return access_.cluster; }
  Instant Now() const { return actor().process().now(); }

 private:
  void OnUp(NodeIndex node, Incarnation incarnation) override;
  void OnDown(NodeIndex node) override;
  void OnAnswer(NodeIndex node, quorum::SegmentAnswer answer) override;
  Fabric& fabric() const { return *cluster().fabric; }
  std::deque<Endpoint>& free_endpoints() const {
    return access_.is_far ? cluster().far : cluster().near;
  }

  const Access access_;
  std::shared_ptr<const Endpoint> endpoint_;  // callbacks hold it weakly
  Instant tick_at_ = Instant::Never();
};

}  // namespace hexad::sim
