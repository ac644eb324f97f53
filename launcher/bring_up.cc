#include "launcher/bring_up.h"

#include "absl/strings/str_cat.h"
#include "control/upgrade.h"
#include "launcher/dynamodb/addresses.h"
#include "launcher/faults.h"
#include "launcher/record_json.h"
#include "launcher/replicas/sql_replicas.h"
#include "launcher/server_files.h"
#include "launcher/serving.h"
#include "launcher/starter.h"
#include "launcher/taken_ports.h"
#include "launcher/users/allowed_users.h"
#include "launcher/volumes.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "servers/endpoint/link.h"

namespace hexad::launcher {
namespace {

absl::StatusOr<ClusterDir> OpenOrCreate(const std::string& folder, const ClusterRequest& request,
                                        const LauncherOptions& options) {
  auto dir = ClusterDir::Open(folder);
  if (dir.ok() && dir->record().on_hosts()) {
    return process::Refused(
        {folder + " holds a cluster on hosts", "its processes cannot be started here", ""});
  }
  if (dir.ok()) {
    RETURN_IF_ERROR(CheckSameCluster(request, dir->record()));
    return dir;
  }
  if (!absl::IsNotFound(dir.status())) return dir.status();
  ASSIGN_OR_RETURN(auto record, PlanCluster(request));
  auto made = ClusterDir::Create(folder, record, !request.topology_file);
  if (absl::IsAlreadyExists(made.status())) return ClusterDir::Open(folder);  // another `up` did it
  if (made.ok()) {
    options.say(absl::StrCat("new cluster in ", folder, ": ", record.nodes.size(), " nodes in ",
                             record.Azs().size(), " AZs"));
  }
  return made;
}

// Unlike ports these may change. They hold for the processes that start from now on.
absl::Status KeepSettings(Launcher& launcher, const ClusterRequest& request) {
  const ClusterRecord& before = launcher.record();
  ClusterRecord record = before;
  record.direct_log = request.direct_log.value_or(record.direct_log);
  record.repair_after_ms = request.repair_after_ms.value_or(record.repair_after_ms);
  record.fill_rate = request.fill_rate.value_or(record.fill_rate);
  record.cache = record.cache.With(request.cache);
  record.faults = record.faults || request.faults;
  if (record.faults != before.faults && !(launcher.InState(ProcessState::kUp).empty() &&
                                          launcher.InState(ProcessState::kPaused).empty())) {
    return process::Refused(
        {"--faults cannot be added while the cluster runs",
         "every process must reconnect through a relay",
         absl::StrCat(process::Command({"down"}), " && ", process::Command({"up", "--faults"}))});
  }
  if (record.repair_after_ms != before.repair_after_ms &&
      launcher.WriterState() != ProcessState::kDown) {
    launcher.options().say(absl::StrCat("--repair-after takes effect when the compute restarts: ",
                                        process::Command({"restart", kCompute})));
  }
  if (record.fill_rate != before.fill_rate && !launcher.InState(ProcessState::kUp).empty()) {
    launcher.options().say("--fill-rate takes effect when each node restarts");
  }
  if (record.cache != before.cache && !launcher.InState(ProcessState::kUp).empty()) {
    launcher.options().say("the cache settings take effect when each compute or server restarts");
  }
  if (EncodeRecord(record) == EncodeRecord(before)) return absl::OkStatus();
  return launcher.dir().Save(record);
}

absl::Status KeepAllowedUsers(const Launcher& launcher, const AllowedUsers& allowed) {
  RETURN_IF_ERROR(
      control::RequireUserFilter(launcher.cluster(), "cannot change the allowed users"));
  RETURN_IF_ERROR(allowed.Save(launcher.dir().folder()));
  const std::string names = allowed.Describe();
  launcher.options().say(absl::StrCat(
      names.empty()
          ? "the databases admit only the cluster's owner"
          : "the databases also admit " + names + ", as their superuser unless that has a password",
      "; open connections stay"));
  return absl::OkStatus();
}

ProcessNames NodesIn(const Launcher& launcher, ProcessState state) {
  ProcessNames names;
  for (const NodeRecord& node : launcher.record().nodes) {
    if (launcher.StateOf(node.id) == state) names.push_back(node.id);
  }
  return names;
}

// A compute ends if what it is to open does not exist; somebody else may have dropped a clone.
absl::Status ForgetDroppedClones(Launcher& launcher, compute::Cluster& cluster) {
  ClusterRecord record = launcher.record();
  for (const std::string& clone : launcher.record().clones) {
    const auto found = cluster.Find(clone);
    if (!found.ok() && !absl::IsNotFound(found.status())) return found.status();
    if (!found.ok()) std::erase(record.clones, clone);
  }
  if (record.clones == launcher.record().clones) return absl::OkStatus();
  return launcher.dir().Save(record);
}

// A volume that nobody can tell of now, because too few nodes are up, is opened once they are.
absl::Status PrepareVolumes(Launcher& launcher) {
  ASSIGN_OR_RETURN(auto cluster, ConnectToNodes(launcher.dir()));
  const absl::Status made = EnsureVolume(launcher, *cluster, launcher.record().volume);
  return made.ok() ? ForgetDroppedClones(launcher, *cluster) : made;
}

// A standby that is removed may be the writer: one of the computes that stay then takes over.
absl::Status KeepStandbys(Launcher& launcher, const ClusterRequest& request) {
  ClusterRecord record = launcher.record();
  const size_t before = record.standbys.size();
  if (request.standbys.value_or(before) == static_cast<int>(before)) return absl::OkStatus();
  ASSIGN_OR_RETURN(auto standbys, PlanStandbys(record, *request.standbys));
  for (const ComputeRecord& standby : standbys) {
    if (!HasServer(launcher.dir(), standby.id)) continue;
    return process::WrongUsage(
        {"a standby cannot be called " + standby.id, "a server of this cluster has that name", ""});
  }
  ProcessNames removed;
  for (size_t i = standbys.size(); i < before; ++i) {
    const std::string& id = record.standbys[i].id;
    removed.push_back(id);
    for (const std::string& name : SupervisorNames(launcher.dir(), id)) removed.push_back(name);
  }
  RETURN_IF_ERROR(launcher.Stop(removed));
  record.standbys = std::move(standbys);
  if (!record.dynamodb.empty()) RETURN_IF_ERROR(AssignDynamodbAddresses(record));
  absl::Status done = launcher.Save(record);
  if (done.ok()) done = launcher.dir().WriteComputesFile();
  if (done.ok() && launcher.StateOf(kRelay) != ProcessState::kDown) done = RenewLinks(launcher);
  return done;
}

absl::Status KeepReplicas(Launcher& launcher, const ClusterRequest& request) {
  const ClusterRecord& before = launcher.record();
  if (!request.replicas || *request.replicas == std::ssize(before.replicas))
    return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto record, WithSqlReplicas(before, *request.replicas));
  for (const std::string& mount : MountNames(launcher.dir())) {
    if (record.FindReplica(mount) == nullptr) continue;
    return process::WrongUsage(
        {"a replica cannot be called " + mount, "a mounted volume has that name", ""});
  }
  ProcessNames removed;
  for (const ComputeRecord& replica : before.replicas) {
    if (record.FindReplica(replica.id) == nullptr) removed.push_back(replica.id);
  }
  absl::Status done = launcher.Stop(removed);
  if (done.ok()) done = launcher.Save(record);
  if (done.ok())
    endpoint::QueryEndpoint(launcher.dir().folder(), kCompute);  // it rereads the record
  if (done.ok() && launcher.StateOf(kRelay) != ProcessState::kDown) done = RenewLinks(launcher);
  return done;
}

absl::Status StartSqlReplicas(Launcher& launcher) {
  ProcessNames down;
  for (const ComputeRecord& replica : launcher.record().replicas) {
    if (launcher.StateOf(replica.id) == ProcessState::kDown) down.push_back(replica.id);
  }
  if (launcher.record().replicas.empty() || NodesIn(launcher, ProcessState::kUp).empty()) {
    return absl::OkStatus();
  }
  return down.empty() ? absl::OkStatus() : launcher.StartEach(down);
}

absl::Status StartEndpointOfComputes(Launcher& launcher) {
  const bool is_needed = !launcher.record().replicas.empty() || !launcher.record().dynamodb.empty();
  if (!is_needed || NodesIn(launcher, ProcessState::kUp).empty()) return absl::OkStatus();
  absl::Status listens = StartEndpoint(launcher, kCompute);
  if (absl::IsCancelled(listens)) return listens;
  if (!listens.ok()) launcher.Add(std::move(listens));
  return absl::OkStatus();
}

// After the writer: a standby that finds none would take over.
absl::Status StartStandbys(Launcher& launcher) {
  if (launcher.WriterState() == ProcessState::kDown) return absl::OkStatus();
  ProcessNames down;
  for (const ComputeRecord& compute : launcher.record().Computes()) {
    if (launcher.StateOf(compute.id) == ProcessState::kDown) down.push_back(compute.id);
  }
  return down.empty() ? absl::OkStatus() : launcher.StartEach(down);
}

absl::Status StartCompute(Launcher& launcher) {
  if (launcher.WriterState() != ProcessState::kDown) {
    RETURN_IF_ERROR(launcher.EnsureRelay());
    absl::Status open = AwaitVolumes(launcher, {});
    if (absl::IsCancelled(open)) return open;
    if (!open.ok()) launcher.Add(open);
    return absl::OkStatus();
  }
  if (NodesIn(launcher, ProcessState::kUp).empty()) return absl::OkStatus();
  const absl::Status prepared = PrepareVolumes(launcher);
  if (!prepared.ok() && !absl::IsUnavailable(prepared)) launcher.Add(prepared);
  return launcher.StartEach({kCompute});
}

// A new cluster needs all its nodes to be formed; one that was formed works without some of them.
absl::Status StartNodes(Launcher& launcher) {
  const ProcessNames down = NodesIn(launcher, ProcessState::kDown);
  const bool formed = launcher.record().forming == Forming::kFormed;
  RETURN_IF_ERROR(formed ? launcher.StartEach(down) : launcher.Start(down));
  return launcher.EnsureFormed().status();
}

absl::Status StartWhatIsDown(Launcher& launcher) {
  RETURN_IF_ERROR(launcher.Resume(launcher.InState(ProcessState::kPaused)));
  RETURN_IF_ERROR(LeaveTakenPorts(launcher));
  RETURN_IF_ERROR(StartNodes(launcher));
  RETURN_IF_ERROR(StartCompute(launcher));
  RETURN_IF_ERROR(StartStandbys(launcher));
  RETURN_IF_ERROR(StartSqlReplicas(launcher));
  return StartEndpointOfComputes(launcher);
}

}  // namespace

