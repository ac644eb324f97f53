// Memberships, reports and orders as bytes, and the bytes that are refused.
#include "proto/repair_codec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "proto/answer_codec.h"
#include "proto/fill_codec.h"
#include "proto/parts_codec.h"
#include "proto/scrub_codec.h"
#include "quorum/sets/membership_change.h"

namespace hexad::proto {
namespace {

using quorum::Membership;

constexpr quorum::PgShape kShape{4096, PageNo(64), 32};

Membership Stable() {
  return {PgId(7), MembershipEpoch(1), 1, {{NodeId("n1"), AzId("a"), Incarnation(5)}}};
}
Membership Dual() {
  return CountBoth(*StartFilling(Stable(), 0, {NodeId("n2"), AzId("a"), Incarnation(6)}), 0);
}
std::vector<quorum::Voter> Voters() { return {{NodeId("n1"), Incarnation(9), 3, NodeId("n7")}}; }
std::vector<quorum::RosterNode> Roster() { return {{NodeId("n1"), AzId("a"), Incarnation(5)}}; }

template <class Wire, class Value>
Wire WireOf(const Value& value) {
  Wire wire;
  ToWire(value, &wire);
  return wire;
}

template <class Wire, class Damage>
bool IsRefused(Wire wire, Damage damage) {
  EXPECT_EQ(FromWire(wire).status(), absl::OkStatus());
  damage(wire);
  return absl::IsInvalidArgument(FromWire(wire).status());
}

quorum::DiskReport Report() {
  quorum::DiskReport report;
  report.node = NodeId("n2");
  report.az = AzId("a");
  report.incarnation = Incarnation(6);
  report.cluster = ClusterId(4);
  report.roster = Roster();
  report.disk_full = true;
  report.votes = false;
  report.seat = NodeId("n1");
  report.voters = Voters();
  report.free_bytes = 1000;
  report.silent = {{NodeId("n1"), Duration::Seconds(3)}};
  const quorum::FillProgress fill{10, 4, 99, Duration::Millis(8), true, "slow"};
  report.segments = {{Dual(), kShape, 2, fill, 77}, {Stable(), kShape, 1, std::nullopt, 0}};
  return report;
}

TEST(RepairCodec, AStableMembershipHasTheBytesOfOlderPrograms) {
  EXPECT_EQ(absl::BytesToHexString(EncodeMembership(Stable())),
            "090700000000000000"                      // PG
            "1001"                                    // epoch
            "1801"                                    // write
            "22100a026e31120161190500000000000000");  // member
  EXPECT_EQ(DecodeMembership(EncodeMembership(Stable())).value(), Stable());
}

TEST(RepairCodec, CopiesComeBackAsTheyWereAndMalformedOnesAreRefused) {
  quorum::DiskReport report = Report();
  quorum::CopyReport& copy = report.segments[1].copies.emplace_back();
  copy.timeline = TimelineId(2);
  copy.parent = TimelineId(1);
  copy.name = "dev";
  copy.pg_count = 2;
  copy.own_pgs = {PgId(8)};
  copy.begun = {3, 4};
  copy.log_end = Lsn(6);
  copy.committed = Lsn(5);
  copy.damage = quorum::CopyDamage::kLog;
  copy.dropped = copy.incomplete = copy.hears_writer = copy.keeps_up = copy.active = true;
  copy.unreleased = true;
  copy.retention = quorum::RetentionReport{Lsn(5), Lsn(2), 1000, true, true};
  const auto wire = WireOf<v1::NodeDescription>(report);
  EXPECT_TRUE(FromWire(wire).value().segments[1].copies == report.segments[1].copies);
  EXPECT_TRUE(
      IsRefused(wire, [](auto& w) { w.mutable_pgs(1)->mutable_copies(0)->set_damage(99); }));
  EXPECT_TRUE(
      IsRefused(wire, [](auto& w) { w.mutable_pgs(1)->mutable_copies(0)->set_pg_count(0); }));
  EXPECT_TRUE(IsRefused(wire, [](auto& w) { w.mutable_pgs(1)->add_copies()->set_timeline(2); }));
}

TEST(RepairCodec, ADiskThatCorruptsWritesIsReported) {
  quorum::DiskReport report = Report();
  EXPECT_FALSE(FromWire(WireOf<v1::NodeDescription>(report)).value().corrupts_writes);
  report.corrupts_writes = true;
  EXPECT_TRUE(FromWire(WireOf<v1::NodeDescription>(report)).value().corrupts_writes);
}

TEST(RepairCodec, AReportHasTheFlagsThatThePreviousReleaseRequires) {
  const auto wire = WireOf<v1::NodeDescription>(Report());
  EXPECT_TRUE(wire.can_repair());
  EXPECT_TRUE(wire.can_rebuild());
}

TEST(RepairCodec, AProgramThatKnowsNoChangesRefusesAMembershipWithOne) {
  EXPECT_EQ(DecodeMembership(EncodeMembership(Dual())).value(), Dual());
  const auto wire = WireOf<v1::Membership>(Dual());
  EXPECT_EQ(wire.write(), 0u);
  EXPECT_TRUE(IsRefused(wire, [](auto& w) { w.clear_replacing(); }));
}

TEST(RepairCodec, AMembershipThatCannotBeIsRefused) {
  const auto wire = WireOf<v1::Membership>(Dual());
  EXPECT_TRUE(IsRefused(wire, [](auto& w) { w.mutable_replacing(0)->set_joining(256 + 1); }));
  EXPECT_TRUE(IsRefused(wire, [](auto& w) { w.mutable_replacing(0)->set_leaving(1); }));
  EXPECT_TRUE(IsRefused(wire, [](auto& w) { w.clear_write_during_change(); }));
  EXPECT_TRUE(IsRefused(wire, [](auto& w) { w.clear_members(); }));
  EXPECT_FALSE(DecodeMembership("\xff").ok());
  EXPECT_FALSE(DecodeMembership("").ok());
}

TEST(RepairCodec, AReportComesBack) {
  const quorum::DiskReport sent = Report();
  const quorum::DiskReport got = FromWire(WireOf<v1::NodeDescription>(sent)).value();
  const auto plain = [](const quorum::DiskReport& r) {
    return std::tie(r.node, r.az, r.incarnation, r.cluster, r.roster, r.votes, r.voters, r.seat,
                    r.disk_full, r.free_bytes, r.silent.at(0).node, r.silent.at(0).silent);
  };
  const auto filling = [](const quorum::SegmentReport& s) {
    const quorum::FillProgress& f = s.fill.value();
    return std::tie(s.membership, s.shape, s.timelines, s.bytes, f.pages, f.pages_left, f.bytes,
                    f.running, f.caught_up, f.trouble);
  };
  EXPECT_TRUE(plain(got) == plain(sent));
  ASSERT_EQ(got.segments.size(), 2u);
  EXPECT_TRUE(filling(got.segments[0]) == filling(sent.segments[0]));
  EXPECT_FALSE(got.segments[1].fill.has_value());
}

TEST(RepairCodec, AReportThatCannotBeIsRefused) {
  const auto wire = WireOf<v1::NodeDescription>(Report());
  EXPECT_TRUE(IsRefused(wire, [](auto& w) { w.clear_node(); }));
  EXPECT_TRUE(IsRefused(wire, [](auto& w) { w.mutable_voters(0)->clear_node(); }));
  EXPECT_TRUE(IsRefused(wire, [](auto& w) { w.mutable_pgs(0)->clear_membership(); }));
  EXPECT_TRUE(IsRefused(wire, [](auto& w) { w.mutable_pgs(0)->set_page_size(5); }));
}

TEST(RepairCodec, OrdersComeBack) {
  const auto install = FromWire(WireOf<v1::InstallMembershipRequest>(
                                    quorum::InstallMembership{ClusterId(4), Dual(), kShape, true}))
                           .value();
  EXPECT_EQ(install.cluster, ClusterId(4));
  EXPECT_EQ(install.membership, Dual());
  EXPECT_EQ(install.shape, kShape);
  EXPECT_TRUE(install.let_go);

  const auto floor =
      FromWire(WireOf<v1::RaiseFloorRequest>(quorum::RaiseFloor{ClusterId(4), 3, Voters(), true}))
          .value();
  EXPECT_EQ(floor.cluster, ClusterId(4));
  EXPECT_EQ(floor.healing, 3u);
  EXPECT_EQ(floor.voters, Voters());
  EXPECT_TRUE(floor.admit);

  const auto reform =
      FromWire(WireOf<v1::ReformRequest>(quorum::Reform{ClusterId(4), ClusterId(5), Roster()}))
          .value();
  EXPECT_EQ(reform.from, ClusterId(4));
  EXPECT_EQ(reform.to, ClusterId(5));
  EXPECT_EQ(reform.roster, Roster());
}

TEST(RepairCodec, ReleasesAndExpiriesRoundTrip) {
  quorum::InstallMembership install{ClusterId(4), Stable(), kShape};
  install.release = {TimelineId(8), TimelineId(9)};
  EXPECT_EQ(FromWire(WireOf<v1::InstallMembershipRequest>(install)).value().release,
            install.release);

  const quorum::Envelope to{TimelineId(1), PgId(2), EpochId{3, 4}, MembershipEpoch(5)};
  const quorum::ExpireHistory expire{ClusterId(4), {{to, Lsn(9), Lsn(7)}}};
  const auto wire = WireOf<v1::ExpireHistoryRequest>(expire);
  EXPECT_TRUE(FromWire(wire).value().volumes == expire.volumes);
  EXPECT_TRUE(IsRefused(wire, [](auto& w) { w.mutable_volumes(0)->set_pgmrpl(10); }));
}

template <class Question>
Question AfterRoundTrip(const Question& question) {
  quorum::FillAsk ask{{}, Stable(), question};
  ask.to.pg = ask.membership.pg;
  ask.to.membership_epoch = ask.membership.epoch;
  return std::get<Question>(FromWire(WireOf<v1::FillAsk>(ask)).value().what);
}

TEST(RepairCodec, UnreadPagesRoundTripAndStayInRange) {
  quorum::FillPart part;
  part.unread[TimelineId(7)].Append({3, 5});
  part.unread[TimelineId(7)].Append({9, quorum::PageSet::kEnd});
  const auto wire = WireOf<v1::FillPart>(quorum::FillAnswer(part));
  EXPECT_TRUE(std::get<quorum::FillPart>(FromWire(v1::FillPart(wire)).value()).unread ==
              part.unread);
  v1::FillPart wrong = wire;
  wrong.mutable_unread(0)->set_runs(0, 4);
  EXPECT_FALSE(FromWire(std::move(wrong)).ok());
  wrong = wire;
  wrong.mutable_unread(0)->add_runs(0);
  EXPECT_FALSE(FromWire(std::move(wrong)).ok());
}

TEST(RepairCodec, ForksRoundTrip) {
  const std::vector<quorum::ForkPoint> forks = {{Lsn(5), Lsn(3)}, {Lsn(9), Lsn(8)}};
  quorum::AskVersions versions;
  versions.forks = forks;
  versions.generation = 77;
  EXPECT_TRUE(AfterRoundTrip(versions).forks == forks);
  EXPECT_EQ(AfterRoundTrip(versions).generation, 77U);

  quorum::AskDigests digests;
  digests.forks = forks;
  digests.only_forks = true;
  EXPECT_TRUE(AfterRoundTrip(digests).forks == forks);
  EXPECT_TRUE(AfterRoundTrip(digests).only_forks);

  quorum::ScrubAsk scrub;
  scrub.forks = forks;
  EXPECT_TRUE(FromWire(WireOf<v1::ScrubAsk>(scrub)).forks == forks);
}

TEST(RepairCodec, APartKeepsItsGenerationRecordImagesAndChecksums) {
  quorum::FillPart sent;
  sent.generation = 77;
  sent.versions.push_back(
      {PageNo(1), {Lsn(2), true, BytesRef::Own(std::string("record")), true, 5}});
  const auto got = std::get<quorum::FillPart>(FromWire(WireOf<v1::FillPart>(sent)).value());
  EXPECT_EQ(got.generation, 77U);
  EXPECT_TRUE(got.versions.at(0).version.is_record);
  EXPECT_EQ(got.versions.at(0).version.checksum, 5U);
}

TEST(RepairCodec, AnAckKeepsItsDiskSpaceAndWriteTime) {
  const quorum::SegmentAnswer sent = quorum::Ack{{}, Lsn(1), {2048, 1024}, Duration::Micros(70)};
  const auto got = std::get<quorum::Ack>(FromWire(WireOf<v1::SegmentAnswer>(sent)).value());
  EXPECT_EQ(got.space.free_bytes, 2048U);
  EXPECT_EQ(got.space.reserve_bytes, 1024U);
  EXPECT_EQ(got.write_time, Duration::Micros(70));
}

TEST(RepairCodec, AnInstallThatCannotBeIsRefused) {
  const auto wire =
      WireOf<v1::InstallMembershipRequest>(quorum::InstallMembership{ClusterId(4), Dual(), kShape});
  EXPECT_TRUE(IsRefused(wire, [](auto& w) { w.set_fill_from(1); }));
  EXPECT_TRUE(IsRefused(wire, [](auto& w) { w.set_page_count(0); }));
  EXPECT_TRUE(IsRefused(wire, [](auto& w) { w.set_first_page(UINT32_MAX); }));
  EXPECT_TRUE(IsRefused(wire, [](auto& w) { w.clear_membership(); }));
}

}  // namespace
}  // namespace hexad::proto
