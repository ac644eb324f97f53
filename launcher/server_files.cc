#include "launcher/server_files.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/runner_name.h"
#include "launcher/replicas/replica_id.h"
#include "process/json/cache_fields.h"
#include "process/json/fields.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/write_file.h"

namespace hexad::launcher {
namespace {

constexpr mode_t kServerFileMode = 0600;  // errors quote the server's log

void EndpointSpecFields(process::JsonValue json, control::EndpointSpec& spec) {
  json.Field("replicas", spec.replicas);
  json.Field("pool", spec.pool);
  json.Field("pause_after_ms", spec.pause_after_ms);
  json.Field("max_lag_ms", spec.max_lag_ms);
  json.Field("reader_port", spec.reader_port);
  json.Field("server_port", spec.server_port);
  json.Field("pooled_port", spec.pooled_port);
  json.Field("pooled_reader_port", spec.pooled_reader_port);
  json.OmittedIf(spec.pool_size == control::EndpointSpec().pool_size, "pool_size", spec.pool_size);
  json.OmittedIf(spec.elastic_replicas == 0, "elastic_replicas", spec.elastic_replicas);
}

void UpgradeSpecFields(process::JsonValue json, control::UpgradeSpec& spec) {
  json.Field("version", spec.version);
  json.Field("lsn", spec.lsn);
}

void ShardSpecFields(process::JsonValue json, control::ShardSpec& spec) {
  json.Field("group", spec.group);
  json.Field("group_id", spec.group_id);
  json.Field("index", spec.index);
  json.Field("count", spec.count);
  json.Field("bus_port", spec.bus_port);
  json.OmittedIfEmpty("backtrack_to", spec.backtrack_to, process::ListOf(process::Unsigned()));
  json.OmittedIfEmpty("clone_at", spec.clone_at, process::ListOf(process::Unsigned()));
  json.OmittedIf(spec.restored_at.empty(), "restored_at", spec.restored_at);
}

void SavedServerFields(process::JsonValue json, servers::SavedServer& server) {
  json.Field("generation", server.spec.generation);
  json.Field("engine", server.spec.engine);
  json.Field("port", server.spec.port);
  json.Field("options", server.spec.options);
  json.Field("stopped", server.spec.stopped);
  json.Defaulted("use_reserve", server.spec.use_reserve);
  json.Defaulted("endpoint", server.spec.endpoint, EndpointSpecFields);
  json.Defaulted("adjusted_in", server.spec.adjusted_in);
  json.Defaulted("adjusted_from", server.spec.adjusted_from);
  process::CacheSettingsField(json, server.spec.cache);
  control::ServerSpec& spec = server.spec;
  json.OmittedIf(spec.program_dirs.empty(), "program_dirs", spec.program_dirs);
  json.OmittedIf(spec.upgrade.version.empty(), "upgrade", spec.upgrade, UpgradeSpecFields);
  json.OmittedIf(!spec.has_init_sql, "has_init_sql", spec.has_init_sql);
  json.OmittedIf(!spec.shard.exists(), "shard", spec.shard, ShardSpecFields);
  json.OmittedIf(spec.volume_id == compute::VolumeId(), "volume_id", spec.volume_id);
  json.OmittedIf(spec.cloning_from == compute::VolumeId(), "cloning_from", spec.cloning_from);
  json.Field("error", server.error, ProblemFields);
}

void ServerRunFields(process::JsonValue json, ServerRun& run) {
  json.Field("candidate", run.candidate);
  json.Field("generation", run.generation);
  json.Field("has_served", run.has_served);
  json.Field("backtracked_for", run.backtracked_for);
}

void SupervisorReportFields(process::JsonValue json, servers::ServerReport& report) {
  json.Field("pid", report.pid);
  json.Field("generation", report.generation);
  json.Field("phase", report.phase);
  bool has_storage = report.quorum != servers::WriteQuorum::kLost;
  json.Field("has_storage", has_storage);
  report.quorum = has_storage ? servers::WriteQuorum::kReached : servers::WriteQuorum::kLost;
  json.Field("mount", report.mount);
  json.Field("failure", report.failure, ProblemFields);
  json.Field("incident", report.incident, ProblemFields);
}

template <class T, class Codec>
std::string ServerFileText(const T& value, Codec codec) {
  return process::WriteJson(value, codec, {.indent = 1}) + "\n";
}

template <class T, class Codec>
absl::StatusOr<T> ReadServerFile(const std::string& path, const T& defaults, Codec codec) {
  ASSIGN_OR_RETURN(const std::string text, process::ReadFile(path));
  return process::ReadJson(text, defaults, codec);
}

}  // namespace

void ProblemFields(process::JsonValue json, process::Problem& story) {
  json.Field("what", story.what);
  json.Field("why", story.why);
  json.Field("next", story.next);
}

absl::StatusOr<servers::SavedServer> LoadServer(const ClusterDir& dir, const std::string& volume) {
  for (const LegacyServer& old : dir.record().legacy_servers) {
    if (old.volume != volume) continue;
    const int port = ParseAddress(old.address).value_or(HostPort()).port;
    return servers::SavedServer{.volume = volume,
                                .spec = {.generation = 1,
                                         .engine = old.engine,
                                         .port = port,
                                         .stopped = old.retired || port == 0}};
  }
  const std::string path = dir.server_folder(volume) + "/server.json";
  auto server = ReadServerFile(path, servers::SavedServer{.volume = volume}, SavedServerFields);
  if (server.ok() ? server->spec.IsValid() : !absl::IsDataLoss(server.status())) return server;
  return process::Failed(absl::StatusCode::kDataLoss,
                         {path + " is damaged", std::string(server.status().message()),
                          "restore it from the storage nodes: " + process::Command({"up"})});
}

absl::Status SaveServer(const ClusterDir& dir, const servers::SavedServer& server) {
  const std::string folder = dir.server_folder(server.volume);
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (!error) std::filesystem::permissions(folder, std::filesystem::perms::owner_all, error);
  if (error) return absl::ErrnoToStatus(error.value(), "cannot create " + folder);
  const std::string text = ServerFileText(server, SavedServerFields);
  ASSIGN_OR_RETURN(const servers::SavedServer stored,
                   process::ReadJson(text, server, SavedServerFields));
  if (stored.spec.options != server.spec.options ||
      stored.spec.program_dirs != server.spec.program_dirs) {
    return process::WrongUsage({"server options must be valid UTF-8", "",
                                process::Command({server.spec.engine, "--help"})});
  }
  return process::WriteFileAtomically(folder + "/server.json", text, kServerFileMode);
}

bool HasServer(const ClusterDir& dir, const std::string& volume) {
  return std::ranges::count(ServerNames(dir), volume) > 0;
}

std::string PauseMarker(const ClusterDir& dir, const std::string& volume) {
  return dir.server_folder(volume) + "/paused";
}

bool IsPaused(const ClusterDir& dir, const std::string& volume) {
  std::error_code absent;
  return std::filesystem::exists(PauseMarker(dir, volume), absent);
}

// Losing this file costs one restart at most.
ServerRun LoadServerRun(const ClusterDir& dir, const std::string& volume) {
  return ReadServerFile(dir.server_folder(volume) + "/run.json", ServerRun(), ServerRunFields)
      .value_or(ServerRun());
}

absl::Status SaveServerRun(const ClusterDir& dir, const std::string& volume, const ServerRun& run) {
  return process::WriteFileAtomically(dir.server_folder(volume) + "/run.json",
                                      ServerFileText(run, ServerRunFields), kServerFileMode);
}

std::string ActiveCandidate(const ClusterDir& dir, const std::string& volume) {
  if (dir.record().standbys.empty() || !HasServer(dir, volume)) return "";
  const ServerRun run = LoadServerRun(dir, volume);
  return dir.record().FindCompute(run.candidate) ? run.candidate : kCompute;
}

std::string EncodeReport(const servers::ServerReport& report) {
  return ServerFileText(report, SupervisorReportFields);
}

std::string ReportPath(const ClusterDir& dir, const std::string& volume,
                       const std::string& candidate) {
  return absl::StrCat(dir.server_folder(volume), "/", candidate, ".report");
}

std::vector<servers::ServerReport> LoadReports(const ClusterDir& dir, const std::string& volume) {
  std::vector<servers::ServerReport> reports;
  for (const ComputeRecord& compute : dir.record().Computes()) {
    const auto supervisor = dir.Remembered(SupervisorName(volume, compute.id));
    if (!supervisor || StateOf(*supervisor) != ProcessState::kUp) continue;
    const auto read = ReadServerFile(ReportPath(dir, volume, compute.id), servers::ServerReport(),
                                     SupervisorReportFields);
    // A new supervisor has not replaced its predecessor's report yet.
    const bool is_current = read.ok() && read->pid == supervisor->pid;
    reports.push_back(is_current ? *read
                                 : servers::ServerReport{.pid = supervisor->pid,
                                                         .quorum = servers::WriteQuorum::kReached});
    reports.back().name = compute.id;
  }
  return reports;
}

ProcessNames SupervisorNames(const ClusterDir& dir, const std::string& candidate) {
  ProcessNames names;
  for (const std::string& volume : ServerNames(dir)) {
    for (const ComputeRecord& compute : dir.record().Computes()) {
      if (candidate.empty() || candidate == compute.id)
        names.push_back(SupervisorName(volume, compute.id));
    }
    if (!candidate.empty()) continue;
    for (const ReplicaId& replica : KnownReplicas(dir, volume)) {
      names.push_back(replica.supervisor());
    }
  }
  return names;
}

std::string RestartMarker(const ClusterDir& dir, const std::string& supervisor) {
  return absl::StrCat(dir.folder(), "/pids/", supervisor, ".restart");
}

absl::Status DisableRestart(const ClusterDir& dir, const std::string& supervisor) {
  if (!supervisor.starts_with(kSupervisorPrefix) && supervisor != kRunner) return absl::OkStatus();
  const std::string marker = RestartMarker(dir, supervisor);
  std::error_code error;
  std::filesystem::remove(marker, error);
  return absl::ErrnoToStatus(error.value(), "cannot remove " + marker);
}

}  // namespace hexad::launcher
