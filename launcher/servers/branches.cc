#include "launcher/servers/branches.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "compute/repair/drops.h"
#include "control/jobs/job_registers.h"
#include "control/volume_policy.h"
#include "launcher/dynamodb/serve_tables.h"
#include "launcher/hosts/plan_hosts.h"
#include "launcher/look.h"
#include "launcher/mounts.h"
#include "launcher/servers/guard_checks.h"
#include "launcher/servers/hosts/host_control.h"
#include "launcher/servers/leftovers.h"
#include "launcher/servers/options/branch_logins.h"
#include "launcher/time_travel.h"
#include "launcher/volumes.h"
#include "process/backtrack_file.h"
#include "process/status_macros.h"
#include "servers/engines/password_hash.h"
#include "servers/settings/init_scripts.h"

namespace hexad::launcher {
namespace {

using compute::VolumeId;

template <class T>
absl::StatusOr<std::optional<T>> IfFound(absl::StatusOr<T> found) {
  if (absl::IsNotFound(found.status())) return std::optional<T>();
  RETURN_IF_ERROR(found.status());
  return std::optional<T>(*std::move(found));
}

// Only the segments know that of a clone by an older release.
std::string ParentNameOf(const Launcher& launcher, const compute::VolumeEntry& volume) {
  if (volume.policy.created_ms > 0) return volume.policy.parent;
  const control::ClusterStatus cluster = CollectStatus(launcher);
  const auto found = std::ranges::find(cluster.volumes, volume.name, &control::VolumePicture::name);
  return found == cluster.volumes.end() ? "" : found->parent;
}

// Whether the request continues the reset or the group's clone that has left this spec without a volume.
bool Continues(const BranchRequest& request, const compute::VolumeEntry& parent,
               const control::ServerSpec& spec) {
  if (!request.reset && !request.if_missing) return false;
  if (request.own.shard.exists()) return request.own.shard.group_id == spec.shard.group_id;
  if (spec.volume_id == VolumeId()) return request.reset;  // an older release did not record it
  return spec.cloning_from != VolumeId() && parent.policy.Owns(spec.cloning_from);
}

absl::Status CheckMayReset(const Launcher& launcher, const compute::VolumeEntry& volume,
                           servers::GuardOverrides overrides) {
  const std::string& name = volume.name;
  RETURN_IF_ERROR(control::RefuseIfProtected(launcher.cluster(), name));
  const std::string what = "cannot reset volume " + name;
  if (const auto mount = FindMount(launcher.dir(), name); mount && mount->serves.empty())
    return process::Refused(
        {what, "it is mounted at " + mount->folder, process::Command({"umount", name})});
  ASSIGN_OR_RETURN(const auto nodes, launcher.cluster().ConnectNodes());
  ASSIGN_OR_RETURN(const auto jobs, control::JobRegisters(nodes).List());
  for (const control::JobStatus& job : jobs) {
    if (job.id.volume != name || absl::IsNotFound(job.spec.status())) continue;
    return process::Refused({what, absl::StrCat("it has a ", NameOf(job.id.kind)),
                             process::Command(job.id.StopWords())});
  }
  GuardChecks checks;
  checks.readers = servers::VolumeReaders::Find(launcher.cluster(), ReadersIn(&launcher.dir()))
                       .CheckNone(volume);
  return RefuseIfGuarded(what, checks, overrides);
}

absl::Status CheckBranchSettings(const Launcher& launcher, const BranchRequest& request) {
  const std::string& parent = request.clone.volume();
  const std::string& sql = request.own.init_sql;
  if (sql.empty() && !request.expire_ms) return absl::OkStatus();
  const std::string flag = sql.empty() ? "--expire" : "--init-sql";
  ASSIGN_OR_RETURN(const auto server, IfFound(FindServerSpec(launcher, parent)));
  if (!server && sql.empty() && HoldsTables(launcher, parent)) return absl::OkStatus();
  if (!server || (!sql.empty() && server->engine == "redis")) {
    return process::WrongUsage({flag + " does not apply to a clone of " + parent,
                                server ? "Redis runs no SQL" : "that volume has no database server",
                                "omit " + flag});
  }
  ASSIGN_OR_RETURN(const auto scripts,
                   servers::ReadInitScripts(launcher.cluster(), parent, *server));
  return servers::CheckInitScripts({scripts.All(), sql});
}

// Those of an older release are recognized by their age, which a reset of their parent would invalidate.
absl::Status RecordParentInClones(const Launcher& launcher, const compute::VolumeEntry& parent,
                                  VolumeId id) {
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  ASSIGN_OR_RETURN(const auto volumes, engine->List());
  for (const compute::VolumeEntry& volume : volumes) {
    if (volume.policy.parent_id == id || !volume.policy.IsCloneOf(parent.name, parent.policy))
      continue;
    const absl::Status changed = control::ChangeVolumePolicy(
        launcher.cluster(), volume, [id](compute::VolumePolicy& policy) { policy.parent_id = id; });
    if (!absl::IsNotFound(changed)) RETURN_IF_ERROR(changed);
  }
  return absl::OkStatus();
}

// Its server's spec stays, with its ports.
absl::Status DropForReset(Launcher& launcher, const std::string& name, const BranchPlan& plan,
                          VolumeId id) {
  if (plan.server) {
    RETURN_IF_ERROR(StopServer(launcher, plan.server->engine, name));
    servers::SavedServer server{name, *plan.server};
    server.spec.volume_id = id;
    server.spec.cloning_from = plan.parent.id();
    RETURN_IF_ERROR(SaveStoppedServer(launcher, server).status());
  }
  if (!plan.existing) return absl::OkStatus();
  RETURN_IF_ERROR(RecordParentInClones(launcher, *plan.existing, id));
  const bool is_in_compute =
      std::ranges::count(launcher.record().clones, name) > 0 || HoldsTables(launcher, name);
  if (is_in_compute) RETURN_IF_ERROR(ForgetClone(launcher, name));
  RETURN_IF_ERROR(CheckNoUserMount(launcher.cluster(), name));
  if (plan.server) RETURN_IF_ERROR(SaveBranchLogins(launcher, {name, *plan.server}));
  ASSIGN_OR_RETURN(const auto nodes, launcher.cluster().ConnectNodes());
  // The nodes may still count the writer that has just stopped.
  const bool force = is_in_compute || plan.server.has_value();
  const absl::Status dropped = compute::DropVolume(nodes, plan.existing->timeline,
                                                   {name, plan.existing->first_pg.pg}, force);
  // Another machine's reset has given the name to a new volume.
  RETURN_IF_ERROR(force && absl::IsFailedPrecondition(dropped)
                      ? absl::AbortedError(dropped.message())
                      : dropped);
  return process::AnnounceBacktrack(launcher.dir().backtrack_file());
}

// With `has_new_data`, an existing server inherits from the parent again.
absl::Status SettleBranchServer(Launcher& launcher, const BranchRequest& request,
                                bool has_new_data) {
  const std::string& name = request.clone.name();
  OwnSettings own = request.own;
  ASSIGN_OR_RETURN(auto server, IfFound(FindServerSpec(launcher, name)));
  if (!server) return InheritServer(launcher, request.clone.volume(), name, own);
  if (server->volume_id != VolumeId() && server->volume_id != own.volume_id)
    return absl::AbortedError("another command has changed volume " + name);
  ASSIGN_OR_RETURN(servers::InitScripts scripts,
                   servers::ReadInitScripts(launcher.cluster(), name, *server));
  if (own.init_sql.empty()) own.init_sql = scripts.own;
  if (has_new_data) return InheritServer(launcher, request.clone.volume(), name, own);
  if (std::exchange(scripts.own, own.init_sql) == own.init_sql) return absl::OkStatus();
  RETURN_IF_ERROR(StopServer(launcher, server->engine, name));
  servers::SavedServer changed{name, *server};
  changed.spec.volume_id = own.volume_id;
  return SaveServerWithScripts(launcher, changed, scripts).status();
}

// A clone on another machine, which has lost the name to this one, may have replaced its settings.
absl::Status SettleExistingBranch(Launcher& launcher, const BranchRequest& request,
                                  bool has_new_data) {
  constexpr int kAttempts = 5;
  absl::Status settled = SettleBranchServer(launcher, request, has_new_data);
  for (int attempt = 1; attempt < kAttempts && absl::IsAborted(settled); ++attempt) {
    ASSIGN_OR_RETURN(const VolumeId id, ForgetEarlierServer(launcher, request.clone.name()));
    if (id != request.own.volume_id) break;
    settled = SettleBranchServer(launcher, request, has_new_data);
  }
  return settled;
}

// Removes the leftovers of both names. Returns the id that the branch has, or will have.
absl::StatusOr<VolumeId> PrepareBranch(Launcher& launcher, const BranchRequest& request,
                                       const BranchPlan& plan) {
  const auto inherited = FindServerSpec(launcher, plan.parent.name);
  if (inherited.ok() && !plan.parent.policy.Owns(inherited->volume_id))
    RETURN_IF_ERROR(ForgetEarlierServer(launcher, plan.parent.name).status());
  const auto is_continued = [&plan](const control::ServerSpec& spec) {
    return !plan.existing && plan.server == spec;
  };
  ASSIGN_OR_RETURN(const VolumeId id, PrepareName(launcher, request.clone.name(), is_continued));
  const bool is_as_planned = plan.existing ? id != VolumeId() && plan.existing->policy.Owns(id)
                                           : plan.server || id == VolumeId();
  if (!is_as_planned)
    return absl::AbortedError("another command has changed volume " + request.clone.name());
  return id == VolumeId() ? VolumeId(RandomId()) : id;
}

// The SQL and the group are stored first, so that the volume never exists without them.
absl::StatusOr<control::CloneResult> CloneAfterSettings(Launcher& launcher, BranchRequest request,
                                                        const BranchPlan& plan) {
  if (plan.server) request.own.cloning_from = plan.parent.id();
  ASSIGN_OR_RETURN(const auto parent, IfFound(FindServerSpec(launcher, plan.parent.name)));
  if (!request.own.init_sql.empty() || request.own.shard.exists() ||
      (parent && parent->has_init_sql))
    RETURN_IF_ERROR(SettleBranchServer(launcher, request, /*has_new_data=*/true));
  request.clone.set_id(request.own.volume_id.value());
  return CloneVolume(launcher, request.clone);
}

}  // namespace

absl::Status CheckIsCloneOf(const Launcher& launcher, const compute::VolumeEntry& volume,
                            const compute::VolumeEntry& parent, bool resets) {
  const std::string what = absl::StrCat("volume ", volume.name, " is not a clone of ", parent.name);
  if (ParentNameOf(launcher, volume) != parent.name)
    return process::Refused({what, "", "choose another name, or let --branch derive one"});
  if (resets || volume.policy.parent.empty() || volume.policy.IsCloneOf(parent.name, parent.policy))
    return absl::OkStatus();
  return process::Refused(
      {what, "its parent was an earlier volume of that name", "to replace its data, add --reset"});
}

std::string BranchVolumeName(const std::string& parent, const std::string& git_name) {
  constexpr size_t kMaxParentBytes = 20;
  constexpr size_t kMaxReadableBytes = 48;  // the hash and a shard's number must fit too
  std::string name = parent.substr(0, kMaxParentBytes) + "-";
  for (const char c : git_name) {
    if (name.size() == kMaxReadableBytes) break;
    if (absl::ascii_isalnum(c)) {
      name += absl::ascii_tolower(c);
    } else if (!name.ends_with('-')) {
      name += '-';
    }
  }
  if (!name.ends_with('-')) name += '-';
  return name + absl::BytesToHexString(servers::Sha256Of(parent + "/" + git_name).substr(0, 5));
}

absl::StatusOr<BranchPlan> PlanBranch(const Launcher& launcher, const BranchRequest& request) {
  const std::string& parent = request.clone.volume();
  const std::string& name = request.clone.name();
  BranchPlan plan;
  RETURN_IF_ERROR(CheckIsNoGroup(launcher, name));
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  ASSIGN_OR_RETURN(plan.parent, engine->Find(parent));
  // In this order: a server without a volume is then no part of a concurrent clone.
  ASSIGN_OR_RETURN(plan.server, IfFound(FindServerSpec(launcher, name)));
  ASSIGN_OR_RETURN(plan.existing, IfFound(engine->Find(name)));
  if (plan.server && !(plan.existing ? plan.existing->policy.Owns(plan.server->volume_id)
                                     : Continues(request, plan.parent, *plan.server))) {
    plan.server.reset();
  }
  RETURN_IF_ERROR(CheckBranchSettings(launcher, request));
  if (!plan.existing) {
    if (plan.server && !plan.parent.policy.Owns(plan.server->cloning_from)) {
      const std::string& group = plan.server->shard.group;
      return process::Refused({group + " is an unfinished clone of another group", "",
                               process::Command({"volume", "drop", group})});
    }
    if (!request.reset || request.if_missing || plan.server) return plan;
    return process::Failed(absl::StatusCode::kNotFound,
                           {"there is no volume " + name + " to reset", "", "add --if-missing"});
  }
  if (!request.if_missing && !request.reset)
    return absl::AlreadyExistsError("volume " + name + " exists already");
  RETURN_IF_ERROR(CheckIsCloneOf(launcher, *plan.existing, plan.parent, request.reset));
  if (plan.server && plan.server->shard.exists() && !request.own.shard.exists())
    return process::Refused(
        {"volume " + name + " is a shard of " + plan.server->shard.group, "", "name the group"});
  if (request.reset) {
    RETURN_IF_ERROR(CheckMayReset(launcher, *plan.existing, request.overrides));
  } else if (request.expire_ms > 0 && plan.existing->policy.parent.empty()) {
    return process::Refused({"volume " + name + " cannot expire",
                             "an older release made it, and recorded none of its clones",
                             "add --reset"});
  }
  return plan;
}

absl::StatusOr<Branch> EnsureBranch(Launcher& launcher, BranchRequest request) {
  const std::string& name = request.clone.name();
  absl::Status raced = absl::AbortedError("another command has changed volume " + name);
  ASSIGN_OR_RETURN(const BranchPlan plan, PlanBranch(launcher, request));
  ASSIGN_OR_RETURN(request.own.volume_id, PrepareBranch(launcher, request, plan));
  Branch branch{.was_reset = request.reset && (plan.existing || plan.server),
                .was_serving = plan.existing && plan.server && !plan.server->stopped};
  const bool clones = branch.was_reset || !plan.existing;  // --if-missing may finish a reset
  // A server without a port has never started, and has only what it inherited.
  if (clones && plan.server && plan.server->port != 0) request.own.options = plan.server->options;
  if (branch.was_reset) RETURN_IF_ERROR(DropForReset(launcher, name, plan, request.own.volume_id));
  if (clones) {
    const auto made = CloneAfterSettings(launcher, request, plan);
    if (absl::IsAlreadyExists(made.status()) && (request.if_missing || request.reset)) return raced;
    ASSIGN_OR_RETURN(branch.made, made);
  }
  RETURN_IF_ERROR(SettleExistingBranch(launcher, request, branch.made && plan.server));
  const uint64_t old_max_bytes = plan.existing ? plan.existing->policy.max_bytes : 0;
  if (request.max_bytes || (clones && old_max_bytes != 0))
    RETURN_IF_ERROR(SetSizeLimit(launcher, name, request.max_bytes.value_or(old_max_bytes)));
  const int64_t old_expire_ms = plan.existing ? plan.existing->policy.expire_ms : 0;
  if (!request.expire_ms && old_expire_ms == 0) return branch;
  const auto volume = control::FindVolume(launcher.cluster(), name);
  const auto set = [&](compute::VolumePolicy& policy) {
    policy.expire_ms = request.expire_ms.value_or(old_expire_ms);
  };
  const absl::Status changed =
      volume.ok() ? control::ChangeVolumePolicy(launcher.cluster(), *volume, set) : volume.status();
  RETURN_IF_ERROR(absl::IsNotFound(changed) ? raced : changed);
  return branch;
}

absl::StatusOr<servers::RunningServer> ServeBranch(Launcher& launcher,
                                                   const v1::CloneVolumeRequest& branch,
                                                   const servers::EndpointChange& endpoint) {
  ASSIGN_OR_RETURN(const control::ServerSpec own, FindServerSpec(launcher, branch.name()));
  servers::ServerRequest request{
      .engine = own.engine, .volume = branch.name(), .endpoint = endpoint};
  if (own.port == 0) {
    ASSIGN_OR_RETURN(const control::ServerSpec parent, FindServerSpec(launcher, branch.volume()));
    request.endpoint = ChangeFromDefaults(parent.endpoint, endpoint);
    request.cache = parent.cache;
  }
  PauseIfExpiring(launcher, request);
  RETURN_IF_ERROR(CheckServerRequest(launcher, request));
  return Serve(launcher, request);
}

// If the volume or its server cannot be read, the start reports that.
void PauseIfExpiring(const Launcher& launcher, servers::ServerRequest& request) {
  const auto server = FindServerSpec(launcher, request.volume);
  if (request.endpoint.pause_after_ms || !server.ok() || server->endpoint.pause_after_ms > 0)
    return;
  const auto volume = control::FindVolume(launcher.cluster(), request.volume);
  if (!volume.ok() || volume->policy.expire_ms == 0) return;
  request.endpoint.pause_after_ms =
      std::clamp<int64_t>(volume->policy.expire_ms / 2, 1'000, 300'000);
}

}  // namespace hexad::launcher
