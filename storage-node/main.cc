// hexad-storage-node: one storage node. `hexad up` starts six of them.
#include <pthread.h>
#include <signal.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "process/command_line.h"
#include "process/freed_memory.h"
#include "process/memory_limit.h"
#include "process/server_process.h"
#include "process/users/own_filter.h"
#include "process/value_syntax.h"
#include "proto/tls/program_tls.h"
#include "proto/version_text.h"
#include "quorum/messages.h"
#include "spdlog/spdlog.h"
#include "storage-node/host/node_host.h"
#include "storage-node/host/space_monitor.h"
#include "storage-node/store/rocksdb_verification.h"
#include "storage-node/values/value_store.h"
#include "topology/topology.h"

namespace {

using hexad::storage_node::EraseDisk;
using hexad::storage_node::IfWhole;
using hexad::storage_node::NodeHost;
using hexad::storage_node::NodeHostOptions;

constexpr int kExitFailed = 1;
constexpr int kExitUsage = 2;
constexpr int kDiscardSignal = SIGUSR1;  // only wakes the main thread
constexpr uint64_t kLeastStoreMemory = hexad::storage_node::StoreOptions::kMemoryBytes;

struct Flags {
  std::string id;
  std::string az;
  std::string listen;
  std::string data;
  std::string topology;
  std::string tls_dir;
  std::string metrics;
  std::string log_level = "info";
  std::string memory = "auto";
  bool direct_log = true;
  bool raise_level = false;
  uint32_t nodes_on_disk = 1;
  uint32_t scrub_pages = hexad::quorum::kMaxScrubPages;
  int scrub_period_seconds = hexad::storage_node::NodeHostOptions().scrub_period_seconds;
  int scrub_share = hexad::storage_node::NodeHostOptions().scrub_share;
  double fill_rate = 100;  // MB/s
};

int Fail(int code, const absl::Status& status) {
  std::fprintf(stderr, "hexad-storage-node: %s\n", std::string(status.message()).c_str());
  return code;
}

// What `hexad doctor` asks about the folder of a node that is down.

int Verify(const std::string& folder, IfWhole then) {
  const auto contents = hexad::storage_node::VerifyStore(folder, then);
  if (!contents.ok()) return Fail(kExitFailed, contents.status());
  std::printf("intact: %" PRIu64 " bytes read, with %" PRIu64 " boxcars of log, %" PRIu64
              " page versions and %" PRIu64
              " other entries; all checksums match, and no acknowledged write is missing\n",
              contents->bytes, contents->boxcars, contents->versions, contents->meta_entries);
  return 0;
}

int TellWhyStopped(const std::string& folder) {
  const auto reason = hexad::storage_node::WhyStopped(folder);
  if (!reason.ok()) return Fail(kExitFailed, reason.status());
  if (!reason->empty()) std::printf("%s\n", reason->c_str());
  return 0;
}

int PrintRegisters(const std::string& folder) {
  const auto lines = hexad::storage_node::ListStoredRegisters(folder);
  if (!lines.ok()) return Fail(kExitFailed, lines.status());
  return std::fputs(lines->c_str(), stdout) < 0 ? kExitFailed : 0;
}

void DeclareQuestions(CLI::App& app) {
  const auto ask = [&app](const char* flag, const char* help, int (*answer)(const std::string&)) {
    app.add_option_function<std::string>(
           flag, [answer](const std::string& folder) { throw CLI::RuntimeError(answer(folder)); },
           help)
        ->type_name("FOLDER")
        ->trigger_on_parse();
  };
  ask("--why-stopped",
      "Print why a node refuses to start on this data directory, if it does, and exit",
      TellWhyStopped);
  ask("--registers", "Print the registers in this data directory and exit", PrintRegisters);
  ask("--verify", "Verify this data directory and exit",
      [](const std::string& folder) { return Verify(folder, IfWhole::kLeave); });
  ask("--give-back", "Verify this data directory and, if it is intact, allow its node to start",
      [](const std::string& folder) { return Verify(folder, IfWhole::kGiveBack); });
}

std::string CheckMemory(const std::string& text) {
  const uint64_t bytes = hexad::process::ParseByteSize(text).value_or(0);
  if (text == "auto" || (bytes >= kLeastStoreMemory && bytes <= uint64_t{1} << 40)) return "";
  return "'" + text + "' is not a size from 64MiB to 1TiB; write 512MiB, 4GB or auto";
}

// Most memory is left to the kernel, which caches the value files, and to database servers.
uint64_t StoreMemory(const Flags& flags) {
  const uint64_t share = hexad::process::MemoryLimit() / 16 / flags.nodes_on_disk;
  return hexad::process::ParseByteSize(flags.memory).value_or(std::max(share, kLeastStoreMemory));
}

void Declare(CLI::App& app, Flags& flags) {
  app.set_version_flag("--version", "hexad-storage-node " + hexad::proto::VersionText());
  app.add_option("--id", flags.id, "ID of this node in the cluster file")->required();
  app.add_option("--data", flags.data, "Data directory; created if it does not exist")->required();
  app.add_option("--topology", flags.topology,
                 "Cluster file (TOML) with each node's id, az and address")
      ->required();
  app.add_option("--az", flags.az, "Availability zone (default: from the cluster file)");
  app.add_option("--listen", flags.listen,
                 "HOST:PORT to listen on (default: from the cluster file)");
  app.add_option("--tls", flags.tls_dir, hexad::proto::tls::kTlsFlagHelp)->type_name("DIR");
  app.add_option("--metrics", flags.metrics, "HOST:PORT for Prometheus metrics (default: none)");
  app.add_option("--scrub-pages", flags.scrub_pages,
                 "Pages compared with peers in each scrub step; 0 disables scrubbing")
      ->check(CLI::Range(uint32_t{0}, hexad::quorum::kMaxScrubPages))
      ->capture_default_str();
  app.add_option("--scrub-period", flags.scrub_period_seconds,
                 "Seconds between the starts of two scrub rounds; 0 scrubs continuously")
      ->check(CLI::Range(0, 365 * 24 * 60 * 60))
      ->capture_default_str();
  app.add_option("--scrub-share", flags.scrub_share,
                 "Maximum percentage of time spent scrubbing; a quarter of this under load")
      ->check(CLI::Range(1, 100))
      ->capture_default_str();
  app.add_option("--fill-rate", flags.fill_rate, "Rebuild rate limit, in MB/s")
      ->check(CLI::Range(0.001, 100'000.0))
      ->capture_default_str();
  app.add_option("--nodes-on-disk", flags.nodes_on_disk,
                 "Number of nodes that share the data directory's file system")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  app.add_option("--memory", flags.memory,
                 "RocksDB's block cache and memtables (default: auto, 1/16 of the machine's or "
                 "cgroup's memory, divided by --nodes-on-disk)")
      ->type_name("SIZE")
      ->check(CheckMemory);
  app.add_flag("--direct-log,!--no-direct-log", flags.direct_log,
               "Write the log with direct I/O into preallocated blocks: one disk flush per commit "
               "instead of two on a journaling file system (default: on)");
  app.add_flag("--raise-level", flags.raise_level,
               "Raise the level of a directory that is too old for this release, instead of "
               "refusing it. Nodes of a local cluster get this");
  app.add_option("--log-level", flags.log_level, "Minimum severity to log")
      ->check(CLI::IsMember(hexad::process::LogLevels()))
      ->capture_default_str();
}

absl::StatusOr<NodeHostOptions> OptionsFrom(const Flags& flags) {
  auto topology = hexad::topology::LoadTopology(flags.topology);
  if (!topology.ok()) return topology.status();
  const auto* self = topology->Find(hexad::NodeId(flags.id));
  if (self == nullptr) {
    return absl::InvalidArgumentError(
        absl::StrCat("--id ", flags.id, " is not in ", flags.topology, "; add a [[node]] for it"));
  }
  if (!flags.az.empty() && flags.az != self->az.value()) {
    return absl::InvalidArgumentError(absl::StrCat("--az ", flags.az, " contradicts ",
                                                   flags.topology, ", where ", flags.id,
                                                   " is in AZ ", self->az.value()));
  }
  NodeHostOptions options;
  options.node = self->id;
  options.az = self->az;
  options.listen = flags.listen.empty() ? self->address : flags.listen;
  options.data_dir = flags.data;
  options.metrics_address = flags.metrics;
  options.cluster = topology->nodes;
  options.cluster_file = topology->file;
  options.fill_bytes_per_second = static_cast<uint64_t>(flags.fill_rate * 1e6);
  options.scrub_pages = flags.scrub_pages;
  options.scrub_period_seconds = flags.scrub_period_seconds;
  options.scrub_share = flags.scrub_share;
  if (flags.raise_level) options.earlier_level = hexad::storage_node::EarlierLevel::kRaise;
  options.store.direct_log = flags.direct_log;
  options.store.cache_bytes = StoreMemory(flags);
  options.nodes_on_disk = flags.nodes_on_disk;
  hexad::storage_node::ConfigureReserve(options);
  for (const auto& [what, address] :
       {std::pair("--listen", options.listen), std::pair("--metrics", options.metrics_address)}) {
    if (address.empty()) continue;
    if (auto status = hexad::topology::CheckAddress(what, address); !status.ok()) return status;
  }
  return options;
}

// Serves until a stop signal. If its disk is discarded, the node restarts within this process.
int Run(NodeHostOptions options, sigset_t signals) {
  sigaddset(&signals, kDiscardSignal);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  hexad::process::RaiseFileLimit();
  const hexad::process::FreedMemory freed_memory(hexad::process::FreedMemory::kForMuchLog);
  std::optional<EraseDisk> discarded;  // read only after the node's threads have ended
  options.on_discard = [&discarded, main_thread = pthread_self()](const EraseDisk& erase) {
    discarded = erase;
    pthread_kill(main_thread, kDiscardSignal);
  };
  for (int signal = kDiscardSignal; signal == kDiscardSignal; options.erase = discarded) {
    auto node = NodeHost::Start(options);
    if (!node.ok()) return Fail(kExitFailed, node.status());
    spdlog::info("{} (AZ {}) serves on {}, data in {}, incarnation {:x}, {} MiB of block cache",
                 options.node.value(), options.az.value(), options.listen, options.data_dir,
                 (*node)->incarnation().value(), options.store.cache_bytes >> 20);
    sigwait(&signals, &signal);
    if (signal != kDiscardSignal)
      spdlog::info("{} stops on signal {}", options.node.value(), signal);
    (*node)->Stop();
  }
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  hexad::process::SetUpLibraries();
  CLI::App app("hexad-storage-node: runs one storage node of a Hexad cluster");
  Flags flags;
  Declare(app, flags);
  DeclareQuestions(app);
  try {
    hexad::process::ParseCommandLine(app, argc, argv);
  } catch (const CLI::RuntimeError& answered) {
    return answered.get_exit_code();
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : kExitUsage;
  }
  hexad::process::StartLog("hexad-storage-node", flags.log_level);
  const sigset_t signals = hexad::process::BlockStopSignals();
  auto options = OptionsFrom(flags);
  if (!options.ok()) return Fail(kExitUsage, options.status());
  const absl::Status filters = hexad::process::StartUserFilterFromEnvironment();
  if (!filters.ok()) return Fail(kExitFailed, filters);
  // Not a usage error, after which systemd gives up: a renewal or a corrected clock fixes it.
  const auto tls =
      hexad::proto::tls::StartTls(flags.tls_dir, hexad::proto::tls::Role::kNode, options->listen);
  if (!tls.ok()) return Fail(kExitFailed, tls.status());
  options->credentials = *tls;
  return Run(*options, signals);
}
