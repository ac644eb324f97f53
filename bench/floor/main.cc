// hexad-bench-floor: prints the floor of this machine. `hexad-bench-floor node` is what it starts
// six times; `hexad-bench-floor sockets` is the floor of the floor.
#include <sys/prctl.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <tuple>

#include "bench/floor/floor.h"
#include "bench/floor/floor_file.h"
#include "bench/floor/floor_node.h"
#include "bench/floor/floor_sockets.h"
#include "process/command_line.h"
#include "process/server_process.h"

namespace {

using hexad::floor::FloorLoad;

int Fail(const absl::Status& status) {
  std::fprintf(stderr, "hexad-bench-floor: %s\n", std::string(status.message()).c_str());
  return 1;
}

int PrintFloor(const hexad::floor::FloorOptions& options, double seconds) {
  auto floor = hexad::floor::Floor::Start(options);
  if (!floor.ok()) return Fail(floor.status());
  const auto duration = std::chrono::milliseconds(static_cast<int>(seconds * 1000));
  std::printf("| boxcar | depth | p50 us | p95 us | p99 us | max us | boxcars/s | MB/s |\n");
  std::printf("|---|---|---|---|---|---|---|---|\n");
  for (const auto& [bytes, depth] : {std::pair(size_t{300}, 1), std::pair(size_t{200}, 64),
                                     std::pair(size_t{200}, 1024), std::pair(size_t{16384}, 64)}) {
    const auto result = (*floor)->Run(FloorLoad{bytes, depth, duration});
    if (!result.ok()) return Fail(result.status());
    std::printf("| %zu B | %d | %.0f | %.0f | %.0f | %.0f | %.0f | %.1f |\n", bytes, depth,
                result->p50_us, result->p95_us, result->p99_us, result->max_us,
                result->boxcars_per_s, result->bytes_per_s / 1e6);
    std::fflush(stdout);
  }
  return 0;
}

// One load, after a moment of the same to warm up, as JSON.
int PrintLoad(const hexad::floor::FloorOptions& options, FloorLoad load, double seconds) {
  auto floor = hexad::floor::Floor::Start(options);
  if (!floor.ok()) return Fail(floor.status());
  load.duration = std::chrono::milliseconds(200);
  auto result = (*floor)->Run(load);
  load.duration = std::chrono::milliseconds(static_cast<int>(seconds * 1000));
  if (result.ok()) result = (*floor)->Run(load);
  if (!result.ok()) return Fail(result.status());
  std::printf("{\"p50_us\":%.0f,\"p99_us\":%.0f,\"bytes_per_s\":%.0f,\"node_cpu_us\":%.1f}\n",
              result->p50_us, result->p99_us, result->bytes_per_s, result->node_cpu_us);
  return 0;
}

// What filling a disk is compared with: the same stream and store, to one process.
int PrintCopy(hexad::floor::FloorOptions options, double seconds) {
  options.nodes = 1;
  auto floor = hexad::floor::Floor::Start(options);
  if (!floor.ok()) return Fail(floor.status());
  const auto duration = std::chrono::milliseconds(static_cast<int>(seconds * 1000));
  const auto result = (*floor)->Run(FloorLoad{16384, 256, duration});
  if (!result.ok()) return Fail(result.status());
  std::printf("%.1f MB/s\n", result->bytes_per_s / 1e6);
  return 0;
}

int ServeFile(const hexad::floor::FloorOptions& options, const std::string& file,
              bool pauses_syncs) {
  const auto floor = hexad::floor::Floor::Start(options);
  if (!floor.ok()) return Fail(floor.status());
  const absl::Status served =
      hexad::floor::ServeFloorFile((*floor)->addresses(), file, pauses_syncs);
  return served.ok() ? 0 : Fail(served);
}

int PrintSockets(double seconds) {
  std::string folder = (std::filesystem::temp_directory_path() / "hexad-sockets-XXXXXX").string();
  if (mkdtemp(folder.data()) == nullptr) {
    return Fail(absl::UnavailableError("cannot make " + folder));
  }
  hexad::floor::SocketsLoad load;
  load.duration = std::chrono::milliseconds(static_cast<int>(seconds * 1000));
  absl::Status status;
  std::printf("| processes | wait for | fdatasync | p50 us | p99 us |\n|---|---|---|---|---|\n");
  for (const auto& [processes, quorum, fsync] :
       {std::tuple(6, 4, true), std::tuple(4, 4, true), std::tuple(3, 2, true),
        std::tuple(2, 1, true), std::tuple(6, 4, false)}) {
    load.processes = processes;
    load.quorum = quorum;
    load.fsync = fsync;
    const auto result = hexad::floor::DriveSockets(folder, load);
    status = result.status();
    if (!status.ok()) break;
    std::printf("| %d | %d | %s | %.0f | %.0f |\n", processes, quorum, fsync ? "yes" : "no",
                result->p50_us, result->p99_us);
    std::fflush(stdout);
  }
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);
  return status.ok() ? 0 : Fail(status);
}

}  // namespace

