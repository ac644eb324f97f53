#include "cli/faults/corrupt.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <optional>
#include <random>
#include <tuple>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "cli/status/fault_marks.h"
#include "cli/verify/verification.h"
#include "launcher/faults.h"
#include "launcher/look.h"
#include "launcher/plan.h"
#include "launcher/targets.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/unique_fd.h"
#include "process/wait.h"

namespace hexad::cli {
namespace {

namespace fs = std::filesystem;

// Only value files are corrupted, because a node cannot repair a block of RocksDB in place.
struct Victim {
  std::string node;
  std::string volume;
  fs::path file;
  uintmax_t bytes = 0;
  std::streamoff log_position = 0;  // in the node's log, up to which it was shown
};

// The largest value file of a named volume. Its name is PG-TIMELINE-NUMBER.val.
absl::StatusOr<Victim> ChooseVictim(const launcher::ClusterDir& dir,
                                    const control::ClusterStatus& cluster,
                                    const std::string& node) {
  Victim victim{.node = node, .volume = "", .file = {}};
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(dir.data_folder(node) + "/values", error)) {
    const uintmax_t bytes = entry.file_size(error);
    const auto volume = std::ranges::find_if(cluster.volumes, [&](const auto& one) {
      return absl::StrContains(entry.path().filename().string(),
                               absl::StrFormat("-%016x-", one.timeline));
    });
    if (error || bytes <= victim.bytes || volume == cluster.volumes.end()) continue;
    std::tie(victim.volume, victim.file, victim.bytes) =
        std::tuple(volume->name, entry.path(), bytes);
  }
  if (victim.bytes > 0) return victim;
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {node + " has no data to corrupt", "only bulk writes go to its value files",
       "start a database, or: " +
           process::Command({"bench", "write", "--seconds", "1", "--record-bytes", "4000"})});
}

// One bit in each of `bits` equal parts. The offsets differ between nodes, as real damage does.
absl::Status FlipBits(const Victim& victim, int bits) {
  const process::UniqueFd file(open(victim.file.c_str(), O_RDWR | O_CLOEXEC));
  std::random_device random;
  const uintmax_t part = std::max<uintmax_t>(victim.bytes / static_cast<uintmax_t>(bits), 1);
  for (uintmax_t i = 0; i < static_cast<uintmax_t>(bits); ++i) {
    const auto at = static_cast<off_t>(i * part + random() % part);
    unsigned char byte = 0;
    const bool is_read = pread(file.get(), &byte, 1, at) == 1;
    byte ^= 1U;
    if (!is_read || pwrite(file.get(), &byte, 1, at) != 1) {
      return absl::ErrnoToStatus(errno, "cannot change " + victim.file.string());
    }
  }
  return absl::OkStatus();
}

// A restart empties the node's caches, reloads its log, and starts a round of the scrubber.
absl::Status Corrupt(const Session& session, launcher::Launcher& launcher,
                     std::vector<Victim>& victims, const CorruptOptions& options) {
  launcher::ProcessNames nodes;
  for (const Victim& victim : victims) nodes.push_back(victim.node);
  const launcher::FaultEntry fault =
      FaultNow(session, launcher::kDiskCorrupt, options.target, nodes);
  RETURN_IF_ERROR(launcher.Stop(nodes));
  absl::Status done;
  for (Victim& victim : victims) {
    victim.log_position =
        std::ifstream(launcher.dir().log_file(victim.node), std::ios::ate).tellg();
    done.Update(FlipBits(victim, options.bits));
    if (!done.ok()) break;
    session.Say(absl::StrCat(victim.node, ": flipped ", Count(options.bits, "bit"), " in ",
                             victim.file.filename().string(), ", of volume ", victim.volume));
  }
  done.Update(launcher.Start(nodes));
  NoteFaults(session, launcher, fault);
  return done;
}

