// A segment's side of a change of membership (docs/internals/repair.md): installing one, and what follows from
// it for this disk.
//
//   the new membership lists this disk   then
//   as a member                          it goes on
//   as joining, in a change that is new  it forgets what it has, and fills
//   not at all                           it answers nobody; told to let go, it forgets all but the
//                                        membership
#pragma once

#include <deque>
#include <memory>
#include <optional>

#include "quorum/node_messages.h"
#include "storage-node/core/fill.h"
#include "storage-node/core/rebuild/copy_reports.h"
#include "storage-node/core/segment_clones.h"
#include "storage-node/core/segment_outlet.h"
#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

class SegmentMembership {
 public:
  SegmentMembership(SegmentTimelines& timelines, SegmentClones& clones)
      : timelines_(timelines), clones_(clones) {}

  // The disk holds this record: at loading, or for a new segment.
  void StartFill(FillRecord record);

  // Writes the membership, unless it is no news, or no membership of this PG, or another one is being
  // written. Whoever told of it finds out by asking again. With `fill_from` (InstallMembership) the
  // segment forgets what it holds, and is filled.
  void Install(const quorum::Membership& membership, SegmentOutlet& out, uint32_t fill_from = 0);
  bool is_installing() const { return installing_; }
  // The membership of this epoch is in force.
  void LetGo(MembershipEpoch epoch);

  // Requests of streams wait while a membership is written. So nothing is answered under the old one
  // after the new one came, and nothing under the new one before it is durable.
  struct Deferred {
    ConnId conn;
    quorum::SegmentRequest request;
    Instant came;
  };
  void Defer(Deferred request) { deferred_.push_back(std::move(request)); }
  // The oldest one, once no membership is being written.
  std::optional<Deferred> TakeDeferred();

  // Is there something that Advance() has to do, now or later?
  bool has_work() const { return fill_ != nullptr || letting_go_; }
  void Advance(FillTurn& turn);
  Fill* fill() { return fill_.get(); }  // nullptr: whole, or out
  const Fill* fill() const { return fill_.get(); }

  quorum::SegmentReport Report(Instant now) const;

 private:
  // Does this disk have to start from nothing under that membership?
  bool JoinsAnew(const quorum::Membership& next) const;
  void Installed(quorum::Membership membership, std::optional<FillRecord> fill);
  void GiveDataUp(FillTurn& turn);

  SegmentTimelines& timelines_;
  SegmentClones& clones_;
  bool installing_ = false;
  std::deque<Deferred> deferred_;
  std::unique_ptr<Fill> fill_;
  bool letting_go_ = false;
  bool erasing_ = false;  // the batch that lets go is on its way
  mutable CopyReporter reporter_;
};

}  // namespace hexad::storage_node
