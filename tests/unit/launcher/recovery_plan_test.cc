// The plan of `hexad recover`, from surveys that are made by hand.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "compute/host/volume_names.h"
#include "compute/repair/catalog.h"
#include "control/recovery/new_cluster.h"
#include "control/recovery/pg_remains.h"
#include "control/recovery/plan.h"
#include "control/recovery/plan_json.h"
#include "control/recovery/rebuild_watch.h"
#include "control/recovery/spares.h"
#include "quorum/sets/membership_change.h"
#include "storage-node/log/segment_state.h"

namespace hexad::control {
namespace {

using storage_node::ChainRecord;
using testing::HasSubstr;

constexpr TimelineId kTimeline{77};
constexpr ClusterId kCluster{5};

// Six nodes that hold volume "main", of two PGs. Its epoch 2 began at LSN 1.
class RecoveryPlan : public testing::Test {
 protected:
  RecoveryPlan() {
    manifest_.timeline = kTimeline;
    manifest_.name = "main";
    for (uint32_t i = 0; i < 2; ++i) {
      manifest_.pgs.push_back({quorum::MakePgId(kTimeline, i), MembershipEpoch(1), 4, {}});
      for (int n = 1; n <= 6; ++n) manifest_.pgs[i].members.push_back(Disk(n));
    }
    const std::string name =
        compute::EncodeEntry({"main", kTimeline, 4096, 262144, {}, manifest_.pgs[0]});
    const auto begun =
        quorum::PgPath::Root(kTimeline).Fork({2, 1}, Lsn::None(), Lsn(1), Lsn::None());
    for (int n = 1; n <= 6; ++n) {
      SurveyedNode node{Disk(n).node, Disk(n).az, quorum::DiskReport{}};
      survey_.roster.push_back({node.node, node.az, Disk(n).incarnation});
      node.report->incarnation = Disk(n).incarnation;
      node.report->cluster = kCluster;
      node.registers["name/main"] = {{1, 1}, {1, 1}, name};
      for (const quorum::Membership& pg : manifest_.pgs) {
        node.report->segments.push_back({pg, {4096, PageNo(0), 262144}, 1, std::nullopt, 0});
        quorum::TimelineSurvey& held = node.timelines[pg.pg].emplace_back();
        held.timeline = kTimeline;
        held.begun = begun;
        held.mark = storage_node::Encode(storage_node::CoalescedMark{});
        if (pg == manifest_.pgs[0]) held.manifest = manifest_;
      }
      survey_.nodes.push_back(std::move(node));
    }
    survey_.read_records = [this](const Copy& copy, const quorum::PgPath& history, Lsn) {
      std::vector<ChainRecord> records = log_[copy.membership->pg];
      const Lsn scl = history.SclFrom(copy.held->begun, copy.held->scl);
      std::erase_if(records,
                    [&](const ChainRecord& r) { return r.lsn > scl || r.lsn < forgotten_; });
      return records;
    };
  }

  static quorum::Member Disk(int n) {
    return {NodeId(absl::StrCat("n", n)), AzId(std::string(1, "abc"[(n - 1) / 2])),
            Incarnation(100 + n)};
  }
  SurveyedNode& Node(int n) { return survey_.nodes[n - 1]; }
  PgId Pg(int i) const { return manifest_.pgs[i].pg; }
  quorum::TimelineSurvey& Held(int n, int pg) { return Node(n).timelines[Pg(pg)].front(); }
  void LoseFrom(int first) {
    for (int n = first; n <= 6; ++n) Node(n) = {Disk(n).node, Disk(n).az};
  }
  // One letter for each LSN from 1: a is a record of PG 0, b of PG 1; a capital ends a commit.
  // Every node has all of it, and has heard that it is durable.
  void Write(const std::string& records) {
    for (size_t i = 0; i < records.size(); ++i) {
      const int pg = records[i] == 'a' || records[i] == 'A' ? 0 : 1;
      const Lsn lsn(i + 1);
      log_[Pg(pg)].push_back({lsn, records[i] < 'a', CommitTime(static_cast<int64_t>(1000 + i))});
      for (int n = 1; n <= 6; ++n) {
        Held(n, pg).scl = Held(n, pg).newest = lsn;
        Held(n, 0).vdl_heard = Held(n, 1).vdl_heard = Lsn(records.size());
      }
    }
  }
  void Lag(int n, int pg, uint64_t scl) { Held(n, pg).scl = Held(n, pg).newest = Lsn(scl); }
  void RetainFrom(uint64_t lsn) {
    forgotten_ = Held(1, 0).manifest->retained_from = Lsn(lsn);
    const Lsn scl = Held(1, 0).scl;
    Held(1, 0).mark =
        storage_node::Encode(storage_node::CoalescedMark{scl, forgotten_, {}, 0, scl});
  }
  Plan Make(const std::optional<Plan>& unfinished = std::nullopt) {
    return MakePlan(survey_, kCluster, 1, unfinished).value();
  }
  PlannedVolume Main() { return Make().volumes.at(0); }

