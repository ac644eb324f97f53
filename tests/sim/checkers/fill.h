// I6: a joining disk is silent until it holds its target (docs/internals/repair.md, "Why nothing is lost").
//
//   - While it fills it gives refusals alone.
//   - It becomes whole only under a membership in which both sets count, and when a read quorum of
//     each set without it has installed that. It holds what such a quorum held then: each timeline
//     that lives, with its promise and its begun epoch.
//   - It holds the volume's log up to the VDL that was told before anybody had that membership.
//   - Its pages are those of the reference, at its newest read point and at its oldest one, and its
//     chain index finds the volume's records. A core of the checker's own reads a copy of the disk.
//
// The last point also holds for a member whenever a rebuild has replaced pages or added a timeline.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "tests/sim/checker.h"
#include "tests/sim/checkers/disk_model.h"
#include "tests/sim/reference.h"

namespace hexad::sim {

class FillChecker : public Checker {
 public:
  // nullptr: the timeline does not live.
  using ReferenceOf = std::function<const ReferenceVolume*(TimelineId)>;

  FillChecker(std::shared_ptr<const DiskModel> disks, ReferenceOf reference_of)
      : disks_(std::move(disks)), reference_of_(std::move(reference_of)) {}
  std::string name() const override { return "I6 fill"; }
  void See(const Event& event) override;
  void Look(const WorldView& world) override;

 private:
  using Place = std::pair<NodeIndex, PgId>;
  struct Epochs {
    EpochId promised;
    EpochId begun;
  };
  using Held = std::map<TimelineId, Epochs>;
  class Copy;

  void OnMeta(NodeIndex node, std::string_view key, std::string_view value);
  void ExpectSilent(const Event& event);
  void OnWhole(NodeIndex node, PgId pg);
  void ExpectTarget(NodeIndex node, const quorum::Membership& now, MembershipEpoch dual);
  void ExpectPages(Copy& copy, const storage_node::SegmentDescription& segment);
  void ExpectChain(Copy& copy, const storage_node::SegmentDescription& segment, Lsn at);

  const std::shared_ptr<const DiskModel> disks_;
  const ReferenceOf reference_of_;
  FullHistories histories_;
  std::map<Place, Held> held_;
  std::map<Place, std::map<MembershipEpoch, Held>> held_at_;  // as it installed each membership
  Lsn vdl_;                                                   // the highest that was told
  std::map<std::pair<PgId, MembershipEpoch>, Lsn> vdl_before_;
  std::set<Place> unread_;  // whole since the last look
  std::set<NodeIndex> restored_;
};

}  // namespace hexad::sim
