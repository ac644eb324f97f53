#include "launcher/local_cluster.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "control/admin_client.h"
#include "launcher/machine/private_files.h"
#include "process/read_file.h"
#include "process/status_macros.h"

namespace hexad::launcher {
namespace {

constexpr size_t kLogTailBytes = size_t{16} << 10;

class DirectorySupervisor final : public control::Supervisor {
 public:
  explicit DirectorySupervisor(ClusterDir dir) : dir_(std::move(dir)) {}

  ProcessState StateOf(const std::string& process) const override { return dir_.StateOf(process); }
  uint64_t InstanceOf(const std::string& process) const override {
    const auto identity = dir_.Remembered(process);
    return identity ? static_cast<uint64_t>(identity->pid) : 0;
  }
  bool HasDeletedStore(const std::string& node) const override {
    const auto identity = dir_.Remembered(node);
    return identity && HoldsDeletedStore(identity->pid);
  }
  absl::Status CheckNotRecovering() const override { return dir_.CheckNotRecovering(); }

 private:
  const ClusterDir dir_;
};

}  // namespace

control::Connections ConnectionsOf(const ClusterDir& dir) {
  topology::Topology nodes = dir.record().Topology();
  nodes.file = dir.topology_file();  // a long run finds added nodes there
  return ConnectionsOf(dir, std::move(nodes));
}

control::Connections ConnectionsOf(const ClusterDir& dir, topology::Topology nodes) {
  const ClusterRecord& record = dir.record();
  nodes.tls_dir = dir.tls_dir();
  control::ClusterSpec spec{.source = dir.shown(),
                            .topology = std::move(nodes),
                            .computes = record.Computes(),
                            .sql_volume = record.volume,
                            .formed = record.forming == Forming::kFormed,
                            .id = ClusterId(record.cluster),
                            .roster = record.Roster(),
                            .repair_after_ms = record.repair_after_ms};
  if (record.on_hosts()) return control::Connections(std::move(spec));
  return control::Connections(std::move(spec), std::make_shared<DirectorySupervisor>(dir));
}

LocalCluster::LocalCluster(ClusterDir dir, LauncherOptions options)
    : dir_(std::move(dir)),
      options_(std::move(options)),
      client_(std::make_shared<control::AdminClient>(ConnectionsOf(dir_))) {}

absl::StatusOr<DirLock> LocalCluster::Lock() {
  auto lock = dir_.Lock();
  if (!lock.ok()) return lock.status();
  RETURN_IF_ERROR(dir_.Reload());
  // Only a warning: a file system without modes must not prevent stopping the cluster.
  const absl::Status restricted =
      record().on_hosts() ? absl::OkStatus() : MakeClusterFilesPrivate(dir_.folder());
  if (!restricted.ok()) options_.say(std::string(restricted.message()));
  client_ = std::make_shared<control::AdminClient>(ConnectionsOf(dir_));
  return lock;
}

absl::Status LocalCluster::Save(const ClusterRecord& record) {
  absl::Status saved = dir_.Save(record);
  client_ = std::make_shared<control::AdminClient>(ConnectionsOf(dir_));
  return saved;
}

ProcessState LocalCluster::StateOf(const std::string& name) const { return dir_.StateOf(name); }

ProcessState LocalCluster::WriterState() const { return StateOf(client_->Writer().id); }

std::string LocalCluster::BenchVolume() const {
  const auto identity = dir_.Remembered(kBench);
  const bool lives = identity && launcher::StateOf(*identity) != ProcessState::kDown;
  return lives ? identity->writes_to : "";
}

std::string LocalCluster::LastLogLines(const std::string& name, size_t lines) const {
  auto text = hexad::process::ReadFile(dir_.log_file(name));
  if (!text.ok() || text->empty()) return "(nothing)";
  const absl::string_view tail =
      absl::string_view(*text).substr(text->size() - std::min(text->size(), kLogTailBytes));
  std::vector<std::string> all = absl::StrSplit(tail, '\n', absl::SkipWhitespace());
  if (all.size() > lines) all.erase(all.begin(), all.end() - static_cast<ptrdiff_t>(lines));
  return absl::StrJoin(all, "\n        ");
}

control::Cluster LocalCluster::cluster() const {
  return {ConnectionsOf(dir_), client_, {options_.say, options_.interrupted}};
}

}  // namespace hexad::launcher