  quorum::Manifest manifest_;
  Survey survey_;
  std::map<PgId, std::vector<ChainRecord>> log_;
  Lsn forgotten_;
};

TEST_F(RecoveryPlan, FourDisksAreNoLostQuorum) {
  LoseFrom(5);
  EXPECT_FALSE(Make().quorum_lost);
}

TEST_F(RecoveryPlan, ThreeDisksProveEverythingAndKeepTheirPlaces) {
  Write("aBA");
  LoseFrom(4);
  Plan plan = Make();
  EXPECT_TRUE(plan.quorum_lost);
  EXPECT_FALSE(plan.IsUnsafe());
  EXPECT_EQ(plan.nodes[3].state, DiskState::kLost);
  for (int n = 3; n < 6; ++n) plan.nodes[n].disk = Incarnation(900 + n);
  const quorum::Membership next = plan.MembershipOf(*plan.FindPg(Pg(1)));
  EXPECT_TRUE(next.Check().ok());
  EXPECT_GT(next.epoch.value(), kEpochJump);
  EXPECT_EQ(next.members[2], Disk(3));
  EXPECT_EQ(next.members[3].incarnation, Incarnation(903));
  EXPECT_EQ(plan.FindPg(Pg(1))->Keepers().size(), 3);
}

TEST_F(RecoveryPlan, ADamagedCopyProvesNothing) {
  LoseFrom(4);
  Held(2, 1).damaged = true;
  EXPECT_EQ(Main().fate, Fate::kMayLack);
}

TEST_F(RecoveryPlan, AnIdlePgCostsNoCommit) {
  Write("BaAaAA");
  LoseFrom(3);
  EXPECT_TRUE(Make().IsUnsafe());
  EXPECT_EQ(Main().fate, Fate::kMayLack);
  EXPECT_EQ(Main().commit, (quorum::CommitPoint{Lsn(6), CommitTime(1005)}));
}

TEST_F(RecoveryPlan, AVolumeWithGlobalTablesIsCutIfItMayLackCommits) {
  Write("BaAaAA");
  for (int n = 1; n <= 6; ++n) Node(n).registers["job/replication/main"] = {{1, 1}, {1, 1}, "{}"};
  LoseFrom(4);
  EXPECT_EQ(Main().fate, Fate::kWhole);
  LoseFrom(3);
  EXPECT_EQ(Main().fate, Fate::kCut);
  EXPECT_EQ(Main().commit.lsn, Lsn(6));
  Node(1).registers["job/replication/main"] = {{2, 1}, {2, 1}, ""};
  EXPECT_EQ(Main().fate, Fate::kMayLack) << "the job was stopped";
}

TEST_F(RecoveryPlan, OnlyAReadQuorumProvesThatARegisterWasForgotten) {
  Write("BaAaAA");
  Node(1).registers["server/main"] = {{1, 1}, {1, 1}, "stale or live"};
  Node(2).report->floors = {.promised = 9, .forgotten = 8};
  const quorum::Ballot kept{quorum::BallotFloor(8).number, 1};
  Node(2).registers["name/main"].accepted = kept;
  LoseFrom(4);
  EXPECT_EQ(Make().registers.at("server/main"), "");
  EXPECT_NE(Make().registers.at("name/main"), "");
  EXPECT_EQ(Make().registers.at("healing"), "10");
  LoseFrom(3);
  EXPECT_EQ(Make().registers.at("server/main"), "stale or live");
}

TEST_F(RecoveryPlan, APgThatLacksRecordsCutsTheVolumeAtTheLastWholeCommit) {
  Write("aBAaBAA");
  LoseFrom(3);
  Lag(1, 1, 2);
  EXPECT_EQ(Main().fate, Fate::kMayLack) << "n2 has the record";
  Lag(2, 1, 2);
  EXPECT_EQ(Main().fate, Fate::kCut);
  EXPECT_EQ(Main().commit.lsn, Lsn(3));
  EXPECT_EQ(Main().heard, Lsn(7));
  EXPECT_NE(Main().clone, TimelineId());
}

// The dumb twin: the last commit before the first record that the one survivor lacks.
TEST_F(RecoveryPlan, EveryLagOfBothPgsEndsAtTheLastCommitBeforeTheFirstHole) {
  const std::string records = "AbaBbBaabAAbB";
  Write(records);
  LoseFrom(2);
  for (const ChainRecord& a : std::vector(log_[Pg(0)])) {
    for (const ChainRecord& b : std::vector(log_[Pg(1)])) {
      Lag(1, 0, a.lsn.value());
      Lag(1, 1, b.lsn.value());
      uint64_t commit = 0;
      for (uint64_t lsn = 1; lsn <= records.size(); ++lsn) {
        const char record = records[lsn - 1];
        if (Lsn(lsn) > (record == 'a' || record == 'A' ? a.lsn : b.lsn)) break;
        if (record < 'a') commit = lsn;
      }
      EXPECT_EQ(Main().commit.lsn, Lsn(commit));
      EXPECT_EQ(Main().fate, commit == records.size() ? Fate::kMayLack : Fate::kCut);
    }
  }
}

TEST_F(RecoveryPlan, AnEpochThatOnePgMissedCutsTheVolumeAtItsFork) {
  Write("aBA");
  LoseFrom(2);
  quorum::TimelineSurvey& first = Held(1, 0);
  first.begun = first.begun.Fork({3, 1}, Lsn(3), Lsn(100), Lsn(3));
  EXPECT_EQ(Main().fate, Fate::kMayLack) << "an epoch without a record is a leaf";
  first.scl = first.vdl_heard = Lsn(105);
  EXPECT_EQ(Main().fate, Fate::kCut);
  EXPECT_EQ(Main().commit.lsn, Lsn(3));
}

TEST_F(RecoveryPlan, ABacktrackThatOnePgMissedCutsTheVolumeAtItsFork) {
  Write("aBA");
  LoseFrom(2);
  quorum::PgPath& begun = Held(1, 0).begun;
  begun = begun.TryBacktrack(begun, {3, 1}, {Lsn(3), Lsn(3)}, Lsn(100), {Lsn(9), Lsn(9)}).value();
  EXPECT_EQ(Main().fate, Fate::kCut) << "volume recovery would open it at LSN 9";
  EXPECT_EQ(Main().commit.lsn, Lsn(3));
}

TEST_F(RecoveryPlan, APgThatNoSurvivorKnowsCutsTheVolumeBeforeItsFirstRecord) {
  Write("aAabAA");
  LoseFrom(2);
  Held(1, 0).manifest->pgs.pop_back();
  Node(1).report->segments.pop_back();
  Node(1).timelines.erase(Pg(1));
  EXPECT_EQ(Main().fate, Fate::kCut);
  EXPECT_EQ(Main().commit.lsn, Lsn(2));
}

TEST_F(RecoveryPlan, BelowWhatIsRetainedAPgIsTakenForIdleOnlyIfItHasHeardSoFar) {
  Write("BAAAAA");
  LoseFrom(2);
  RetainFrom(4);
  EXPECT_EQ(Main().fate, Fate::kMayLack);
  EXPECT_EQ(Main().unchecked_below, Lsn(4));
  Held(1, 1).vdl_heard = Lsn(2);
  EXPECT_EQ(Main().fate, Fate::kGone);
  EXPECT_THAT(Main().why_gone, HasSubstr("forgotten"));
}

TEST_F(RecoveryPlan, ASurvivorBehindRIsCutWhereItsLogEnds) {
  Write("BAAaAA");
  LoseFrom(2);
  Lag(1, 0, 4);
  Held(1, 0).manifest->retained_from = Lsn(6);
  EXPECT_EQ(Main().fate, Fate::kCut);
  EXPECT_EQ(Main().commit.lsn, Lsn(3));
  EXPECT_EQ(Main().unchecked_below, Lsn::None());
}

TEST_F(RecoveryPlan, APgWithoutADiskEndsItsVolumeAndTheOtherPgIsStillTreated) {
  LoseFrom(3);
  for (const int n : {1, 2}) Node(n).report->segments.pop_back();
  EXPECT_EQ(Main().fate, Fate::kGone);
  EXPECT_EQ(Main().why_gone, "PG 1 has no disk left");
  EXPECT_EQ(Make().pgs.size(), 1);
}

TEST_F(RecoveryPlan, DuringAChangeOnlyWholeDisksCount) {
  const quorum::Member joining{Disk(3).node, Disk(3).az, Incarnation(333)};
  const auto dual =
      quorum::CountBoth(quorum::StartFilling(manifest_.pgs[0], 2, joining).value(), 2);
  LoseFrom(4);
  Node(3).report->incarnation = joining.incarnation;
  Node(3).report->segments.pop_back();
  for (const int n : {1, 3}) Node(n).report->segments[0].membership = dual;
  Node(3).report->segments[0].fill.emplace();
  EXPECT_EQ(Make().FindPg(Pg(0))->Keepers().size(), 2);
  Node(3).report->segments[0].fill.reset();
  EXPECT_EQ(Make().FindPg(Pg(0))->Keepers().size(), 3);
  EXPECT_FALSE(Make().FindPg(Pg(0))->proven) << "the old set has two disks left";
}

TEST_F(RecoveryPlan, OfALeavingAndAJoiningDiskTheOneThatHoldsMoreKeepsThePlace) {
  Write("aAA");
  const quorum::Member joining{NodeId("n7"), Disk(3).az, Incarnation(333)};
  const auto dual =
      quorum::CountBoth(quorum::StartFilling(manifest_.pgs[0], 2, joining).value(), 2);
  LoseFrom(4);
  for (const int n : {1, 2, 3}) Node(n).report->segments[0].membership = dual;
  survey_.nodes.push_back(Node(3));
  Node(7).node = joining.node;
  Node(7).report->votes = false;
  Node(7).report->incarnation = joining.incarnation;
  Node(7).report->segments.pop_back();
  const auto keeper = [this] { return Make().FindPg(Pg(0))->places[2].node.value(); };
  EXPECT_EQ(keeper(), "n3");
  for (const int n : {1, 2, 3}) Lag(n, 0, 2);
  EXPECT_EQ(keeper(), "n7");
  EXPECT_TRUE(Make().FindPg(Pg(0))->proven);
  Node(3).timelines[Pg(0)].push_back(Held(3, 0));
  Node(3).timelines[Pg(0)].back().timeline = TimelineId(78);
  EXPECT_FALSE(Make().FindPg(Pg(0))->proven) << "each holds something that the other lacks";
}

TEST_F(RecoveryPlan, ADiskThatIsOutIsStaleAlthoughItHasNotHeardOfIt) {
  LoseFrom(4);
  quorum::Membership& newest = Node(1).report->segments[0].membership;
  newest.epoch = MembershipEpoch(4);
  newest.members[2].incarnation = Incarnation(333);
  const Plan plan = Make();
  EXPECT_FALSE(plan.FindPg(Pg(0))->places[2].keeps);
  EXPECT_EQ(plan.FindPg(Pg(0))->epoch.value(), 4 + kEpochJump);
  EXPECT_TRUE(plan.IsUnsafe());
}

TEST_F(RecoveryPlan, AMissedNameComesBackButADroppedOneDoesNot) {
  LoseFrom(4);
  const std::string name = Node(1).registers["name/main"].value;
  for (const int n : {1, 2, 3}) Node(n).registers.clear();
  EXPECT_TRUE(Make().volumes.empty()) << "three disks prove that it was never named";
  LoseFrom(3);
  EXPECT_TRUE(Main().name_given_back);
  v1::NameValue restored = compute::ParseName("main", name).value();
  restored.mutable_policy()->set_is_protected(true);  // nobody knows that it was not
  EXPECT_EQ(Make().registers.at("name/main"), restored.SerializeAsString());
  Node(1).registers["name/main"] = {{1, 1}, {1, 1}, name};
  Node(2).registers["name/main"] = {
      {2, 1}, {2, 1}, compute::FreeName(name, "main", kTimeline, 9).value()};
  EXPECT_TRUE(Make().volumes.empty());
}

TEST_F(RecoveryPlan, ItsHealingLiesAboveEveryFloorAndBallotThatASurvivorKnows) {
  LoseFrom(3);
  EXPECT_EQ(Make().registers.at("healing"), "1");
  Node(1).registers["healing"] = {{1, 1}, {1, 1}, "2"};
  Node(2).report->voters = {{Disk(6).node, Incarnation(666), 3}};
  EXPECT_EQ(Make().registers.at("healing"), "4");
  Node(2).registers["name/main"].accepted.number = quorum::BallotFloor(7).number + 1;
  EXPECT_EQ(Make().registers.at("healing"), "8");
}

TEST_F(RecoveryPlan, ARegisterThatOnlyOneSurvivorSawEmptiedIsDecidedAsEmpty) {
  LoseFrom(3);
  Node(1).registers["orders"] = {{1, 1}, {1, 1}, "hold n3"};
  Node(2).registers["orders"] = {{2, 1}, {2, 1}, ""};
  EXPECT_EQ(Make().registers.at("orders"), "");
}

TEST_F(RecoveryPlan, ANewPlanKeepsTheNamesThatOnlyAnUnfinishedOneKnows) {
  Write("ABA");
  const Survey filled = survey_;
  LoseFrom(2);
  const Plan first = Make();
  survey_ = filled;
  for (SurveyedNode& node : survey_.nodes) {
    node.registers.clear();
    for (auto& segment : node.report->segments) segment.membership.epoch = first.pgs[0].epoch;
  }
  Node(1) = {Disk(1).node, Disk(1).az};
  const Plan second = Make(first);
  ASSERT_EQ(second.volumes.size(), 1);
  EXPECT_EQ(second.volumes[0].fate, Fate::kMayLack);
  EXPECT_EQ(second.registers.at("name/main"), first.registers.at("name/main"));
  EXPECT_EQ(second.registers.at("healing"), "2");
}

TEST_F(RecoveryPlan, ANewPlanStillTellsOfVolumesThatWereRenamedOrFreed) {
  Plan first = Make();
  PlannedVolume& cut = first.volumes.at(0);
  cut.fate = Fate::kCut;
  cut.clone = std::exchange(cut.timeline, TimelineId(76));
  first.volumes.push_back({.name = "other", .timeline = TimelineId(5), .fate = Fate::kGone});
  EXPECT_EQ(Make(first).volumes, first.volumes);
}

// A name that was restored from its manifest has no id. With an invented one it would lose its settings.
TEST_F(RecoveryPlan, AVolumeThatIsCutKeepsItsIdAndGetsNoNewOne) {
  const Plan plan = Make();
  PlannedVolume cut = plan.volumes.at(0);
  cut.fate = Fate::kCut;
  cut.clone = TimelineId(76);
  const std::string& stored = plan.registers.at(compute::NameKey(cut.name));
  for (const compute::VolumeId id : {compute::VolumeId(42), compute::VolumeId()}) {
    compute::VolumeEntry before = compute::DecodeName(cut.name, stored).value().value();
    before.policy.id = id;
    const auto value = RecoveredName(plan, cut, compute::EncodeEntry(before));
    const auto after = compute::DecodeName(cut.name, value.value()).value().value();
    EXPECT_EQ(after.timeline, cut.clone);
    EXPECT_EQ(after.policy.id, id);
  }
}

TEST_F(RecoveryPlan, AVolumeWithoutAnIdKeepsItsSnapshotsWhenItIsCut) {
  Plan plan = Make();
  PlannedVolume cut = plan.volumes.at(0);
  cut.fate = Fate::kCut;
  cut.clone = TimelineId(76);
  const std::string stored = plan.registers.at(compute::NameKey(cut.name));
  compute::VolumeEntry snapshot = compute::DecodeName(cut.name, stored).value().value();
  const compute::VolumeId id = snapshot.id();
  snapshot.policy.snapshot = {.name = "first", .volume_id = id};
  plan.registers[compute::NameKey(SnapshotVolumeName(id, "first"))] =
      compute::EncodeEntry(snapshot);
  const auto after = compute::DecodeName(cut.name, RecoveredName(plan, cut, stored).value());
  EXPECT_EQ(after.value().value().id(), id);
}

TEST_F(RecoveryPlan, ANewPlanKeepsTheCutOfAnUnfinishedOne) {
  Write("ABA");
  const Survey filled = survey_;
  LoseFrom(2);
  Lag(1, 1, 0);
  const Plan first = Make();
  survey_ = filled;
  const Plan second = Make(first);
  EXPECT_TRUE(second.quorum_lost);
  EXPECT_EQ(second.volumes.at(0).fate, Fate::kCut);
  EXPECT_EQ(second.volumes.at(0).commit.lsn, Lsn(1));
}

TEST_F(RecoveryPlan, AMemberWithoutASegmentProvesNothingAfterAnUnfinishedRecovery) {
  LoseFrom(4);
  const Plan first = Make();
  Node(3).report->segments.clear();
  EXPECT_FALSE(Make().IsUnsafe()) << "it missed the creation, and has acknowledged nothing";
  EXPECT_TRUE(Make(first).IsUnsafe());
}

TEST_F(RecoveryPlan, ALowerCommitOrAnotherLostNodeIsWorseThanWhatWasAgreed) {
  Write("ABAB");
  LoseFrom(3);
  const Plan agreed = Make();
  EXPECT_FALSE(IsWorse(Make(), agreed));
  for (const int n : {1, 2}) Lag(n, 1, 2);
  const Plan cut = Make();
  EXPECT_TRUE(IsWorse(cut, agreed));
  EXPECT_FALSE(IsWorse(agreed, cut));
  LoseFrom(2);
  EXPECT_TRUE(IsWorse(Make(), cut));
}

TEST_F(RecoveryPlan, APlanIsReadBackAsItWasWrittenAndABrokenOneIsRefused) {
  Write("ABA");
  LoseFrom(2);
  Lag(1, 1, 0);
  Plan plan = Make();
  plan.nodes[4].kept_at = "data/n5.old";
  nlohmann::ordered_json json = PlanJson(plan);
  EXPECT_TRUE(ParsePlan(json.dump()).value() == plan);
  json["pgs"][0]["places"][0]["node"] = "n9";
  EXPECT_TRUE(absl::IsDataLoss(ParsePlan(json.dump()).status()));
  EXPECT_TRUE(absl::IsDataLoss(ParsePlan("{").status()));
}

TEST_F(RecoveryPlan, APlanWithoutTheNewerFieldsIsRead) {
  LoseFrom(4);
  nlohmann::ordered_json json = PlanJson(Make());
  for (auto& node : json["nodes"]) EXPECT_EQ(node.erase("vacant") + node.erase("quarantined"), 2);
  EXPECT_TRUE(ParsePlan(json.dump()).value() == Make());
}

TEST_F(RecoveryPlan, MembersThatLackAVolumeAreNoWriteQuorumForIt) {
  LoseFrom(5);
  for (const int n : {3, 4}) Held(n, 1).timeline = TimelineId(78);
  EXPECT_TRUE(Make().quorum_lost);
  EXPECT_FALSE(Make().IsUnsafe());
}

TEST_F(RecoveryPlan, ADurableLsnAboveTheSurvivorsLogRefutesTheirProof) {
  Write("ABBA");
  LoseFrom(4);
  WriterPosition& writer = survey_.writers[kTimeline] = {{2, 1}, Lsn(4), {{Pg(1), Lsn(3)}}};
  EXPECT_FALSE(Make().IsUnsafe());
  writer.vdl = Lsn(5);
  EXPECT_EQ(Main().fate, Fate::kMayLack);
  EXPECT_FALSE(Make().FindPg(Pg(0))->proven);
  writer.epoch = {1, 1};
  EXPECT_FALSE(Make().IsUnsafe()) << "the next epoch may have backtracked";
  writer = {{2, 1}, Lsn(4), writer.pgcls};
  for (const int n : {1, 2, 3}) Lag(n, 1, 2);
  EXPECT_EQ(Main().fate, Fate::kCut) << "only the second PG lacks a record";
  survey_.writers.clear();
  for (const int n : {1, 2, 3}) Lag(n, 0, 1);
  EXPECT_TRUE(Make().IsUnsafe()) << "the survivors have heard of LSN 4";
}

TEST_F(RecoveryPlan, AQuarantinedDiskIsUsedOnlyIfTheOthersProveNothing) {
  Write("ABA");
  Node(1).report->quarantined = true;
  LoseFrom(5);
  EXPECT_TRUE(Make().quorum_lost);
  EXPECT_FALSE(Make().IsUnsafe());
  EXPECT_EQ(Make().nodes[0].state, DiskState::kLost);
  LoseFrom(4);
  for (const int n : {2, 3}) Lag(n, 0, 1);
  EXPECT_EQ(Main().fate, Fate::kMayLack);
  EXPECT_EQ(Main().commit.lsn, Lsn(3));
  EXPECT_FALSE(Make().registers_proven);
}

TEST_F(RecoveryPlan, ADropRecordIsCarriedOverAndKeepsItsVolumeAway) {
  LoseFrom(3);
  Node(1).registers[compute::DropKey(kTimeline)] = {{1, 1}, {1, 1}, "main"};
  EXPECT_EQ(Make().volumes.size(), 1) << "the drop may have failed before it freed the name";
  for (const int n : {1, 2}) Node(n).registers.erase("name/main");
  EXPECT_TRUE(Make().volumes.empty());
  EXPECT_TRUE(Make().pgs.empty());
  EXPECT_EQ(Make().registers.at(compute::DropKey(kTimeline)), "main");
}

TEST_F(RecoveryPlan, AMovedSeatCountsAndStaysWithItsHolder) {
  LoseFrom(4);
  const NodeId founder("removed");
  survey_.roster[0] = {founder, Disk(1).az, Incarnation(9)};
  Node(1).report->seat = founder;
  Node(1).report->voters = {{founder, Disk(1).incarnation, 1, Disk(1).node}};
  const Plan plan = Make();
  EXPECT_TRUE(plan.registers_proven);
  EXPECT_TRUE(plan.nodes[0].founder);
  EXPECT_EQ(plan.FindNode(founder), nullptr);
}

TEST_F(RecoveryPlan, AnUnreadableLogEndsOnlyAVolumeThatHasNoOtherCopy) {
  Write("ABA");
  LoseFrom(3);
  survey_.read_records = [intact = survey_.read_records](const Copy& copy,
                                                         const quorum::PgPath& history, Lsn from) {
    return copy.node == Disk(1).node ? absl::DataLossError("n1: bad block")
                                     : intact(copy, history, from);
  };
  EXPECT_EQ(Main().commit.lsn, Lsn(3));
  LoseFrom(2);
  EXPECT_THAT(Main().why_gone, HasSubstr("n1: bad block"));
}

TEST_F(RecoveryPlan, ASpareTakesOneSeatOfItsZoneAndTheCopiesThatFit) {
  LoseFrom(4);
  const NodeId spare("n7");
  survey_.nodes.push_back({spare, Disk(6).az, quorum::DiskReport{}});
  Plan plan = Make();
  for (const int i : {3, 4, 5}) plan.nodes[i].vacant = true;
  for (quorum::SegmentReport& segment : Node(1).report->segments) segment.bytes = 100;
  Node(7).report->free_bytes = 150;
  EXPECT_THAT(AssignSpares({{Disk(1).node, *Node(1).report}, {spare, *Node(7).report}}, plan),
              testing::ElementsAre("n7 takes copies of n5", "n7 takes the vote of n5"));
  EXPECT_EQ(plan.pgs[0].places[4].node, spare);
  EXPECT_EQ(plan.pgs[1].places[4].node, Disk(5).node);
}

TEST_F(RecoveryPlan, ARebuildThatCopiesTheSamePagesAgainIsNotWaitedFor) {
  const std::vector<PlannedVolume> volumes = {Main()};
  for (const int n : {4, 5, 6}) Node(n).report->segments[0].fill.emplace();
  quorum::FillProgress& fill = *Node(6).report->segments[0].fill;
  fill.pages = 100;
  Instant now;
  RebuildWatch watch(now);
  const auto waits_with = [&](uint64_t pages_left) {
    fill.pages_left = pages_left;
    fill.bytes += 1000;
    now = now + Duration::Seconds(20);
    return watch.ShouldWait(HealthOf(survey_), volumes, now);
  };
  for (const uint64_t left : {90, 80, 70, 100}) EXPECT_TRUE(waits_with(left));
  EXPECT_FALSE(waits_with(70));
  EXPECT_THAT(CheckCopies(HealthOf(survey_), volumes[0]).ToString(),
              HasSubstr("n4, n5, n6: still rebuilding"));
}

}  // namespace
}  // namespace hexad::control
