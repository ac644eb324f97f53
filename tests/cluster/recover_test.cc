// The drill of `hexad recover`: real processes lose three, four and six disks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "compute/io/cluster_nodes.h"
#include "compute/io/grpc_node_calls.h"
#include "compute/io/register_client.h"
#include "control/admin_client.h"
#include "launcher/machine/ports.h"
#include "launcher/volumes.h"
#include "process/read_file.h"
#include "process/wait.h"
#include "tests/cluster/port_holder.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

class Recover : public testing::Test {
 protected:
  void Begin(const launcher::ClusterRequest& request = {}) { cluster_.emplace(request); }
  launcher::Launcher& launcher() { return cluster_->launcher(); }
  std::string Path(const std::string& name) const { return cluster_->folder().root() + "/" + name; }

  Outcome Run(const std::vector<std::string>& words, int exit_code = 0) {
    Outcome outcome = cluster_->Run(words);
    EXPECT_EQ(outcome.exit_code, exit_code) << words.front() << ": " << outcome.Said();
    // As each command does: a killed run may have started a node, and not noted its pid.
    launcher().dir().LookForProcesses();
    return outcome;
  }
  static void Await(const std::string& what, const std::function<bool()>& done) {
    const absl::Status waited = process::WaitUntil({what, process::Millis(60'000), ""}, done);
    EXPECT_TRUE(waited.ok()) << waited;
  }
  // A recovery ends with its report. With a folder in that place, one that outruns its kill stays
  // unfinished all the same.
  std::string BlockReport() {
    const std::string id = Run({"recover", "--dry-run", "--json"}).Json().at("new_cluster");
    std::string report = absl::StrCat(launcher().dir().recovery_folder(), "/report-", id, ".json");
    fs::create_directory(report);
    return report;
  }
  // Kills a recovery as soon as it has said this.
  void KillRecoveryAt(const std::string& words, std::vector<std::string> command) {
    const std::string log = Path(absl::StrCat("recover-", ++runs_, ".log"));
    command.insert(command.end(), {"--dir", cluster_->folder().cluster()});
    const BackgroundHexad run(command, log);
    const auto said = [&] { return process::ReadFile(log).value_or(""); };
    Await(words, [&] { return !run.running() || said().find(words) != std::string::npos; });
    const absl::Status killed = launcher::Signal(run.identity(), SIGKILL);
    EXPECT_TRUE(killed.ok() || absl::IsNotFound(killed)) << killed;
    Await("the recovery to exit", [&] { return !run.running(); });
    EXPECT_THAT(said(), HasSubstr(words));
  }
  // The report has no name before the first run. That run cannot outrun its kill either: it cannot
  // start the lost node n6 while its port is taken.
  void KillFirstRecoveryAt(const std::string& words, std::vector<std::string> command) {
    const PortHolder port(
        launcher::ParseAddress(launcher().record().FindNode("n6")->address)->port);
    ASSERT_TRUE(port.held());
    KillRecoveryAt(words, std::move(command));
  }
  static nlohmann::json VolumeIn(const nlohmann::json& plan, const std::string& name) {
    for (const nlohmann::json& volume : plan.at("volumes")) {
      if (volume.at("name") == name) return volume;
    }
    return nullptr;
  }

  std::unique_ptr<compute::Cluster> Connect() {
    return launcher::ConnectToNodes(launcher().dir()).value();
  }
  // One commit that writes `text` to these pages.
  static Lsn Commit(compute::Volume& volume, const std::vector<uint32_t>& pages,
                    const std::string& text) {
    compute::Mtr mtr = volume.BeginMtr();
    for (const uint32_t page : pages) EXPECT_TRUE(mtr.Write(PageNo(page), 0, text).ok());
    const Lsn lsn = volume.Commit(std::move(mtr)).value();
    EXPECT_TRUE(volume.WaitDurable(lsn, Duration::Seconds(60)).ok());
    return lsn;
  }
  static std::string TextOf(compute::Volume& volume, uint32_t page) {
    return volume.ReadNewest(PageNo(page)).value().page.substr(0, 3);
  }
  // Until n1 and n2 hold the volume's newest commit, and have heard that it is durable.
  void AwaitHeard(const compute::Volume& volume, Lsn lsn);
  // Gives the name a higher ballot than a few new decisions reach by counting.
  void DecideOften(const std::string& name);

  std::optional<ScratchCluster> cluster_;
  int runs_ = 0;
};

void Recover::AwaitHeard(const compute::Volume& volume, Lsn lsn) {
  const uint64_t timeline = volume.Status().manifest.timeline.value();
  Await("n1 and n2 to hear the VDL", [&] {
    int heard = 0;
    for (const auto& node : launcher().client().DescribeNodes(
             {true, true, false, false, false, false}, true, process::Millis(30'000))) {
      for (int i = 0; node.ok() && i < node->segments_size(); ++i) {
        const v1::SegmentDescription& segment = node->segments(i);
        heard += segment.timeline() == timeline &&
                 std::min(segment.vdl_heard(), segment.scl()) >= lsn.value();
      }
    }
    return heard == 2;
  });
}

void Recover::DecideOften(const std::string& name) {
  const Duration timeout = Duration::Seconds(60);
  compute::RegisterClient registers(std::make_shared<compute::GrpcNodeCalls>(
      compute::ConnectNodes(launcher().record().Topology(), timeout).value()));
  for (int i = 0; i < 20; ++i) {
    const auto same = [](const std::string& value) { return value; };
    EXPECT_THAT(registers.Change("name/" + name, timeout, same).value(), testing::Not(""));
  }
}

TEST_F(Recover, ThreeDisksLoseNothingThroughKilledRunsAndAnOldDiskIsNotBelieved) {
  ASSERT_NO_FATAL_FAILURE(Begin());
  EXPECT_THAT(Run({"recover", "--yes", "--unsafe"}, 3).err, HasSubstr("no quorum is lost"));
  const std::string acks = Path("acks");
  const BackgroundHexad bench({"bench", "write", "--seconds", "3600", "--ack-log", acks, "--dir",
                               cluster_->folder().cluster()},
                              Path("bench.log"));
  Await("commits", [&] { return fs::exists(acks) && fs::file_size(acks) > 50'000; });
  ASSERT_TRUE(launcher().Kill({"n2", "n5", "n6"}).ok());

  EXPECT_THAT(Run({"recover", "--dry-run"}).out,
              HasSubstr("Volume bench: nothing acknowledged is missing"));
  EXPECT_THAT(Run({"recover"}, 3).err, HasSubstr("--yes"));
  EXPECT_EQ(launcher().StateOf("compute"), launcher::ProcessState::kUp);

  KillFirstRecoveryAt("n2's data is kept", {"recover", "--yes"});
  EXPECT_THAT(Run({"up"}, 1).err, HasSubstr("is not finished"));
  EXPECT_THAT(Run({"doctor"}, 1).out, HasSubstr("hexad recover"));
  const std::string report = BlockReport();
  KillRecoveryAt("new cluster id", {"recover"});
  fs::remove(report);
  const nlohmann::json done = Run({"recover", "--json"}).Json();
  EXPECT_FALSE(done.at("unsafe"));
  EXPECT_TRUE(fs::exists(done.at("report").get<std::string>()));
  EXPECT_GT(cluster_->ProveAcknowledged(acks), 0);

  // The old disk of n5 comes back. It disturbs nobody, and counts for nothing.
  const std::string n5 = launcher().dir().data_folder("n5");
  ASSERT_TRUE(launcher().Stop({"n5"}).ok());
  fs::rename(n5, n5 + ".new");
  fs::rename(n5 + ".old", n5);
  EXPECT_THAT(Run({"up"}).err, HasSubstr("n5's data directory belongs to another cluster"));
  ASSERT_TRUE(launcher().Start({"n5"}).ok());
  ASSERT_TRUE(launcher().Kill({"n1"}).ok());
  Run({"sql", "-c", "create table after_the_loss (a int)"});
  ASSERT_TRUE(launcher().Kill({"n3"}).ok());
  const nlohmann::json again = Run({"recover", "--dry-run", "--json"}).Json();
  EXPECT_EQ(again.at("nodes").at(4).at("state"), "lost");
  EXPECT_FALSE(again.at("unsafe"));
}

TEST_F(Recover, FourDisksLeaveEachVolumeAtItsLastWholeCommit) {
  launcher::ClusterRequest request;
  request.faults = true;
  ASSERT_NO_FATAL_FAILURE(Begin(request));
  Lsn whole, last_of_idle;
  {
    const auto nodes = Connect();
    ASSERT_TRUE(nodes->Create("torn", {.pages_per_pg = 4}).ok());
    ASSERT_TRUE(nodes->Create("idle", {.pages_per_pg = 4}).ok());
    DecideOften("torn");
    const auto torn = nodes->Open("torn", {}).value();
    const auto idle = nodes->Open("idle", {}).value();
    Commit(*idle, {4}, "old");
    Commit(*torn, {0, 4}, "one");
    whole = Commit(*torn, {4, 0}, "two");
    AwaitHeard(*torn, whole);
    // n1 and n2 miss a commit of the second PG, and then get later ones of the first.
    Run({"cut", "n1,n2", "n3,n4,n5,n6"});
    ASSERT_TRUE(launcher().Stop({"n1", "n2"}).ok());
    Commit(*torn, {4}, "bad");
    ASSERT_TRUE(launcher().Start({"n1", "n2"}).ok());
    Await("the writers to reach n1 and n2", [&] {
      return std::ranges::all_of(std::array{torn, idle}, [](const auto& volume) {
        const auto members = volume->Status().pgs.front().members;
        return std::ranges::none_of(members, [](auto& m) { return compute::StateOf(m) == "down"; });
      });
    });
    AwaitHeard(*torn, Commit(*torn, {0}, "bad"));
    last_of_idle = Commit(*idle, {0}, "new");
    AwaitHeard(*idle, last_of_idle);
    ASSERT_TRUE(launcher().Kill({"n3", "n4", "n5", "n6"}).ok());
  }
  EXPECT_THAT(Run({"recover", "--yes"}, 3).err, HasSubstr("--unsafe"));
  const nlohmann::json plan = Run({"recover", "--dry-run", "--json"}).Json();
  EXPECT_EQ(VolumeIn(plan, "torn")["fate"], "cut");
  EXPECT_EQ(VolumeIn(plan, "torn")["whole_to"], whole.value());
  EXPECT_EQ(VolumeIn(plan, "idle")["fate"], "may_lack");
  EXPECT_EQ(VolumeIn(plan, "idle")["whole_to"], last_of_idle.value());

  KillFirstRecoveryAt("n3's data is kept", {"recover", "--yes", "--unsafe"});
  const std::string report = BlockReport();
  KillRecoveryAt("new cluster id", {"recover"});
  // A program that starts meanwhile may hear the four new disks alone.
  ASSERT_TRUE(launcher().Stop({"n1", "n2"}).ok());
  const auto early =
      compute::Cluster::Connect(launcher().record().Topology(), Duration::Seconds(60));
  EXPECT_TRUE(early.value()->Find("idle").ok());
  KillRecoveryAt("the new disks are rebuilt", {"recover"});
  KillRecoveryAt("decided anew", {"recover"});
  fs::remove(report);
  EXPECT_THAT(Run({"recover"}).out, HasSubstr(absl::StrCat("torn opened at LSN ", whole.value())));
  ASSERT_TRUE(launcher().Kill({"n1", "n2"}).ok());
  const auto nodes = Connect();
  const auto torn = nodes->Open("torn", {}).value();
  EXPECT_EQ(TextOf(*torn, 0) + TextOf(*torn, 4), "twotwo");
  Commit(*torn, {0, 4, 8}, "new");
  const auto idle = nodes->Open("idle", {}).value();
  EXPECT_EQ(TextOf(*idle, 0) + TextOf(*idle, 4), "newold");
}

TEST_F(Recover, SixDisksLeaveAnEmptyClusterAndTheOldFolders) {
  ASSERT_NO_FATAL_FAILURE(Begin());
  ASSERT_TRUE(launcher().Kill({"n1", "n2", "n3", "n4", "n5", "n6"}).ok());
  EXPECT_THAT(Run({"recover", "--yes", "--unsafe"}, 3).err, HasSubstr("is down"));
  ASSERT_TRUE(launcher().dir().WipeData("n1").ok());
  ASSERT_TRUE(launcher().Start({"n1"}).ok());
  EXPECT_THAT(Run({"recover", "--yes"}, 3).out, HasSubstr("Volume main: GONE"));
  Run({"recover", "--yes", "--unsafe"});
  EXPECT_FALSE(fs::is_empty(launcher().dir().data_folder("n6") + ".old"));
  Run({"sql", "-c", "create table after_the_loss (a int)"});
}

}  // namespace
}  // namespace hexad::cluster_test
