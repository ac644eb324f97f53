#include "proto/repair_codec.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/copy_codec.h"
#include "proto/node_codec.h"
#include "proto/parts_codec.h"
#include "quorum/log/record.h"

namespace hexad::proto {
namespace {

// Longer than any process runs, and short enough for sums.
Duration MillisFromWire(uint64_t millis) {
  constexpr uint64_t kLongest = uint64_t{1} << 40;
  return Duration::Millis(static_cast<int64_t>(std::min(millis, kLongest)));
}

template <class Wire>
void ShapeToWire(const quorum::PgShape& shape, Wire* out) {
  out->set_page_size(shape.page_size);
  out->set_first_page(shape.first_page.value());
  out->set_page_count(shape.page_count);
}

template <class Wire>
absl::StatusOr<quorum::PgShape> ShapeFromWire(const Wire& wire) {
  const uint64_t end = uint64_t{wire.first_page()} + wire.page_count();
  if (!quorum::IsValidPageSize(wire.page_size()) || wire.page_count() == 0 ||
      end > uint64_t{UINT32_MAX} + 1) {
    return absl::InvalidArgumentError(absl::StrCat("a PG of ", wire.page_count(), " pages of ",
                                                   wire.page_size(), " bytes from page ",
                                                   wire.first_page()));
  }
  return quorum::PgShape{wire.page_size(), PageNo(wire.first_page()), wire.page_count()};
}

void ProgressToWire(const quorum::FillProgress& fill, v1::FillProgress* out) {
  out->set_pages(fill.pages);
  out->set_pages_left(fill.pages_left);
  out->set_bytes(fill.bytes);
  out->set_running_ms(static_cast<uint64_t>(fill.running.millis()));
  out->set_caught_up(fill.caught_up);
  out->set_trouble(fill.trouble);
}

quorum::FillProgress ProgressFromWire(const v1::FillProgress& fill) {
  return {fill.pages(),     std::min(fill.pages_left(), fill.pages()),
          fill.bytes(),     MillisFromWire(fill.running_ms()),
          fill.caught_up(), fill.trouble()};
}

void SegmentToWire(const quorum::SegmentReport& segment, v1::PgReport* out) {
  out->set_membership(EncodeMembership(segment.membership));
  ShapeToWire(segment.shape, out);
  out->set_timelines(segment.timelines);
  out->set_bytes(segment.bytes);
  if (segment.fill.has_value()) ProgressToWire(*segment.fill, out->mutable_fill());
  ToWire(segment.copies, out->mutable_copies());
  out->set_unlisted_digest(segment.unlisted_digest);
  out->set_rebuilding(segment.rebuilding.value());
  ProgressToWire(segment.rebuild, out->mutable_rebuild());
}

absl::StatusOr<quorum::SegmentReport> SegmentFromWire(const v1::PgReport& wire) {
  auto membership = DecodeMembership(wire.membership());
  if (!membership.ok()) return membership.status();
  const auto shape = ShapeFromWire(wire);
  if (!shape.ok()) return shape.status();
  quorum::SegmentReport segment{*std::move(membership), *shape, wire.timelines(), std::nullopt,
                                wire.bytes()};
  if (wire.has_fill()) segment.fill = ProgressFromWire(wire.fill());
  auto copies = FromWire(wire.copies());
  if (!copies.ok()) return copies.status();
  segment.copies = *std::move(copies);
  segment.unlisted_digest = wire.unlisted_digest();
  segment.rebuilding = TimelineId(wire.rebuilding());
  segment.rebuild = ProgressFromWire(wire.rebuild());
  return segment;
}

}  // namespace

std::string EncodeMembership(const quorum::Membership& membership) {
  v1::Membership wire;
  ToWire(membership, &wire);
  return wire.SerializeAsString();
}

absl::StatusOr<quorum::Membership> DecodeMembership(const std::string& bytes) {
  v1::Membership wire;
  if (!wire.ParseFromString(bytes)) return absl::InvalidArgumentError("not a membership");
  return FromWire(wire);
}

void ToWire(const std::vector<quorum::Voter>& voters, WireVoters* out) {
  for (const quorum::Voter& voter : voters) {
    v1::Voter* wire = out->Add();
    wire->set_node(voter.seat.value());
    wire->set_moved_to(voter.moved_to.value());
    wire->set_incarnation(voter.incarnation.value());
    wire->set_healing(voter.healing);
  }
}

void ToWire(const quorum::RegisterFloors& floors, v1::RegisterFloors* out) {
  out->set_promised(floors.promised);
  out->set_forgotten(floors.forgotten);
}

quorum::RegisterFloors FromWire(const v1::RegisterFloors& wire) {
  return {wire.promised(), wire.forgotten()};
}

void ToWire(const quorum::DiskReport& report, v1::NodeDescription* out) {
  out->set_level(report.level);
  ToWire(report.floors, out->mutable_floors());
  out->set_node(report.node.value());
  out->set_az(report.az.value());
  out->set_incarnation(report.incarnation.value());
  out->set_cluster(report.cluster.value());
  for (const quorum::RosterNode& node : report.roster) ToWire(node, out->add_roster());
  out->set_can_repair(true);
  out->set_can_rebuild(true);
  out->set_seat(report.seat.value());
  out->set_abstains(!report.votes);
  ToWire(report.voters, out->mutable_voters());
  out->set_disk_full(report.disk_full);
  out->set_corrupts_writes(report.corrupts_writes);
  out->set_quarantined(report.quarantined);
  if (report.rollback.has_value()) {
    out->mutable_rollback()->set_witness(report.rollback->witness.value());
    out->mutable_rollback()->set_served(report.rollback->served);
  }
  if (report.free_bytes.has_value()) out->set_free_bytes(std::max<uint64_t>(*report.free_bytes, 1));
  for (const quorum::SilentPeer& peer : report.silent) {
    v1::SilentPeer* wire = out->add_silent();
    wire->set_node(peer.node.value());
    wire->set_silent_ms(static_cast<uint64_t>(peer.silent.millis()));
  }
  for (const quorum::SegmentReport& segment : report.segments)
    SegmentToWire(segment, out->add_pgs());
}

void ToWire(const quorum::InstallMembership& order, v1::InstallMembershipRequest* out) {
  out->set_cluster(order.cluster.value());
  out->set_membership(EncodeMembership(order.membership));
  ShapeToWire(order.shape, out);
  out->set_let_go(order.let_go);
  out->set_fill_from(order.fill_from);
  for (const TimelineId clone : order.release) out->add_release(clone.value());
}

void ToWire(const quorum::RebuildCopies& order, v1::RebuildCopiesRequest* out) {
  out->set_cluster(order.cluster.value());
  out->set_membership(EncodeMembership(order.membership));
  ShapeToWire(order.shape, out);
  for (const TimelineId timeline : order.timelines) out->add_timelines(timeline.value());
}

void ToWire(const quorum::DropCopies& order, v1::DropSegmentsRequest* out) {
  out->set_cluster(order.cluster.value());
  out->set_timeline(order.timeline.value());
  for (const PgId pg : order.pgs) out->add_pgs(pg.value());
}

void ToWire(const quorum::DiscardDisk& order, v1::DiscardDiskRequest* out) {
  out->set_cluster(order.cluster.value());
  out->set_incarnation(order.disk.value());
}

void ToWire(const quorum::RaiseFloor& order, v1::RaiseFloorRequest* out) {
  out->set_cluster(order.cluster.value());
  out->set_healing(order.healing);
  ToWire(order.voters, out->mutable_voters());
  out->set_admit(order.admit);
  if (order.floors != quorum::RegisterFloors()) ToWire(order.floors, out->mutable_floors());
}

void ToWire(const quorum::Reform& order, v1::ReformRequest* out) {
  out->set_from(order.from.value());
  out->set_to(order.to.value());
  for (const quorum::RosterNode& node : order.roster) ToWire(node, out->add_roster());
}

absl::StatusOr<std::vector<quorum::Voter>> FromWire(const WireVoters& wire) {
  if (wire.size() > kMaxRosterNodes) {
    return absl::InvalidArgumentError(
        absl::StrCat(wire.size(), " voters; at most ", kMaxRosterNodes));
  }
  std::vector<quorum::Voter> voters;
  for (const v1::Voter& voter : wire) {
    if (auto status = CheckName("a voter's node", voter.node()); !status.ok()) return status;
    if (!voter.moved_to().empty()) {
      if (auto status = CheckName("a seat's holder", voter.moved_to()); !status.ok()) return status;
    }
    quorum::MergeVoters(voters, {{NodeId(voter.node()), Incarnation(voter.incarnation()),
                                  voter.healing(), NodeId(voter.moved_to())}});
  }
  return voters;
}

absl::StatusOr<quorum::DiskReport> FromWire(const v1::NodeDescription& wire) {
  if (auto status = CheckName("a node's id", wire.node()); !status.ok()) return status;
  if (auto status = CheckName("a node's AZ", wire.az()); !status.ok()) return status;
  quorum::DiskReport report;
  report.node = NodeId(wire.node());
  report.az = AzId(wire.az());
  report.incarnation = Incarnation(wire.incarnation());
  report.cluster = ClusterId(wire.cluster());
  if (!wire.roster().empty()) {
    auto roster = RosterFromWire(wire.roster());
    if (!roster.ok()) return roster.status();
    report.roster = *std::move(roster);
  }
  report.level = wire.level();
  report.floors = FromWire(wire.floors());
  report.seat = NodeId(wire.seat());
  report.votes = !wire.abstains();
  auto voters = FromWire(wire.voters());
  if (!voters.ok()) return voters.status();
  report.voters = *std::move(voters);
  report.disk_full = wire.disk_full();
  report.space = {wire.free_share_bytes(), wire.reserve_share_bytes()};
  report.corrupts_writes = wire.corrupts_writes();
  report.quarantined = wire.quarantined();
  if (wire.has_rollback()) {
    report.rollback = quorum::Rollback{NodeId(wire.rollback().witness()), wire.rollback().served()};
  }
  if (wire.free_bytes() != 0) report.free_bytes = wire.free_bytes();
  for (const v1::SilentPeer& peer : wire.silent()) {
    report.silent.push_back({NodeId(peer.node()), MillisFromWire(peer.silent_ms())});
  }
  for (const v1::PgReport& pg : wire.pgs()) {
    auto segment = SegmentFromWire(pg);
    if (!segment.ok()) return segment.status();
    report.segments.push_back(*std::move(segment));
  }
  return report;
}

absl::StatusOr<quorum::InstallMembership> FromWire(const v1::InstallMembershipRequest& wire) {
  auto membership = DecodeMembership(wire.membership());
  if (!membership.ok()) return membership.status();
  const auto shape = ShapeFromWire(wire);
  if (!shape.ok()) return shape.status();
  if (wire.fill_from() >= membership->copies() && wire.fill_from() != 0) {
    return absl::InvalidArgumentError("a fill from more members than the PG has");
  }
  return quorum::InstallMembership{
      ClusterId(wire.cluster()),
      *std::move(membership),
      *shape,
      wire.let_go(),
      wire.fill_from(),
      std::vector<TimelineId>(wire.release().begin(), wire.release().end())};
}

absl::StatusOr<quorum::RebuildCopies> FromWire(const v1::RebuildCopiesRequest& wire) {
  auto membership = DecodeMembership(wire.membership());
  if (!membership.ok()) return membership.status();
  const auto shape = ShapeFromWire(wire);
  if (!shape.ok()) return shape.status();
  quorum::RebuildCopies order{ClusterId(wire.cluster()), *std::move(membership), *shape, {}};
  for (const uint64_t timeline : wire.timelines()) {
    if (timeline == 0) return absl::InvalidArgumentError("timeline 0 cannot be rebuilt");
    order.timelines.emplace_back(timeline);
  }
  return order;
}

absl::StatusOr<quorum::DiscardDisk> FromWire(const v1::DiscardDiskRequest& wire) {
  return quorum::DiscardDisk{ClusterId(wire.cluster()), Incarnation(wire.incarnation())};
}

absl::StatusOr<quorum::RaiseFloor> FromWire(const v1::RaiseFloorRequest& wire) {
  auto voters = FromWire(wire.voters());
  if (!voters.ok()) return voters.status();
  return quorum::RaiseFloor{ClusterId(wire.cluster()), wire.healing(), *std::move(voters),
                            wire.admit(), FromWire(wire.floors())};
}

absl::StatusOr<quorum::Reform> FromWire(const v1::ReformRequest& wire) {
  auto roster = RosterFromWire(wire.roster());
  if (!roster.ok()) return roster.status();
  return quorum::Reform{ClusterId(wire.from()), ClusterId(wire.to()), *std::move(roster)};
}

void ToWire(const quorum::ExpireHistory& order, v1::ExpireHistoryRequest* out) {
  out->set_cluster(order.cluster.value());
  for (const auto& volume : order.volumes) {
    auto& wire = *out->add_volumes();
    wire.set_timeline(volume.first_pg.timeline.value());
    wire.set_first_pg(volume.first_pg.pg.value());
    wire.set_epoch_number(volume.first_pg.epoch.number);
    wire.set_epoch_claimant(volume.first_pg.epoch.claimant);
    wire.set_membership_epoch(volume.first_pg.membership_epoch.value());
    wire.set_retain_from(volume.retain_from.value());
    wire.set_pgmrpl(volume.pgmrpl.value());
  }
}

absl::StatusOr<quorum::ExpireHistory> FromWire(const v1::ExpireHistoryRequest& wire) {
  quorum::ExpireHistory order{ClusterId(wire.cluster()), {}};
  for (const auto& volume : wire.volumes()) {
    if (volume.pgmrpl() > volume.retain_from()) {
      return absl::InvalidArgumentError("PGMRPL is above the retention floor");
    }
    const quorum::Envelope first_pg{TimelineId(volume.timeline()), PgId(volume.first_pg()),
                                    EpochId{volume.epoch_number(), volume.epoch_claimant()},
                                    MembershipEpoch(volume.membership_epoch())};
    order.volumes.push_back({first_pg, Lsn(volume.retain_from()), Lsn(volume.pgmrpl())});
  }
  return order;
}

}  // namespace hexad::proto
