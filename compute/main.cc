// hexad-compute: opens volumes for writing and serves their pages, or is a read replica.
#include <grpcpp/resource_quota.h>
#include <grpcpp/server_builder.h>
#include <signal.h>
#include <spdlog/spdlog.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <map>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "compute/dynamodb/server/server.h"
#include "compute/host/cluster_client.h"
#include "compute/host/compute_metrics.h"
#include "compute/io/call_thread.h"
#include "compute/io/clocks.h"
#include "compute/server/compute_service.h"
#include "compute/server/computes_file.h"
#include "compute/server/open_volumes.h"
#include "compute/server/repair_thread.h"
#include "compute/server/replica_volumes.h"
#include "compute/server/succession.h"
#include "compute/sql/session/server.h"
#include "process/backtrack_file.h"
#include "process/cache_flags.h"
#include "process/command_line.h"
#include "process/freed_memory.h"
#include "process/metrics/metrics_server.h"
#include "process/server_process.h"
#include "process/users/own_filter.h"
#include "proto/caller.h"
#include "proto/channel.h"
#include "proto/tls/program_tls.h"
#include "proto/version_text.h"
#include "topology/topology.h"

namespace hexad::compute {
namespace {

constexpr int kFailed = 1;
constexpr int kWrongUsage = 2;
constexpr Duration kConnectTimeout = Duration::Seconds(15);
constexpr Duration kOpenCloneTimeout = Duration::Seconds(20);
constexpr Duration kOpenForSqlTimeout = Duration::Seconds(10);
constexpr int kMaxThreads = 64;
constexpr long kLookEveryNanos = 200'000'000;
constexpr std::chrono::seconds kSweepTick{1};
constexpr int kTicksPerSweep = 20;

struct Flags {
  std::string id = "compute";
  std::string topology;
  std::string tls_dir;
  std::string listen = "127.0.0.1:0";
  std::string metrics;
  std::string sql;
  dynamodb::ServerOptions dynamodb;
  std::string password_file;
  std::string log_level = "info";
  std::vector<std::string> volumes;
  uint32_t repair_after_ms = static_cast<uint32_t>(RepairOptions().repair_after.millis());
  bool no_repair = false;
  uint32_t snapshot_period_ms = static_cast<uint32_t>(kSnapshotPeriod.millis());
  bool shared_topology = false;
  std::string computes;
  bool standby = false;
  bool replica = false;
  std::string az;
  std::string writer_sql;
  std::string backtrack_file;
  uint32_t max_lag_ms = 30'000;
  process::CacheSettings cache;
};

int Fail(const absl::Status& status) {
  std::fprintf(stderr, "hexad-compute: %s\n", std::string(status.message()).c_str());
  return kFailed;
}

// Says once what a volume's mode has become.
class ModeLog {
 public:
  void Look(OpenVolumes& volumes) {
    const std::map<std::string, std::string> known = std::exchange(modes_, {});
    for (const VolumeStatus& status : volumes.Describe()) {
      const std::string now = std::string(NameOf(status.mode)) +
                              (status.mode == VolumeMode::kReadWrite ? "" : ": " + status.reason);
      // A reason that differs only in its counts or durations is not logged again.
      std::string key = now;
      std::erase_if(key, absl::ascii_isdigit);
      modes_[status.name] = key;
      if (const auto before = known.find(status.name);
          before != known.end() && before->second == key) {
        continue;
      }
      spdlog::info("volume {} (epoch {}, VDL {}) is {}", status.name, status.epoch.number,
                   status.vdl.value(), now);
    }
  }

 private:
  std::map<std::string, std::string> modes_;
};

void CloseDemoted(OpenVolumes& volumes) {
  for (const VolumeStatus& status : volumes.Describe()) {
    if (status.mode != VolumeMode::kFenced) continue;
    const absl::Status primary = volumes.CheckPrimary(status.name);
    if (!primary.ok() && volumes.Close(status.name).ok()) {
      spdlog::info("closed: {}", std::string(primary.message()));
    }
  }
}

// Clones whose creators died, and volumes that are open here and were dropped: looked for now and
// then for as long as it lives.
class Sweep {
 public:
  explicit Sweep(OpenVolumes& volumes)
      : thread_([this, &volumes](const std::stop_token& stop) { Run(volumes, stop); }) {}