// Returns the number of warnings and errors that the node has logged since the last call.
int ShowFindings(const Session& session, const launcher::ClusterDir& dir, Victim& victim) {
  std::ifstream log(dir.log_file(victim.node));
  log.seekg(victim.log_position);
  int findings = 0;
  for (std::string line; std::getline(log, line) && !log.eof();) {
    victim.log_position += std::ssize(line) + 1;
    const std::string text = line.substr(line.find(' ') + 1);  // after the time
    if (!text.starts_with("warning ") && !text.starts_with("error ")) continue;
    ++findings;
    session.Say("  " + text);
  }
  return findings;
}

// `verify` reads every page on every copy, so it also finds what the scrubber has not reached yet.
absl::Status FollowRepair(const Session& session, launcher::Launcher& launcher, Victim& victim) {
  constexpr process::Millis kPatience{120'000};
  int findings = 0;
  std::optional<Verification> equal;
  RETURN_IF_ERROR(process::WaitUntil(
      {"the repair of " + victim.node, kPatience, process::Command({"doctor"}), Interrupted},
      [&]() -> absl::StatusOr<bool> {
        findings += ShowFindings(session, launcher.dir(), victim);
        const auto unhealthy = launcher::CollectStatus(launcher).unhealthy;
        if (std::ranges::count(unhealthy, victim.node, &control::UnhealthyCopy::node) != 0) {
          return false;
        }
        if (equal) return true;
        const auto read = Verify(launcher, {.volume = victim.volume, .ack_log = ""},
                                 {.progress = session.progress, .interrupted = Interrupted});
        if (absl::IsCancelled(read.status())) return read.status();
        if (read.ok() && VerdictOf(*read).ok()) equal = *read;
        return false;
      }));
  session.Say(absl::StrCat(
      victim.node, findings > 0 ? " is repaired: " : " has not read the flipped bits: ", "all ",
      Thousands(equal.value_or(Verification()).comparison.pages), " pages of volume ",
      victim.volume, " are equal on all copies"));
  if (findings == 0) {
    session.Say("They are in unused space, or in old page versions, which the scrubber repairs.");
  }
  if (session.json) session.Add("detected", findings > 0);
  return absl::OkStatus();
}

}  // namespace

absl::Status RunCorrupt(const Session& session, const CorruptOptions& options) {
  ASSIGN_OR_RETURN(launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(std::optional<launcher::DirLock> lock, launcher.Lock());
  RETURN_IF_ERROR(launcher::CheckTakesFaults(launcher.dir()));
  ASSIGN_OR_RETURN(const auto nodes, launcher::ResolveNodes(launcher.dir(), options.target));
  const control::ClusterStatus cluster = launcher::CollectStatus(launcher);
  std::vector<Victim> victims;
  nlohmann::ordered_json files = nlohmann::ordered_json::array();
  for (const std::string& node : nodes) {
    ASSIGN_OR_RETURN(victims.emplace_back(), ChooseVictim(launcher.dir(), cluster, node));
    const Victim& victim = victims.back();
    files.push_back({{"node", node}, {"volume", victim.volume}, {"file", victim.file.string()}});
    if (!options.dry_run) continue;
    session.Say(absl::StrCat("would flip ", Count(options.bits, "bit"), " in ",
                             victim.file.string(), ", and restart ", node));
  }
  if (!options.force) {
    const launcher::Costs costs =
        launcher::CostsOfLosing(launcher, nodes, control::kCatchUpTimeout);
    RETURN_IF_ERROR(launcher::CheckCosts({"disk", "corrupt", options.target}, costs, false));
  }
  if (!options.dry_run) RETURN_IF_ERROR(Corrupt(session, launcher, victims, options));
  lock.reset();
  if (session.json) {
    session.Print({{"action", launcher::kDiskCorrupt},
                   {"bits", options.bits},
                   {"files", files},
                   {"dry_run", options.dry_run}});
  }
  if (options.dry_run || options.no_wait) return absl::OkStatus();
  for (Victim& victim : victims) RETURN_IF_ERROR(FollowRepair(session, launcher, victim));
  return absl::OkStatus();
}

}  // namespace hexad::cli
