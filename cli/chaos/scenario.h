// The schedule of a chaos run, and its text form (docs/guides/chaos.md):
//
//   workload postgres
//   5s  cut az:b; kill writer
//   2s  wait
//
// The faults of a line are injected together and last for its duration. The next line begins when
// the cluster has recovered.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "process/line_file.h"

namespace hexad::chaos {

inline constexpr size_t kMaxEpisodes = 50'000;
inline constexpr int kNodes = 6;  // n1 to n6, two in each of the zones a, b and c

// Targets that a run resolves when the episode begins.
inline constexpr char kWriter[] = "writer";          // the benchmark, the compute or the mount
inline constexpr char kServer[] = "server";          // the database server's own processes
inline constexpr char kSupervisor[] = "supervisor";  // the one that runs it

// Faults that no subcommand has.
inline constexpr char kPowerCut[] = "power-cut";  // the nodes lose all that they have not synced
inline constexpr char kSwapDisk[] = "swap-disk";  // they run on empty disks, and get the old back

enum class WorkloadKind : uint8_t {
  kPages,
  kDynamodb,
  kSql,
  kPostgres,
  kMariadb,
  kRedis,
  kMysql,
  kShards
};
std::string NameOf(WorkloadKind kind);
std::optional<WorkloadKind> WorkloadNamed(std::string_view name);
inline bool IsMysqlFamily(WorkloadKind kind) {
  return kind == WorkloadKind::kMariadb || kind == WorkloadKind::kMysql;
}
inline bool IsRedis(WorkloadKind kind) {
  return kind == WorkloadKind::kRedis || kind == WorkloadKind::kShards;
}
inline bool RunsInCompute(WorkloadKind kind) {
  return kind == WorkloadKind::kDynamodb || kind == WorkloadKind::kSql;
}
inline bool HasServer(WorkloadKind kind) { return kind > WorkloadKind::kSql; }

struct Fault {
  std::string action;                     // kill, disk full, power-cut, ...
  std::vector<std::string> targets;       // lists, such as n1,az:b; a cut may have two
  std::vector<std::string> options = {};  // as on the command line

  std::vector<std::string> Words() const;
  friend bool operator==(const Fault&, const Fault&) = default;
};

struct Episode {
  absl::Duration length;
  std::vector<Fault> faults = {};  // none: the workload runs undisturbed

  std::string FaultsText() const;
  std::string Line() const;
  friend bool operator==(const Episode&, const Episode&) = default;
};

struct Scenario {
  WorkloadKind workload = WorkloadKind::kPages;
  std::vector<Episode> episodes = {};
};

// `workload`, if given, overrides the file's. INVALID_ARGUMENT names the line and what is wrong.
absl::StatusOr<Scenario> ParseScenario(const process::LineFile& file,
                                       std::optional<WorkloadKind> workload);

}  // namespace hexad::chaos
