#include "cli/bench/sweep/own_cluster.h"

#include <linux/magic.h>
#include <sys/vfs.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "cli/started_processes.h"
#include "launcher/bring_up.h"
#include "launcher/faults.h"
#include "launcher/targets.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::sweep {
namespace {

std::string ClusterIn(const std::string& root) { return root + "/cluster"; }

absl::Status KillAndWipe(const std::string& folder) {
  auto dir = launcher::ClusterDir::Open(folder);
  if (!dir.ok()) return absl::IsNotFound(dir.status()) ? absl::OkStatus() : dir.status();
  launcher::Launcher cluster(*std::move(dir), {});
  cluster.dir().LookForProcesses();
  launcher::ProcessNames names = launcher::AllProcesses(cluster.record());
  names.emplace_back(launcher::kRelay);
  RETURN_IF_ERROR(cluster.Kill(names));
  return cluster.dir().Wipe();
}

// The sweep's thread and the one that forces its end may both come here.
absl::Status RemoveRoot(const std::string& root) {
  ABSL_CONST_INIT static absl::Mutex one_at_a_time(absl::kConstInit);
  const absl::MutexLock lock(&one_at_a_time);
  const absl::Status wiped = KillAndWipe(ClusterIn(root));
  std::error_code error;
  if (wiped.ok()) std::filesystem::remove_all(root, error);
  if (wiped.ok() && !error) return absl::OkStatus();
  return process::Failed(absl::StatusCode::kInternal,
                         {absl::StrCat("the sweep's cluster is left in ", root),
                          wiped.ok() ? error.message() : process::ProblemOf(wiped).what,
                          process::Command({"down", "--wipe", "--dir", ClusterIn(root)})});
}

}  // namespace

OwnCluster::OwnCluster(std::string root)
    : root_(std::move(root)), removal_([this] {
        cli::KillStarted(cli::Started::kAll);  // also those that the folder does not remember yet
        RemoveOrSayWhyNot();
      }) {}

OwnCluster::~OwnCluster() {
  if (!removed_) RemoveOrSayWhyNot();
}

void OwnCluster::RemoveOrSayWhyNot() const {
  const absl::Status removed = RemoveRoot(root_);
  if (!removed.ok()) std::cerr << "hexad: " << removed.message() << "\n";
}

absl::StatusOr<std::unique_ptr<OwnCluster>> OwnCluster::Make() {
  const char* chosen = std::getenv("TMPDIR");
  const std::string parent = chosen == nullptr || *chosen == '\0' ? "/tmp" : chosen;
  std::string root = std::filesystem::absolute(parent) / "hexad-sweep-XXXXXX";
  if (mkdtemp(root.data()) == nullptr) {
    const std::string why = std::generic_category().message(errno);
    return process::Failed(
        absl::StatusCode::kFailedPrecondition,
        {"cannot make a folder for the sweep's cluster in " + parent, why,
         "name another place: TMPDIR=/var/tmp " + process::Command({"bench", "sweep"})});
  }
  return std::unique_ptr<OwnCluster>(new OwnCluster(std::move(root)));
}

absl::Status OwnCluster::Start(launcher::LauncherOptions options) {
  options.say = [](const std::string&) {};
  launcher::ClusterRequest request;
  request.faults = true;
  ASSIGN_OR_RETURN(auto started, launcher::BringUp(folder(), request, options));
  launcher_ = std::make_unique<launcher::Launcher>(std::move(started));
  return launcher_->troubles().empty() ? absl::OkStatus() : launcher_->troubles().front();
}

absl::Status OwnCluster::Remove() {
  launcher_.reset();
  removed_ = true;
  return RemoveRoot(root_);
}

std::string OwnCluster::folder() const { return ClusterIn(root_); }

bool OwnCluster::InMemory() const {
  struct statfs system{};
  return statfs(root_.c_str(), &system) == 0 && system.f_type == TMPFS_MAGIC;
}

}  // namespace hexad::sweep
