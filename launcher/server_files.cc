#include "launcher/server_files.h"

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/runner_name.h"
#include "launcher/replicas/replica_id.h"
#include "process/read_file.h"
#include "process/write_file.h"

namespace hexad::launcher {
namespace {

constexpr mode_t kServerFileMode = 0600;  // errors quote the server's log

nlohmann::json StoryToJson(const control::Story& story) {
  return {{"what", story.what}, {"why", story.why}, {"next", story.next}};
}

control::Story StoryFromJson(const nlohmann::json& from) {
  return {.what = from.at("what"), .why = from.at("why"), .next = from.at("next")};
}

nlohmann::json EndpointToJson(const control::EndpointSpec& spec) {
  return {{"replicas", spec.replicas},
          {"pool", spec.pool},
          {"pause_after_ms", spec.pause_after_ms},
          {"max_lag_ms", spec.max_lag_ms},
          {"reader_port", spec.reader_port},
          {"server_port", spec.server_port},
          {"pooled_port", spec.pooled_port},
          {"pooled_reader_port", spec.pooled_reader_port}};
}

control::EndpointSpec EndpointFromJson(const nlohmann::json& from) {
  return {.replicas = from.at("replicas"),
          .pool = from.at("pool"),
          .pause_after_ms = from.at("pause_after_ms"),
          .max_lag_ms = from.at("max_lag_ms"),
          .reader_port = from.at("reader_port"),
          .server_port = from.at("server_port"),
          .pooled_port = from.at("pooled_port"),
          .pooled_reader_port = from.at("pooled_reader_port")};
}

std::string DumpServerJson(const nlohmann::json& value) {
  return value.dump(1, ' ', /*ensure_ascii=*/false, nlohmann::json::error_handler_t::replace) +
         "\n";
}

template <class T, class Decode>
absl::StatusOr<T> ReadServerJson(const std::string& path, const Decode& decode) {
  const auto text = hexad::process::ReadFile(path);
  if (!text.ok()) return text.status();
  try {
    return decode(nlohmann::json::parse(*text));
  } catch (const nlohmann::json::exception& error) {
    return absl::DataLossError(error.what());
  }
}

}  // namespace

std::string SavedServer::address() const { return absl::StrCat("127.0.0.1:", spec.port); }

absl::StatusOr<SavedServer> LoadServer(const ClusterDir& dir, const std::string& volume) {
  for (const LegacyServer& old : dir.record().legacy_servers) {
    if (old.volume != volume) continue;
    const int port = ParseAddress(old.address).value_or(HostPort()).port;
    return SavedServer{.volume = volume,
                       .spec = {.generation = 1,
                                .engine = old.engine,
                                .port = port,
                                .stopped = old.retired || port == 0}};
  }
  const std::string path = dir.server_folder(volume) + "/server.json";
  auto server = ReadServerJson<SavedServer>(path, [&](const nlohmann::json& from) {
    SavedServer saved{.volume = volume};
    from.at("generation").get_to(saved.spec.generation);
    from.at("engine").get_to(saved.spec.engine);
    from.at("port").get_to(saved.spec.port);
    from.at("options").get_to(saved.spec.options);
    from.at("stopped").get_to(saved.spec.stopped);
    saved.spec.use_reserve = from.value("use_reserve", false);
    if (from.contains("endpoint")) saved.spec.endpoint = EndpointFromJson(from.at("endpoint"));
    saved.spec.adjusted_in = from.value("adjusted_in", uint64_t{0});
    saved.spec.adjusted_from = from.value("adjusted_from", uint64_t{0});
    saved.error = StoryFromJson(from.at("error"));
    return saved;
  });
  if (server.ok() ? server->spec.IsValid() : !absl::IsDataLoss(server.status())) return server;
  return control::Failed(absl::StatusCode::kDataLoss,
                         {path + " is damaged", std::string(server.status().message()),
                          "restore it from the storage nodes: " + control::Command({"up"})});
}

absl::Status SaveServer(const ClusterDir& dir, const SavedServer& server) {
  const std::string folder = dir.server_folder(server.volume);
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (!error) std::filesystem::permissions(folder, std::filesystem::perms::owner_all, error);
  if (error) return absl::ErrnoToStatus(error.value(), "cannot create " + folder);
  const nlohmann::json out = {{"generation", server.spec.generation},
                              {"engine", server.spec.engine},
                              {"port", server.spec.port},
                              {"options", server.spec.options},
                              {"stopped", server.spec.stopped},
                              {"use_reserve", server.spec.use_reserve},
                              {"endpoint", EndpointToJson(server.spec.endpoint)},
                              {"adjusted_in", server.spec.adjusted_in},
                              {"adjusted_from", server.spec.adjusted_from},
                              {"error", StoryToJson(server.error)}};
  const std::string text = DumpServerJson(out);
  if (nlohmann::json::parse(text).at("options") != out.at("options")) {
    return control::WrongUsage({"server options must be valid UTF-8", "",
                                control::Command({server.spec.engine, "--help"})});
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
  const auto decode = [](const nlohmann::json& from) {
    return ServerRun{.candidate = from.at("candidate"),
                     .generation = from.at("generation"),
                     .has_served = from.at("has_served"),
                     .backtracked_for = from.at("backtracked_for")};
  };
  return ReadServerJson<ServerRun>(dir.server_folder(volume) + "/run.json", decode)
      .value_or(ServerRun());
}

absl::Status SaveServerRun(const ClusterDir& dir, const std::string& volume, const ServerRun& run) {
  const nlohmann::json out = {{"candidate", run.candidate},
                              {"generation", run.generation},
                              {"has_served", run.has_served},
                              {"backtracked_for", run.backtracked_for}};
  return process::WriteFileAtomically(dir.server_folder(volume) + "/run.json", DumpServerJson(out),
                                      kServerFileMode);
}

std::string ActiveCandidate(const ClusterDir& dir, const std::string& volume) {
  if (dir.record().standbys.empty() || !HasServer(dir, volume)) return "";
  const ServerRun run = LoadServerRun(dir, volume);
  return dir.record().FindCompute(run.candidate) ? run.candidate : kCompute;
}

std::string EncodeReport(const SupervisorReport& report) {
  return DumpServerJson({{"pid", report.pid},
                         {"generation", report.generation},
                         {"phase", static_cast<int>(report.phase)},
                         {"has_storage", report.has_storage},
                         {"mount", report.mount},
                         {"failure", StoryToJson(report.failure)},
                         {"incident", StoryToJson(report.incident)}});
}

std::string ReportPath(const ClusterDir& dir, const std::string& volume,
                       const std::string& candidate) {
  return absl::StrCat(dir.server_folder(volume), "/", candidate, ".report");
}

std::vector<SupervisorReport> LoadReports(const ClusterDir& dir, const std::string& volume) {
  const auto decode = [](const nlohmann::json& from) {
    return SupervisorReport{.pid = from.at("pid"),
                            .generation = from.at("generation"),
                            .phase = static_cast<ServerPhase>(from.at("phase").get<int>()),
                            .has_storage = from.at("has_storage"),
                            .mount = from.at("mount"),
                            .failure = StoryFromJson(from.at("failure")),
                            .incident = StoryFromJson(from.at("incident"))};
  };
  std::vector<SupervisorReport> reports;
  for (const ComputeRecord& compute : dir.record().Computes()) {
    const auto supervisor = dir.Remembered(SupervisorName(volume, compute.id));
    if (!supervisor || StateOf(*supervisor) != ProcessState::kUp) continue;
    const auto read = ReadServerJson<SupervisorReport>(ReportPath(dir, volume, compute.id), decode);
    // A new supervisor has not replaced its predecessor's report yet.
    const bool is_current = read.ok() && read->pid == supervisor->pid;
    reports.push_back(is_current ? *read : SupervisorReport{.pid = supervisor->pid});
    reports.back().candidate = compute.id;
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
