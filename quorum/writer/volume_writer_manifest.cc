// VolumeWriter: changes of the manifest. Growth and retention go one at a time; a membership is
// adopted when it is heard of.
#include <algorithm>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "quorum/writer/pg_lane.h"
#include "quorum/writer/volume_writer.h"

namespace hexad::quorum {
namespace {

// Tells a lane of the connections that its new members have.
template <class Connections>
void ConnectNewMembers(PgLane& lane, const Connections& connections, LaneTurn& turn) {
  for (size_t i = 0; i < lane.members().size(); ++i) {
    const auto known = connections.find(lane.members()[i].node);
    if (lane.members()[i].up || known == connections.end() || !known->second.up) continue;
    lane.NodeUp(static_cast<int>(i), known->second.incarnation, turn);
  }
}

}  // namespace

// The segments keep the membership; the stored manifest gets it with its next change.
void VolumeWriter::Adopt(size_t lane, const Membership& membership, LaneTurn& turn) {
  if (change_) change_->next.pgs[lane] = membership;
  if (lane < start_.manifest.pgs.size()) {  // a PG that is being added is told with Grown
    start_.manifest.pgs[lane] = membership;
    turn.out.emplace_back(MembershipChanged{membership});
    space_.Recompute(start_.manifest.pgs);
  }
  if (lanes_[lane]->Adopt(membership, turn)) PgclMoved(lane, turn);
  ConnectNewMembers(*lanes_[lane], connections_, turn);
  Settle(lane, turn);
  Outran(lane, highest_promised_, turn.out);  // the new rule may need members that are fenced
  if (fenced_) return;
  if (lane == 0) retained_ = std::max(retained_, lanes_[0]->members().RetainedAtWriteQuorum());
  if (change_) ContinueChange(turn.now, turn.out);
}

void VolumeWriter::On(const Grow& grow, Instant now, Effects& out) {
  if (fenced_) return;
  if (!change_.has_value() || !change_->grows) {
    wanted_pg_ = grow.membership;
    return StartChange(now, out);
  }
  Membership& pending = change_->next.pgs.back();
  if (change_->writing || pending.pg == grow.membership.pg) return;
  // No manifest lists the pending PG, and it has no records.
  INVARIANT(lanes_.size() == start_.manifest.pgs.size() + 1 && lane_in_flight_.back() == 0);
  lane_of_.erase(pending.pg);
  lanes_.pop_back();
  lane_in_flight_.pop_back();
  run_of_.pop_back();
  is_untold_.pop_back();
  std::erase(untold_, lanes_.size());
  pending = grow.membership;
  StartGrowth(pending, now, out);
}

void VolumeWriter::On(const Retain& retain, Instant now, Effects& out) {
  if (fenced_) return;
  wanted_retain_.from = std::max(wanted_retain_.from, std::min(retain.from, vdl()));
  if (retain.retention.has_value()) wanted_retain_.retention = retain.retention;
  if (retain.marks.has_value()) wanted_retain_.marks = retain.marks;
  if (retain.replication.has_value()) wanted_retain_.replication = retain.replication;
  StartChange(now, out);
}

void VolumeWriter::StartChange(Instant now, Effects& out) {
  if (change_.has_value()) return;
  Change change{start_.manifest};
  if (wanted_pg_.has_value()) {
    change.grows = true;
    change.next.pgs.push_back(*wanted_pg_);
  }
  change.next.retained_from = std::max(change.next.retained_from, wanted_retain_.from);
  change.next.retention = wanted_retain_.retention.value_or(change.next.retention);
  if (wanted_retain_.marks.has_value()) change.next.marks = *wanted_retain_.marks;
  change.next.replication = wanted_retain_.replication.value_or(change.next.replication);
  if (change.next == start_.manifest) return;
  change.next.geometry_epoch = GeometryEpoch(start_.manifest.geometry_epoch.value() + 1);
  INVARIANT(change.next.Check().ok());
  change_ = std::move(change);
  wanted_retain_ = Retain{};
  if (wanted_pg_.has_value()) {
    StartGrowth(*std::exchange(wanted_pg_, std::nullopt), now, out);
  } else {
    ContinueChange(now, out);
  }
}

void VolumeWriter::StartGrowth(const Membership& membership, Instant now, Effects& out) {
  const size_t index = lanes_.size();
  AddLane(membership, WithoutRecords(start_.pg_paths[0]), /*create=*/true);
  LaneTurn turn = Turn(now, out);
  ConnectNewMembers(*lanes_[index], connections_, turn);
  Settle(index, turn);
}

void VolumeWriter::ContinueChange(Instant now, Effects& out) {
  const size_t index = start_.manifest.pgs.size();
  LaneTurn turn = Turn(now, out);
  if (!change_->writing) {
    if (change_->grows && !lanes_[index]->members().BegunAtWriteQuorum()) return;
    change_->writing = true;
    lanes_[0]->WriteManifest(change_->next, turn);
    Settle(0, turn);
    return;
  }
  if (!lanes_[0]->members().ManifestAtWriteQuorum(change_->next.geometry_epoch)) return;
  const Change done = *std::exchange(change_, std::nullopt);
  // A clone's fork holds R at the segments that know of it.
  const Lsn before = start_.manifest.retained_from;
  start_.manifest = done.next;
  start_.manifest.retained_from = std::clamp(retained_, before, done.next.retained_from);
  if (done.grows) {
    SOMETIMES(volume_grows);
    space_.Recompute(start_.manifest.pgs);
    out.emplace_back(Grown{start_.manifest});
    lanes_[index]->Use();
    Settle(index, turn);
  } else {
    out.emplace_back(Retained{start_.manifest});
  }
  StartChange(now, out);
}

}  // namespace hexad::quorum
