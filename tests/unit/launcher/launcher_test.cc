// The launcher's memory, its way of knowing a process again, and what it says a loss would cost.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "control/status/slack.h"
#include "launcher/cluster_dir.h"
#include "launcher/machine/ports.h"
#include "launcher/plan.h"
#include "launcher/plan_cluster.h"
#include "launcher/record_json.h"
#include "launcher/targets.h"
#include "process/messages/explain.h"
#include "process/wait.h"
#include "tests/unit/launcher/picture_health.h"

namespace hexad::launcher {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;

class Folder {
 public:
  Folder() {
    std::string pattern = testing::TempDir() + "/hexad-launcher-XXXXXX";
    root_ = mkdtemp(pattern.data());
  }
  ~Folder() { fs::remove_all(root_); }
  std::string path() const { return root_ + "/cluster"; }

 private:
  std::string root_;
};

ClusterRecord SixNodes() { return *PlanCluster({}); }

TEST(PlanClusterTest, SixNodesOverThreeAzsAreTheDefault) {
  const ClusterRecord record = SixNodes();
  ASSERT_EQ(record.nodes.size(), 6u);
  EXPECT_EQ(record.nodes[0].az, "a");
  EXPECT_EQ(record.nodes[3].az, "b");
  EXPECT_EQ(record.nodes[5].id, "n6");
  EXPECT_THAT(record.Azs(), ElementsAre("a", "b", "c"));
  EXPECT_EQ(record.volume, "main");
}

TEST(PlanClusterTest, AnUpThatAsksForAnotherClusterIsWrongUsage) {
  const ClusterRecord record = SixNodes();
  EXPECT_TRUE(CheckSameCluster({}, record).ok());
  EXPECT_TRUE(
      CheckSameCluster(
          {.nodes = 6, .azs = 3, .topology_file = {}, .volume = "main", .direct_log = {}}, record)
          .ok());
  for (const ClusterRequest& other :
       {ClusterRequest{.nodes = 9, .azs = {}, .topology_file = {}, .volume = {}, .direct_log = {}},
        ClusterRequest{.nodes = {}, .azs = 2, .topology_file = {}, .volume = {}, .direct_log = {}},
        ClusterRequest{
            .nodes = {}, .azs = {}, .topology_file = {}, .volume = "other", .direct_log = {}}}) {
    EXPECT_EQ(process::ExitCodeOf(CheckSameCluster(other, record)), process::ExitCode::kUsage);
  }
}

TEST(PortBlocks, OneClaimedAfterAPowerLossIsListed) {
  const Folder folder;
  fs::create_directory(folder.path());
  std::ofstream(folder.path() + "/port-blocks") << kFirstBlock << "\n" << std::string(6, '\0');
  const auto block = ClaimExtraPortBlock(folder.path());
  ASSERT_TRUE(block.ok()) << block.status();
  ReleasePortBlock(*block, folder.path());
  EXPECT_THAT(ExtraPortBlocks(folder.path()), ElementsAre(kFirstBlock, *block));
}

TEST(PortBlocks, ACopyThatCannotDropItsOriginalsBlockReportsIt) {
  const Folder original;
  const Folder copy;
  fs::create_directory(original.path());
  std::ofstream(original.path() + "/lock") << "";
  const auto block = ClaimExtraPortBlock(original.path());
  ASSERT_TRUE(block.ok()) << block.status();
  fs::copy(original.path(), copy.path());
  const std::string draft = copy.path() + "/port-blocks.new." + std::to_string(getpid());
  fs::create_directory(draft);  // fails the write, even for root
  EXPECT_THAT(std::string(KeepExtraPortBlocks(copy.path()).status().message()),
              HasSubstr("cannot write " + copy.path() + "/port-blocks"));

  fs::remove(draft);
  EXPECT_THAT(KeepExtraPortBlocks(copy.path()).value_or(std::vector<int>()), ElementsAre(*block));
  EXPECT_THAT(ExtraPortBlocks(copy.path()), ElementsAre());
  ReleasePortBlock(*block, original.path());
}

TEST(Targets, NamesNodesZonesAndProcesses) {
  const ClusterRecord record = SixNodes();
  EXPECT_THAT(*ResolveTarget(record, "n3"), ElementsAre("n3"));
  EXPECT_THAT(*ResolveTarget(record, "az:b"), ElementsAre("n3", "n4"));
  EXPECT_THAT(*ResolveTarget(record, "compute"), ElementsAre("compute"));
  const auto unknown = ResolveTarget(record, "az:z");
  EXPECT_EQ(process::ExitCodeOf(unknown.status()), process::ExitCode::kUsage);
  EXPECT_THAT(std::string(unknown.status().message()), HasSubstr("az:c"));
}

TEST(Record, SurvivesTheWayToDiskAndBack) {
  ClusterRecord record = SixNodes();
  record.port_block = 7300;
  record.cluster = UINT64_MAX - 1;  // no double could hold it
  record.forming = Forming::kForming;
  record.nodes[2].incarnation = 0x123456789abcdef0;
  record.nodes[2].address = "127.0.0.1:7303";
  const auto back = DecodeRecord(EncodeRecord(record));
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(EncodeRecord(*back), EncodeRecord(record));
  EXPECT_EQ(back->cluster, record.cluster);
  EXPECT_EQ(back->nodes[2].incarnation, record.nodes[2].incarnation);
}

// Clusters from before the direct log was the default take it, unless they were told not to.
TEST(Record, LogsAreDirectUnlessSomebodyChoseOtherwise) {
  ClusterRecord record = SixNodes();
  EXPECT_TRUE(record.direct_log);
  record.direct_log = false;
  const std::string chosen = EncodeRecord(record);
  EXPECT_FALSE(DecodeRecord(chosen)->direct_log);
  std::string older = chosen;
  older.replace(older.find("\"ordinary_log\": true"), 20, "\"direct_log\": false");
  EXPECT_TRUE(DecodeRecord(older)->direct_log);
}

TEST(Record, RemembersServersAndLoadsWithoutAny) {
  ClusterRecord record = SixNodes();
  record.legacy_servers = {{"shop", "postgres", "127.0.0.1:7381", {"-c", "work_mem=64MB"}}};
  const std::string text = EncodeRecord(record);
  const auto back = DecodeRecord(text);
  ASSERT_TRUE(back.ok()) << back.status();
  ASSERT_EQ(back->legacy_servers.size(), 1u);
  EXPECT_EQ(back->legacy_servers[0].engine, "postgres");
  EXPECT_EQ(back->legacy_servers[0].address, "127.0.0.1:7381");
  EXPECT_THAT(back->legacy_servers[0].options, ElementsAre("-c", "work_mem=64MB"));
  std::string older = text;  // whoever wrote it knew no servers
  older.replace(older.find("\"servers\""), 3, "\"X_");
  const auto old = DecodeRecord(older);
  ASSERT_TRUE(old.ok()) << old.status();
  EXPECT_TRUE(old->legacy_servers.empty());
}

TEST(Record, EveryTruncationIsAnErrorAndNoCrash) {
  const std::string whole = EncodeRecord(SixNodes());
  for (size_t length = 0; length + 2 < whole.size(); ++length) {
    EXPECT_FALSE(DecodeRecord(whole.substr(0, length)).ok()) << length;
  }
}

TEST(Record, EveryFieldIsNeeded) {
  const std::string whole = EncodeRecord(SixNodes());
  for (const std::string field : {"port_block", "address", "sql", "volume", "clones", "faults"}) {
    std::string without = whole;
    without.replace(without.find("\"" + field + "\""), 3, "\"X_");
    EXPECT_EQ(DecodeRecord(without).status().code(), absl::StatusCode::kDataLoss) << field;
  }
}

TEST(ClusterDirTest, PortsAreChosenOnceAndNotSharedByTwoClusters) {
  const Folder one;
  const Folder two;
  auto first = ClusterDir::Create(one.path(), SixNodes(), true);
  auto second = ClusterDir::Create(two.path(), SixNodes(), true);
  ASSERT_TRUE(first.ok() && second.ok()) << first.status() << second.status();
  EXPECT_NE(first->record().port_block, second->record().port_block);
  const auto again = ClusterDir::Open(one.path());
  ASSERT_TRUE(again.ok());
  EXPECT_EQ(EncodeRecord(again->record()), EncodeRecord(first->record()));
  EXPECT_EQ(ClusterDir::Create(one.path(), SixNodes(), true).status().code(),
            absl::StatusCode::kAlreadyExists);
  ASSERT_TRUE(first->Wipe().ok());
  ASSERT_TRUE(second->Wipe().ok());
  EXPECT_FALSE(fs::exists(one.path()));
}

TEST(ClusterDirTest, WipeDeletesTheDraftsOfKilledCommands) {
  const Folder folder;
  auto dir = ClusterDir::Create(folder.path(), SixNodes(), true);
  ASSERT_TRUE(dir.ok());
  for (const char* file : {"cluster.json", "topology.toml", "port-blocks", "faults.jsonl"})
    std::ofstream(folder.path() + "/" + file + ".new.17") << "half";
  ASSERT_TRUE(dir->Wipe().ok());
  EXPECT_FALSE(fs::exists(folder.path()));
}

TEST(ClusterDirTest, WipeKeepsWhatIsNotOurs) {
  const Folder folder;
  auto dir = ClusterDir::Create(folder.path(), SixNodes(), true);
  ASSERT_TRUE(dir.ok());
  std::ofstream(folder.path() + "/notes.txt") << "mine";
  ASSERT_TRUE(dir->Wipe().ok());
  EXPECT_TRUE(fs::exists(folder.path() + "/notes.txt"));
  EXPECT_FALSE(fs::exists(folder.path() + "/cluster.json"));
}

TEST(ProcessTest, IsKnownByMoreThanItsPid) {
  const Folder folder;
  const auto sleeper = Spawn({{"/bin/sleep", "100"}, testing::TempDir() + "/hexad-sleeper.log"});
  ASSERT_TRUE(sleeper.ok()) << sleeper.status();
  EXPECT_EQ(StateOf(*sleeper), ProcessState::kUp);

  ProcessIdentity reused = *sleeper;
  reused.start_ticks -= 1;  // the same pid, started at another time
  EXPECT_EQ(StateOf(reused), ProcessState::kDown);
  EXPECT_TRUE(absl::IsNotFound(Signal(reused, SIGKILL)));
  ProcessIdentity before_boot = *sleeper;
  before_boot.boot_id = "another boot";
  EXPECT_TRUE(absl::IsNotFound(Signal(before_boot, SIGKILL)));
  EXPECT_EQ(StateOf(*sleeper), ProcessState::kUp) << "nobody was hurt";

  ASSERT_TRUE(Signal(*sleeper, SIGSTOP).ok());
  const auto becomes = [&](ProcessState state) {
    return process::WaitUntil({"a change of state", process::Millis(30'000), ""},
                              [&]() -> absl::StatusOr<bool> { return StateOf(*sleeper) == state; });
  };
  EXPECT_TRUE(becomes(ProcessState::kPaused).ok());
  ASSERT_TRUE(Signal(*sleeper, SIGKILL).ok());
  EXPECT_TRUE(becomes(ProcessState::kDown).ok());
}

// The linker moves the old program away and deletes it; whoever runs it is still to be found.
TEST(ProcessTest, OutlivesItsProgramsFile) {
  const std::string program = testing::TempDir() + "/hexad-rebuilt";
  fs::copy_file("/bin/sleep", program, fs::copy_options::overwrite_existing);
  const auto sleeper = Spawn({{program, "100"}, testing::TempDir() + "/hexad-sleeper.log"});
  ASSERT_TRUE(sleeper.ok()) << sleeper.status();
  fs::rename(program, program + ".old");
  EXPECT_EQ(StateOf(*sleeper), ProcessState::kUp);
  fs::remove(program + ".old");
  EXPECT_EQ(StateOf(*sleeper), ProcessState::kUp);
  EXPECT_TRUE(Signal(*sleeper, SIGKILL).ok());
}

TEST(ProcessTest, AProgramThatIsNotThereIsAnError) {
  const auto none = Spawn({{"/nonexistent/hexad-storage-node"}, testing::TempDir() + "/none.log"});
  EXPECT_FALSE(none.ok());
  EXPECT_THAT(std::string(none.status().message()), HasSubstr("cluster-scripts/build"));
}

TEST(ProcessTest, ThoseStartedTogetherShareANewSessionWhateverBecomesOfOne) {
  const std::string log = testing::TempDir() + "/hexad-sleeper.log";
  const auto all = SpawnTogether(
      {{{"/bin/sleep", "100"}, log}, {{"/nonexistent/node"}, log}, {{"/bin/sleep", "101"}, log}});
  ASSERT_EQ(all.size(), 3u);
  ASSERT_TRUE(all[0].ok() && all[2].ok());
  EXPECT_THAT(std::string(all[1].status().message()), HasSubstr("No such file"));
  // The kernel closes the descriptors, which ends the spawn, before it publishes the arguments.
  const auto has_arguments = [&]() -> absl::StatusOr<bool> {
    return ArgumentsOf(all[2]->pid).size() > 1;
  };
  EXPECT_TRUE(
      process::WaitUntil({"its arguments", process::Millis(30'000), ""}, has_arguments).ok());
  EXPECT_THAT(ArgumentsOf(all[2]->pid), ElementsAre("/bin/sleep", "101"));
  EXPECT_EQ(getsid(all[0]->pid), getsid(all[2]->pid));
  EXPECT_NE(getsid(all[0]->pid), getsid(0));
  EXPECT_NE(getpgid(all[0]->pid), getpgid(all[2]->pid)) << "a signal to one group ends one";
  EXPECT_TRUE(Signal(*all[0], SIGKILL).ok());
  EXPECT_TRUE(Signal(*all[2], SIGKILL).ok());
}

TEST(WaitTest, SaysWhatItWaitedFor) {
  const absl::Status in_vain =
      process::WaitUntil({"n3 to answer", process::Millis(30), "hexad logs n3"},
                         []() -> absl::StatusOr<bool> { return false; });
  EXPECT_TRUE(absl::IsDeadlineExceeded(in_vain));
  EXPECT_THAT(std::string(in_vain.message()), HasSubstr("for n3 to answer"));
  EXPECT_TRUE(absl::IsCancelled(
      process::WaitUntil({.what_for = "x", .next = "", .interrupted = [] { return true; }},
                         []() -> absl::StatusOr<bool> { return false; })));
}

// A volume with one PG of six segments, some nodes of which are down.
control::ClusterStatus PictureWithDown(const std::vector<std::string>& down) {
  control::ClusterStatus cluster;
  control::PgPicture pg;
  for (const NodeRecord& record : SixNodes().nodes) {
    control::NodePicture node;
    node.id = record.id;
    node.az = record.az;
    const bool is_down = std::ranges::find(down, record.id) != down.end();
    node.state = is_down ? control::NodeState::kDown : control::NodeState::kUp;
    cluster.nodes.push_back(node);
    pg.membership.members.push_back({NodeId(record.id), AzId(record.az), Incarnation(1)});
  }
  control::VolumePicture volume;
  volume.name = "main";
  volume.pgs.push_back(pg);
  cluster.volumes.push_back(volume);
  return WithHealth(cluster);
}

TEST(SlackTest, AWholeClusterCanLoseAnAzAndANodeAndStillRead) {
  const control::ClusterStatus cluster = PictureWithDown({});
  const control::VolumeSlack slack = control::SlackOf(cluster.volumes[0], cluster);
  EXPECT_EQ(slack.write.nodes, 2);
  EXPECT_EQ(slack.write.azs, 1);
  EXPECT_EQ(slack.read.nodes, 3);
  EXPECT_EQ(slack.read.az_plus_nodes, 1);
  EXPECT_EQ(slack.up, 6);
}

TEST(SlackTest, AnAmnesiacNodeCountsForNothing) {
  control::ClusterStatus cluster = PictureWithDown({"n1", "n2"});
  cluster.nodes[2].state = control::NodeState::kAmnesiac;
  cluster = WithHealth(cluster);
  const control::VolumeSlack slack = control::SlackOf(cluster.volumes[0], cluster);
  EXPECT_FALSE(slack.can_write);
  EXPECT_TRUE(slack.can_read);
}

TEST(SlackTest, AFullDiskIsReadAndStoresNothing) {
  control::ClusterStatus cluster = PictureWithDown({});
  cluster.compute_answers = true;
  const auto takes_writes = [&] {
    return control::TakesWrites(cluster.volumes[0], WithHealth(cluster));
  };
  for (size_t i = 0; i < 2; ++i) cluster.nodes[i].disk_full = true;
  EXPECT_TRUE(takes_writes());
  cluster.nodes[2].disk_full = true;
  cluster = WithHealth(cluster);
  const control::VolumeSlack slack = control::SlackOf(cluster.volumes[0], cluster);
  EXPECT_EQ(slack.up, 6);
  EXPECT_EQ(slack.full, 3);
  EXPECT_TRUE(slack.can_read);
  EXPECT_FALSE(takes_writes());
}

TEST(SlackTest, NoWriteSucceedsWithoutAWriter) {
  control::ClusterStatus cluster = PictureWithDown({});
  EXPECT_FALSE(control::TakesWrites(cluster.volumes[0], cluster)) << "the compute is down";
  cluster.compute_answers = true;
  EXPECT_TRUE(control::TakesWrites(cluster.volumes[0], cluster))
      << "it opens the volume for who asks";
  cluster.volumes[0].mode = compute::VolumeMode::kFenced;
  EXPECT_FALSE(control::TakesWrites(cluster.volumes[0], cluster));
  cluster.volumes[0].writer = kBench;
  EXPECT_TRUE(control::TakesWrites(cluster.volumes[0], cluster));
}

TEST(PlanTest, LosingAnAzIsAllowedAndTheNextNodeIsRefused) {
  Plan plan{.action = Action::kKill, .target = "az:a", .processes = {}, .costs = {}, .remarks = {}};
  plan.costs.volumes = control::CostOfLosing(PictureWithDown({}), {"n1", "n2"});
  EXPECT_FALSE(plan.costs.BreakAPromise());
  EXPECT_TRUE(CheckAllowed(plan, false).ok());

  plan.target = "n3";
  plan.costs.volumes = control::CostOfLosing(PictureWithDown({"n1", "n2"}), {"n3"});
  EXPECT_TRUE(plan.costs.volumes[0].BreaksWrite());
  EXPECT_FALSE(plan.costs.volumes[0].BreaksRead());
  const absl::Status refused = CheckAllowed(plan, false);
  EXPECT_EQ(process::ExitCodeOf(refused), process::ExitCode::kRefused);
  EXPECT_THAT(std::string(refused.message()), HasSubstr("--force"));
  EXPECT_TRUE(CheckAllowed(plan, true).ok());
}

TEST(PlanTest, WhatIsBrokenAlreadyIsNotBrokenAgain) {
  Plan plan{.action = Action::kKill, .target = "n6", .processes = {}, .costs = {}, .remarks = {}};
  plan.costs.volumes =
      control::CostOfLosing(PictureWithDown({"n1", "n2", "n3", "n4", "n5"}), {"n6"});
  EXPECT_FALSE(plan.costs.BreakAPromise());
}

}  // namespace
}  // namespace hexad::launcher