 private:
  void Run(OpenVolumes& volumes, const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    for (int tick = 0; !changed_.wait_for(lock, stop, kSweepTick, [] { return false; });) {
      if (stop.stop_requested()) return;
      CloseDemoted(volumes);
      tick = (tick + 1) % kTicksPerSweep;
      if (tick != 0 || volumes.is_standby()) continue;
      if (const int closed = volumes.CloseDropped(); closed > 0) {
        spdlog::info("{} volume(s) closed that were dropped", closed);
      }
      const auto dropped = volumes.DropOrphanClones();
      if (!dropped.ok()) {
        spdlog::warn("clones without a name were not dropped: {}", dropped.status().ToString());
      } else if (*dropped > 0) {
        spdlog::info("{} clone(s) dropped that were never named", *dropped);
      }
    }
  }

  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::jthread thread_;
};

// Waits a moment for SIGTERM or SIGINT.
bool IsAskedToStop(const sigset_t& signals) {
  const timespec pause{0, kLookEveryNanos};
  const int signal = sigtimedwait(&signals, nullptr, &pause);
  if (signal != SIGTERM && signal != SIGINT) return false;
  spdlog::info("stopping on {}", signal == SIGTERM ? "SIGTERM" : "SIGINT");
  return true;
}

// Until SIGTERM or SIGINT, or until a volume turns out not to exist.
absl::Status Watch(const sigset_t& signals, OpenVolumes& volumes, ComputeService& service,
                   sql::Server* sql) {
  ModeLog modes;
  while (!IsAskedToStop(signals)) {
    modes.Look(volumes);
    service.ReleaseEndedLeases();
    service.LookAtVolumes();
    if (sql != nullptr) sql->Tidy();
    if (const absl::Status failure = volumes.Failure(); !failure.ok()) return failure;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<sql::Server>> ListenForSql(const Flags& flags,
                                                          sql::ServerOptions options,
                                                          sql::FindVolume find) {
  if (!flags.password_file.empty()) {
    auto passwords = sql::Passwords::Load(flags.password_file);
    if (!passwords.ok()) return passwords.status();
    for (const std::string& warning : passwords->warnings()) spdlog::warn("{}", warning);
    options.passwords = std::make_shared<const sql::Passwords>(*std::move(passwords));
  }
  options.listen = flags.sql;
  auto server = sql::Server::Start(options, std::move(find));
  if (server.ok()) spdlog::info("SQL on port {}", (*server)->port());
  return server;
}

// nullptr: nobody asked for it.
absl::StatusOr<std::unique_ptr<sql::Server>> StartSql(const Flags& flags, OpenVolumes& volumes) {
  if (flags.sql.empty()) return nullptr;
  sql::ServerOptions options;
  options.replicas.announce_backtrack = [&flags] {
    return process::AnnounceBacktrack(flags.backtrack_file);
  };
  options.clone = [&volumes](const CloneSpec& spec) {
    return volumes.CloneAndOpen(spec, kOpenCloneTimeout);
  };
  return ListenForSql(flags, std::move(options), [&volumes](const std::string& name) {
    return volumes.Serve(name, MonotonicNow() + kOpenForSqlTimeout);
  });
}

absl::StatusOr<std::unique_ptr<sql::Server>> StartSql(const Flags& flags, ReplicaVolumes& volumes) {
  sql::ServerOptions options;
  options.replicas.admit = [&volumes](const Volume& volume) { return volumes.Admit(volume); };
  options.replicas.refusal = flags.id + " is a read replica; connect to the writer" +
                             (flags.writer_sql.empty() ? "" : " at " + flags.writer_sql);
  options.clone = [refusal = options.replicas.refusal](const CloneSpec&) {
    return MakeUserError(UserError::kReadOnly, refusal);
  };
  return ListenForSql(flags, std::move(options),
                      [&volumes](const std::string& name) { return volumes.Serve(name); });
}

absl::StatusOr<std::unique_ptr<dynamodb::Server>> StartDynamodb(
    const Flags& flags, const dynamodb::VolumeSource& volumes, metrics::MetricsServer& metrics) {
  dynamodb::ServerOptions options = flags.dynamodb;
  options.computes_file = flags.computes;
  if (options.address.starts_with(':'))
    options.address.insert(0, flags.listen, 0, flags.listen.rfind(':'));
  return dynamodb::Server::Start(options, volumes, metrics);
}

std::unique_ptr<RepairThread> StartRepair(const Flags& flags,
                                          const std::shared_ptr<const ClusterNodes>& nodes,
                                          metrics::MetricsServer& server) {
  if (flags.no_repair) return nullptr;
  const RepairOptions options{.repair_after = Duration::Millis(flags.repair_after_ms)};
  return std::make_unique<RepairThread>(nodes, options, RepairMetrics(server),
                                        flags.shared_topology,
                                        Duration::Millis(flags.snapshot_period_ms));
}

absl::Status CheckComputesFile(const Flags& flags) {
  if (flags.computes.empty()) return absl::OkStatus();
  const auto listed = ReadComputes(flags.computes);
  if (!listed.ok()) return listed.status();
  if (flags.standby && listed->addresses.size() == 1 && listed->addresses.contains(flags.id)) {
    spdlog::warn("{}: no other compute is listed; add the writer's ID HOST:PORT", flags.computes);
  }
  return absl::OkStatus();
}

// It has no gRPC service, so nobody can make it open a volume for writing.
int RunReplica(const Flags& flags, const sigset_t& signals, const topology::Topology& topology,
               metrics::MetricsServer& metrics_server) {
  const auto nodes = ConnectNodes(topology, kConnectTimeout);
  if (!nodes.ok()) return Fail(nodes.status());
  ReplicaVolumes volumes(std::make_unique<ClusterClient>(*nodes, flags.cache),
                         {flags.id, flags.volumes, flags.backtrack_file,
                          Duration::Millis(flags.max_lag_ms), AzId(flags.az)});
  const auto sql = StartSql(flags, volumes);
  if (!sql.ok()) return Fail(sql.status());
  const auto tables = StartDynamodb(flags, {.nodes = *nodes, .followed = &volumes}, metrics_server);
  if (!tables.ok()) return Fail(tables.status());
  metrics_server.OnScrape([&volumes] { return volumes.Metrics(); });
  spdlog::info("{} is a read replica, metrics on port {}", flags.id, metrics_server.port());
  while (!IsAskedToStop(signals)) (*sql)->Tidy();
  metrics_server.StopRefreshing();
  volumes.CloseAll();
  return 0;
}

int Run(const Flags& flags, const sigset_t& signals) {
  proto::AnnounceCaller({.kind = flags.replica ? "replica" : "compute", .name = flags.id});
  const absl::Status filters = process::StartUserFilterFromEnvironment();
  if (!filters.ok()) return Fail(filters);
  process::RaiseFileLimit();
  const process::FreedMemory freed_memory(process::FreedMemory::kLittle);
  auto topology = topology::LoadTopology(flags.topology);
  if (!topology.ok()) return Fail(topology.status());
  if (absl::Status listed = CheckComputesFile(flags); !listed.ok()) return Fail(listed);
  topology->tls_dir = flags.tls_dir;
  const auto role = flags.replica ? proto::tls::Role::kReader : proto::tls::Role::kCompute;
  const auto tls = proto::tls::StartTls(flags.tls_dir, role, flags.listen);
  if (!tls.ok()) return Fail(tls.status());
  auto metrics_server = metrics::MetricsServer::Start(flags.metrics);
  if (!metrics_server.ok()) return Fail(metrics_server.status());
  proto::tls::ExportCertificateExpiry(*tls, **metrics_server);
  if (flags.replica) return RunReplica(flags, signals, *topology, **metrics_server);
  grpc::ServerBuilder builder;
  ServeWithCallThread(builder.AddCompletionQueue());
  const auto nodes = ConnectNodes(*topology, kConnectTimeout);
  if (!nodes.ok()) return Fail(nodes.status());

  OpenVolumes volumes(std::make_unique<ClusterClient>(*nodes, flags.cache));
  ComputeMetrics metrics(**metrics_server, [&volumes] { return volumes.All(); });
  if (flags.standby) volumes.StandBy();
  Succession succession({flags.id, flags.computes, flags.volumes, *tls}, volumes);
  ComputeService service(volumes, &succession, flags.backtrack_file);
  grpc::ResourceQuota quota("compute");
  quota.SetMaxThreads(kMaxThreads);
  int port = 0;
  proto::AddListener(builder, flags.listen, *tls, &port);
  builder.SetResourceQuota(quota);
  proto::SetServerLimits(builder);
  builder.RegisterService(&service);
  const auto server = builder.BuildAndStart();
  if (server == nullptr || port == 0) {
    return Fail(absl::UnavailableError("cannot listen on " + flags.listen +
                                       ": is another compute running? Choose another --listen"));
  }
  spdlog::info("{} serves on port {}, metrics on port {}, cluster {:x}", flags.id, port,
               (*metrics_server)->port(), volumes.cluster().value());
  auto repair = StartRepair(flags, *nodes, **metrics_server);
  auto sql = StartSql(flags, volumes);
  if (!sql.ok()) return Fail(sql.status());
  auto tables = StartDynamodb(flags, {.nodes = *nodes, .opened = &volumes}, **metrics_server);
  if (!tables.ok()) return Fail(tables.status());
  const absl::Status started = flags.standby ? absl::OkStatus() : volumes.StartAll(flags.volumes);
  if (!started.ok()) return Fail(started);
  succession.Start([sessions = sql->get()] {
    if (sessions != nullptr) sessions->EndSessions();
  });
  auto sweep = std::make_unique<Sweep>(volumes);
  const absl::Status ended = Watch(signals, volumes, service, sql->get());
  repair.reset();
  succession.Stop();
  sweep.reset();
  // First: calls that wait for storage end, and the servers need not wait for them.
  volumes.CloseAll();
  sql->reset();
  tables->reset();
  server->Shutdown(std::chrono::system_clock::now() + std::chrono::seconds(1));
  return ended.ok() ? 0 : Fail(ended);
}

CLI::AsNumberWithUnit AsMillis() {
  const std::map<std::string, uint32_t> millis = {
      {"ms", 1}, {"s", 1000}, {"m", 60'000}, {"min", 60'000}, {"h", 3'600'000}};
  return CLI::AsNumberWithUnit(millis, CLI::AsNumberWithUnit::UNIT_REQUIRED);
}

void AddDynamodbFlags(CLI::App& app, dynamodb::ServerOptions& options) {
  CLI::Option* address =
      app.add_option("--dynamodb", options.address,
                     "IP:PORT for DynamoDB's API, or :PORT on the IP of --listen (default: none)");
  app.add_option("--dynamodb-keys", options.keys_file,
                 "File with lines of ID SECRET read|write VOLUME-PATTERN (default: any key)")
      ->type_name("FILE")
      ->needs(address);
  app.add_option("--dynamodb-tls", options.tls_dir,
                 "Directory with ca.crt, tls.crt and tls.key for DynamoDB")
      ->type_name("DIR")
      ->needs(address);
  app.add_option("--dynamodb-writer", options.writers,
                 "Where to forward to (default: the hosts of --computes, at the same port)")
      ->type_name("HOST:PORT")
      ->delimiter(',')
      ->needs(address);
}

void AddReplicaFlags(CLI::App& app, Flags& flags) {
  CLI::Option* replica =
      app.add_flag("--replica", flags.replica, "Serve read-only SQL, and never write or take over")
          ->needs("--sql")
          ->excludes("--listen", "--computes", "--repair-after");
  app.add_option("--az", flags.az, "Read the log from this zone's nodes while they respond")
      ->needs(replica);
  app.add_option("--writer-sql", flags.writer_sql, "The writer's SQL address, for error messages")
      ->needs(replica);
  app.add_option("--max-lag", flags.max_lag_ms, "Refuse statements beyond this lag (default: 30s)")
      ->transform(AsMillis())
      ->check(CLI::Range(1'000, 86'400'000).description("1s to 24h"))
      ->option_text("DURATION")
      ->needs(replica);
  app.add_option("--backtrack-file", flags.backtrack_file,
                 "File through which a writer announces backtracks to replicas on its machine");
}

}  // namespace
}  // namespace hexad::compute

int main(int argc, char** argv) {
  hexad::process::SetUpLibraries();
  hexad::compute::Flags flags;
  CLI::App app("hexad-compute: opens volumes of a Hexad cluster and serves their pages");
  app.add_option("--id", flags.id, "Name of this compute");
  app.add_option("--topology", flags.topology, "Cluster file (TOML)")->required();
  app.add_option("--listen", flags.listen, "HOST:PORT for the gRPC ComputeService")
      ->capture_default_str();
  app.add_option("--tls", flags.tls_dir, hexad::proto::tls::kTlsFlagHelp)->type_name("DIR");
  app.add_option("--metrics", flags.metrics, "HOST:PORT for Prometheus metrics (default: none)");
  app.add_option("--sql", flags.sql, "HOST:PORT for the PostgreSQL wire protocol (default: none)");
  hexad::compute::AddDynamodbFlags(app, flags.dynamodb);
  app.add_option("--password-file", flags.password_file,
                 "File of SQL logins, one user:password per line (default: no authentication)");
  app.add_option("--volume", flags.volumes, "Volumes to open at startup, comma-separated")
      ->delimiter(',');
  app.add_option("--repair-after", flags.repair_after_ms,
                 "Replace a node that is unreachable for this long, such as 90s (default: 10m)")
      ->transform(hexad::compute::AsMillis())
      ->check(CLI::PositiveNumber)
      ->option_text("DURATION");
  app.add_option("--snapshot-period", flags.snapshot_period_ms,
                 "For tests: time between automatic snapshots (default: 10min)")
      ->transform(hexad::compute::AsMillis())
      ->check(CLI::Range(uint32_t{1'000}, uint32_t{600'000}))
      ->envname("HEXAD_SNAPSHOT_PERIOD");
  app.add_flag("--no-repair", flags.no_repair, "Do not run repairs in this process");
  app.add_flag("--shared-topology", flags.shared_topology,
               "All nodes have a copy of this cluster file; suspend repairs if most have another");
  CLI::Option* computes =
      app.add_option("--computes", flags.computes,
                     "File that lists the writer and its standbys, one ID HOST:PORT per line");
  app.add_flag("--standby", flags.standby,
               "Start as a standby: open no volume until the writer fails")
      ->needs(computes);
  hexad::compute::AddReplicaFlags(app, flags);
  hexad::process::AddCacheFlags(app, flags.cache);
  app.add_option("--log-level", flags.log_level, "Minimum severity to log")
      ->check(CLI::IsMember(hexad::process::LogLevels()))
      ->capture_default_str();
  app.set_version_flag("--version", "hexad-compute " + hexad::proto::VersionText());
  try {
    hexad::process::ParseCommandLine(app, argc, argv);
  } catch (const CLI::ParseError& error) {
    const int code = app.exit(error);
    return code == 0 ? 0 : hexad::compute::kWrongUsage;
  }
  hexad::process::StartLog("hexad-compute", flags.log_level);
  const sigset_t signals = hexad::process::BlockStopSignals();  // only Watch takes them
  return hexad::compute::Run(flags, signals);
}
