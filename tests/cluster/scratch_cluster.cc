#include "tests/cluster/scratch_cluster.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>

#include "absl/strings/str_cat.h"
#include "control/repair/repairs.h"

namespace hexad::cluster_test {
namespace {

namespace fs = std::filesystem;

launcher::LauncherOptions TestOptions() {
  launcher::LauncherOptions options;
  options.bin_dir = BinDir();
  return options;
}

}  // namespace

ScratchFolder::ScratchFolder() {
  std::string pattern = testing::TempDir() + "/hexad-test-XXXXXX";
  if (mkdtemp(pattern.data()) == nullptr) ADD_FAILURE() << "mkdtemp " << pattern;
  root_ = fs::canonical(pattern);
  guardian_.emplace(root_, cluster());
}

ScratchFolder::~ScratchFolder() {
  if (fs::exists(cluster() + "/cluster.json")) {
    const Outcome down =
        Run({"down", "--wipe", "--ignore-protection", "--ignore-backup", "--ignore-mirror"});
    EXPECT_EQ(down.exit_code, 0) << down.Said();
  }
  std::error_code ignored;
  fs::remove_all(root_, ignored);
}

std::string ScratchFolder::Write(const std::string& name, const std::string& text) const {
  const std::string path = root_ + "/" + name;
  fs::create_directories(fs::path(path).parent_path());
  std::ofstream(path) << text;
  return path;
}

Outcome ScratchFolder::Run(std::vector<std::string> arguments, double deadline_seconds) const {
  arguments.insert(arguments.begin(),
                   {"--dir", cluster()});  // the last ones may be another command
  return Hexad(arguments, deadline_seconds);
}

ScratchCluster::ScratchCluster(const launcher::ClusterRequest& request)
    : launcher_(launcher::BringUp(folder_.cluster(), request, TestOptions())) {
  EXPECT_TRUE(launcher_.ok()) << launcher_.status();
  if (!launcher_.ok()) return;
  for (const absl::Status& trouble : launcher_->troubles()) ADD_FAILURE() << trouble;
}

int ScratchCluster::sql_port() const {
  const std::string& address = launcher_->record().compute_sql;
  return std::atoi(address.substr(address.rfind(':') + 1).c_str());
}

void ScratchCluster::AwaitWhole() {
  auto repairs = control::Repairs::Connect(launcher_->cluster());
  ASSERT_TRUE(repairs.ok()) << repairs.status();
  compute::RepairState now;
  const absl::Status whole = process::WaitUntil(
      {"all to be whole", process::Millis(60'000), ""}, [&]() -> absl::StatusOr<bool> {
        now = repairs->repairer().Look();
        const bool all_count = std::ranges::all_of(now.health.nodes, [](const auto& entry) {
          const compute::NodeHealth& node = entry.second;
          return node.state == compute::NodeState::kUp && (node.votes || !node.founder);
        });
        if (all_count && now.AllIsWell()) return true;
        std::this_thread::sleep_for(std::chrono::milliseconds(40));  // a look costs every node
        return false;
      });
  if (whole.ok()) return;
  std::string open;
  for (const auto& step : now.plan.steps) absl::StrAppend(&open, compute::Describe(step), "\n");
  for (const auto& wait : now.plan.waits) absl::StrAppend(&open, compute::Describe(wait), "\n");
  ADD_FAILURE() << whole << "\n" << open << Run({"status"}).out;
}

uint64_t ScratchCluster::ProveAcknowledged(const std::string& ack_log) const {
  const Outcome verify = Run({"verify", "bench", "--ack-log", ack_log, "--json"}, 120);
  EXPECT_EQ(verify.exit_code, 0) << verify.Said();
  if (verify.exit_code != 0) return 0;
  const nlohmann::json found = verify.Json();
  EXPECT_EQ(found.at("segments"), 6);
  EXPECT_EQ(found.at("present"), found.at("acked"));
  EXPECT_EQ(found.at("partial_mtrs"), 0);
  return found.at("acked").get<uint64_t>();
}

}  // namespace hexad::cluster_test
