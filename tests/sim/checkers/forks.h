// Part of I9: garbage collection past a fork changes nothing that the clone inherits.
//
//   - A member that stores a live clone builds each page at the fork exactly as the reference does,
//     from its disk alone. A harmed disk may fail the read instead.
//   - A write quorum lets R pass a live clone's fork only after all members have stored the clone.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "tests/sim/checker.h"
#include "tests/sim/full_histories.h"
#include "tests/sim/reference.h"

namespace hexad::sim {

class ForksChecker : public Checker {
 public:
  // Returns nullptr for a clone that is not live.
  using ReferenceOf = std::function<const ReferenceVolume*(TimelineId)>;

  explicit ForksChecker(ReferenceOf reference_of) : reference_of_(std::move(reference_of)) {}
  std::string name() const override { return "I9 clone"; }
  void See(const Event& event) override;
  void Look(const WorldView& world) override;

 private:
  struct Fork {
    TimelineId parent;
    Lsn at;
    std::vector<quorum::Membership> pgs;
    std::set<NodeIndex> passed_by = {};  // disks that raised R above it while they had the clone
  };

  void OnMeta(NodeIndex disk, std::string_view key, std::string_view value);
  void ExpectInherited(const WorldView& world, NodeIndex disk,
                       const storage_node::SegmentDescription& clone);

  const ReferenceOf reference_of_;
  FullHistories histories_;
  std::map<TimelineId, Fork> forks_;
  std::map<std::pair<TimelineId, PgId>, std::set<NodeIndex>> ever_stored_;
  std::map<std::pair<NodeIndex, TimelineId>, Lsn> retained_;
  // The ancestors' floors and sizes when a copy was last read.
  std::map<std::tuple<NodeIndex, PgId, TimelineId>, uint64_t> checked_;
};

}  // namespace hexad::sim