int main(int argc, char** argv) {
  hexad::process::SetUpLibraries();
  CLI::App app("What a six-way gRPC stream with an fsynced RocksDB append can do on this machine");
  hexad::floor::FloorOptions options;
  double seconds = 3;
  app.add_option("--folder", options.folder, "for the six databases; must not exist yet");
  app.add_option("--seconds", seconds, "per line")->check(CLI::Range(0.1, 3600.0));
  app.add_flag("--fsync,!--no-fsync", options.fsync, "fsync each append (the default)");
  CLI::App* sockets = app.add_subcommand(
      "sockets", "what processes that append and sync cost over plain TCP, by their number");
  sockets->add_option("--seconds", seconds, "per line")->check(CLI::Range(0.1, 3600.0));
  CLI::App* copy = app.add_subcommand("copy", "the same stream to one process: a plain copy");
  copy->add_option("--seconds", seconds, "how long")->check(CLI::Range(0.1, 3600.0));
  CLI::App* one = app.add_subcommand("load", "one size of boxcar at one depth, as JSON");
  FloorLoad load;
  one->add_option("--boxcar-bytes", load.boxcar_bytes)->capture_default_str();
  one->add_option("--depth", load.depth, "boxcars in flight")->capture_default_str();
  one->add_flag("--pages", options.pages, "write each boxcar a second time, as a page's version");
  one->add_option("--seconds", seconds, "how long")->check(CLI::Range(0.1, 3600.0));
  CLI::App* cover = app.add_subcommand(
      "cover", "mounts on a server's log until Ctrl-C: each sync is a boxcar, and writes are lost");
  std::string file;
  cover->add_option("file", file, "a log that has its full size")->required();
  bool pauses_syncs = false;
  cover->add_flag("--pause-syncs", pauses_syncs, "as the mount of hexad mariadb");
  CLI::App* node = app.add_subcommand("node", "one of the six processes");
  hexad::floor::FloorNodeOptions node_options;
  node->add_option("--folder", node_options.folder)->required();
  node->add_flag("--fsync,!--no-fsync", node_options.fsync);
  node->add_flag("--pages,!--no-pages", node_options.pages);
  try {
    hexad::process::ParseCommandLine(app, argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  if (sockets->parsed()) return PrintSockets(seconds);
  if (one->parsed()) return PrintLoad(options, load, seconds);
  if (copy->parsed()) return PrintCopy(options, seconds);
  if (cover->parsed()) return ServeFile(options, file, pauses_syncs);
  if (!node->parsed()) return PrintFloor(options, seconds);
  prctl(PR_SET_PDEATHSIG, SIGKILL);  // never outlives the one that started it
  return Fail(hexad::floor::ServeFloorNode(node_options));
}