absl::StatusOr<Launcher> BringUp(const std::string& folder, const ClusterRequest& request,
                                 const LauncherOptions& options) {
  ASSIGN_OR_RETURN(const AllowedUsers allowed, request.allow_users
                                                   ? AllowedUsers::Parse(*request.allow_users)
                                                   : AllowedUsers::Load(folder));
  RETURN_IF_ERROR(CheckUsersCanBeFiltered(allowed));
  ASSIGN_OR_RETURN(auto dir, OpenOrCreate(folder, request, options));
  Launcher launcher(std::move(dir), options);
  ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
  if (request.allow_users) RETURN_IF_ERROR(KeepAllowedUsers(launcher, allowed));
  RETURN_IF_ERROR(launcher.dir().CheckNotRecovering());
  RETURN_IF_ERROR(launcher.dir().CheckTopologyFile());
  RETURN_IF_ERROR(KeepSettings(launcher, request));
  RETURN_IF_ERROR(KeepStandbys(launcher, request));
  RETURN_IF_ERROR(KeepReplicas(launcher, request));

  absl::Status up = StartWhatIsDown(launcher);
  if (up.ok()) return launcher;
  if (absl::IsCancelled(up) && !launcher.started().empty()) {
    launcher.options().say("interrupted: stopping what was started");
    // An orderly stop may take longer than a command may go on after Ctrl-C. The next `up`
    // would take a node that is still ending for one that runs.
    absl::Status killed = launcher.Kill(launcher.started());
    if (!killed.ok() && !absl::IsNotFound(killed)) return killed;
  }
  return up;
}

}  // namespace hexad::launcher
